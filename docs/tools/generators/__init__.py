"""Functions that return Markdown for the generated blocks of the manual."""
