"""The Textual console: the application, its action handlers, screens and widgets."""
