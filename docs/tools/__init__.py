"""Programs that make the pictures and the generated parts of the manual."""
