"""What the commands compute and print without a console.

These modules are slow to import, so a command imports its report only when it runs.
"""
