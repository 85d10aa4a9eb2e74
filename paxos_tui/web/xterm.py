"""xterm.js and a font for it, taken from the files that textual-serve installs."""

from functools import cache
from pathlib import Path
from typing import Final

import textual_serve

_STATIC: Final = Path(textual_serve.__file__).with_name("static")
STYLESHEET: Final = _STATIC / "css" / "xterm.css"
FONT: Final = _STATIC / "fonts" / "RobotoMono-VariableFont_wght.ttf"

_THEIR_PAGE: Final = b"class w{constructor(e,t){this.element=e,this.ping="
_EXPORTS: Final = (
    b"window.xterm={Terminal:v.Terminal,FitAddon:g.FitAddon,WebglAddon:p.WebglAddon,"
    b"Unicode11Addon:C.Unicode11Addon,ClipboardAddon:b.ClipboardAddon}})()})();"
)


@cache
def script() -> bytes:
    """Return a script that puts xterm.js and its add-ons into `window.xterm`.

    textual-serve bundles them with its own page, which keeps the terminal to itself and cannot
    reconnect. That page is the end of the bundle, and is left out. The version is pinned.
    """
    bundle = (_STATIC / "js" / "textual.js").read_bytes()
    return bundle[: bundle.rindex(_THEIR_PAGE)] + _EXPORTS
