"""What a class and each of its visitors may use."""

from typing import Final

DEFAULT_VISITORS: Final = 60
DEFAULT_IDLE_MINUTES: Final = 30

MAX_NAMES: Final = 1_000
MAX_NAME_LENGTH: Final = 60

MAX_MESSAGE_BYTES: Final = 64 << 10
"""The size of one message from a browser, such as a paste or a form."""

MAX_COLUMNS: Final = 400
MAX_ROWS: Final = 150

MAX_MEMORY_BYTES: Final = 300_000_000
"""The resident size at which a visitor's process is ended. It starts with a fifth of that."""

MAX_SEARCH_SECONDS: Final = 20
