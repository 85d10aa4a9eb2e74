"""What the Makefile runs before the program is installed."""
