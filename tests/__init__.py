"""The test suite, with one directory per package."""

import os
import sys

# Containers often forbid to keep what is compiled. Each process that a test starts would compile
# the whole program anew, and pytest all of hypothesis.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
sys.dont_write_bytecode = False
