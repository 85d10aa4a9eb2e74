"""What `explore` is asked to play, and how its failing runs are shrunk and saved."""
