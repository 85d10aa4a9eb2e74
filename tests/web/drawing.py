"""Scripts that look at the terminal's WebGL, or take it away."""

WEBGL = """[...document.querySelectorAll(".xterm canvas")]
  .map((canvas) => canvas.getContext("webgl2")).find(Boolean)"""

HAS_ELEMENTS = f"Boolean(document.querySelector('.xterm-rows') && !{WEBGL})"
"""Whether the terminal is drawn with elements, and not with WebGL."""

NO_WEBGL = """const { getContext } = HTMLCanvasElement.prototype;
HTMLCanvasElement.prototype.getContext = function (kind, ...options) {
  return kind.startsWith("webgl") ? null : getContext.call(this, kind, ...options);
};"""


async def lose_webgl(page):
    """Do what a browser does when too many pages use WebGL."""
    await page.evaluate(f"{WEBGL}.getExtension('WEBGL_lose_context').loseContext()")
