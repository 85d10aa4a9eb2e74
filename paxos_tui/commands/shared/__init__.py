"""What several commands use: options, errors, files, and opening a console."""
