"""The built site in Chromium, with a file for each view."""
