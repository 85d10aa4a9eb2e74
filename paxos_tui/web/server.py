"""The web server: checks the secret, the host and the origin, and routes what passes."""

import asyncio
import logging
import resource
import secrets
import signal
import socket
import sys
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from hashlib import sha256
from pathlib import Path
from typing import Final
from urllib.parse import parse_qs

from aiohttp import web
from aiohttp.http import HttpProcessingError

from paxos_engine.runtime.openfiles import raise_file_limit
from paxos_engine.scenarios.parser import ScenarioError
from paxos_tui.web import pages, xterm
from paxos_tui.web.address import Address
from paxos_tui.web.classroom import Classroom
from paxos_tui.web.connection import Arrival, Connection, clamp_size
from paxos_tui.web.limits import MAX_MESSAGE_BYTES
from paxos_tui.web.roster import RosterError, Visitor

log: Final = logging.getLogger(__name__)

COOKIE_PREFIX: Final = "paxos-tui-"
"""The rest of the name differs between visitors, so that classes on one host stay apart."""

COOKIE_SECONDS: Final = 365 * 24 * 3600

HEARTBEAT_SECONDS: Final = 20.0
"""The interval of pings, which keep a proxy from closing the socket and find a lost browser."""

FILES_PER_VISITOR: Final = 12
"""The pipes of a console, its socket, and the other connections of a browser."""

_STATIC: Final = Path(__file__).with_name("static")
FILES: Final = {
    "page.css": _STATIC / "page.css",
    "page.js": _STATIC / "page.js",
    "connection.js": _STATIC / "connection.js",
    "reader.js": _STATIC / "reader.js",
    "terminal.js": _STATIC / "terminal.js",
    "buttons.js": _STATIC / "buttons.js",
    "scrolling.js": _STATIC / "scrolling.js",
    "leaving.js": _STATIC / "leaving.js",
    "lesson.js": _STATIC / "lesson.js",
    "touch.css": _STATIC / "touch.css",
    "xterm.css": xterm.STYLESHEET,
    "mono.ttf": xterm.FONT,
}

HEADERS: Final = {
    "Content-Security-Policy": (
        "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src data:; base-uri 'none';"
        " form-action 'self'; frame-ancestors 'none'"
    ),
    "Referrer-Policy": "same-origin",  # under no-referrer, a form would send no Origin
    "X-Content-Type-Options": "nosniff",
    "X-Robots-Tag": "noindex",
    "Cache-Control": "private, no-cache",
    "Server": "paxos-tui",
}


class Site:
    """The pages of one class, below the address that ends in `secret`."""

    def __init__(self, room: Classroom, address: Address, secret: str) -> None:
        self._room = room
        self._address = address
        self._secret = secret
        self.link = f"{address.url}{secret}/"
        self.other_links = [f"{url}{secret}/" for url in address.others]
        self._has_logged_missing_upgrade = False

    @asynccontextmanager
    async def serving(self, listener: socket.socket) -> AsyncIterator[None]:
        """Answer requests on `listener`; at the end, wait until all consoles are gone."""

        async def add_headers(_: web.Request, response: web.StreamResponse) -> None:
            response.headers.update(HEADERS)

        app = web.Application(client_max_size=MAX_MESSAGE_BYTES)
        app.router.add_route("*", "/{path:.*}", self._handle)
        app.on_response_prepare.append(add_headers)
        runner = web.AppRunner(app, access_log=None, shutdown_timeout=1)
        await runner.setup()
        try:
            await web.SockSite(runner, listener).start()
            yield
        finally:
            await self._room.dismiss()  # first, because aiohttp would cut the sockets short
            await runner.cleanup()

    def run(self, listener: socket.socket, on_ready: Callable[[], None]) -> None:
        """Serve until a signal asks to stop."""

        async def serve() -> None:
            stop = asyncio.Event()
            for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
                if signal.getsignal(number) is not signal.SIG_IGN:  # as under nohup
                    asyncio.get_running_loop().add_signal_handler(number, stop.set)
            async with self.serving(listener):
                on_ready()
                await stop.wait()

        handler = logging.StreamHandler(sys.stderr)
        handler.setFormatter(_Redacting(self._secret))
        handler.addFilter(_is_our_fault)
        logging.basicConfig(handlers=[handler])
        limit, _ = resource.getrlimit(resource.RLIMIT_NOFILE)  # on macOS, it starts at 256
        raise_file_limit(limit + FILES_PER_VISITOR * self._room.max_visitors)
        asyncio.run(serve())

    async def _handle(self, request: web.Request) -> web.StreamResponse:
        host = request.headers.get("Host", "")
        if not self._address.accepts_host(host):
            raise web.HTTPForbidden(text="This server has another name: see --public-url.")
        if not self._address.accepts_origin(request.headers.get("Origin"), host):
            raise web.HTTPForbidden(text="This request comes from another site: see --public-url.")
        # A proxy may or may not strip its prefix, so only the last two parts count.
        *_, parent, name = f"/{request.rel_url.raw_path}".split("/")
        if self._is_secret(name):
            raise web.HTTPSeeOther(f"{name}/{pages.lesson_query(request.query.get('lesson', ''))}")
        if not self._is_secret(parent):
            raise web.HTTPForbidden(
                text="This link is incomplete or out of date. Ask for it again."
            )
        if request.method == "POST" and name in ("join", "return", "leave"):
            return await self._submit(request, name)
        if request.method not in ("GET", "HEAD"):
            raise web.HTTPMethodNotAllowed(request.method, ["GET", "HEAD"])
        return await self._get(request, name)

    async def _get(self, request: web.Request, name: str) -> web.StreamResponse:
        if name in FILES:
            return web.FileResponse(FILES[name])
        if name == "xterm.js":
            return _xterm_script(request)
        if name == "status":  # tells a page whether the server would take its socket
            return web.Response(status=403 if self._visitor(request) is None else 204)
        if name == "ws":
            return await self._open_socket(request)
        if name in ("join", "return", "leave"):
            raise web.HTTPSeeOther(f"./{pages.lesson_query(self._linked_lesson(request))}")
        if name not in pages.VIEWS:
            raise web.HTTPNotFound
        return self._show(request, name)

    def _is_secret(self, text: str) -> bool:
        return text.isascii() and secrets.compare_digest(text, self._secret)

    def _visitor(self, request: web.Request) -> Visitor | None:
        codes = (code for name, code in request.cookies.items() if name.startswith(COOKIE_PREFIX))
        return next(filter(None, map(self._room.roster.find, codes)), None)

    def _linked_lesson(self, request: web.Request) -> str:
        """Return the id of the lesson that an address names by id or number, or ""."""
        try:
            return self._room.course.find(request.query.get("lesson", "").strip()).scenario.id
        except ScenarioError:
            return ""

    def _show(self, request: web.Request, name: str) -> web.Response:
        course = self._room.course
        lesson = self._linked_lesson(request)
        if request.query.get("lesson") and not lesson:
            return _html(pages.no_lesson_page(course, request.query["lesson"]), 404)
        if lesson and name:
            raise web.HTTPSeeOther(f"./{pages.lesson_query(lesson)}")
        if (visitor := self._visitor(request)) is None:
            error = "Allow cookies for this site, and try again." if "new" in request.query else ""
            return _html(pages.first_page(course, lesson, error))
        if not self._room.has_place_for(visitor):
            return _html(pages.full_page(self._room.max_visitors), 503)
        response = _html(pages.console_page(visitor, name, lesson))
        self._set_cookie(response, visitor, COOKIE_SECONDS)
        return response

    async def _submit(self, request: web.Request, form: str) -> web.Response:
        roster = self._room.roster
        present = self._visitor(request)
        fields = parse_qs((await request.read()).decode(errors="replace"))
        name = fields.get("name", [""])[0]
        lesson = self._linked_lesson(request)
        if form == "join" and not present and "namesake" not in fields and roster.has_name(name):
            return _html(pages.name_taken_page(name, lesson), 409)
        visitor = None
        try:
            if form == "join":  # a second tab or the back button must not make a second name
                visitor = present or self._room.enrol(name)
            elif form == "return" and not (visitor := roster.find(fields.get("code", [""])[0])):
                raise RosterError("Nobody has this return code. Your lecturer can look it up.")
        except RosterError as error:
            return _html(pages.first_page(self._room.course, lesson, str(error)), 400)
        except OSError as error:
            log.error("a name cannot be saved in %s: %s", roster.folder, error.strerror)
            problem = "The server cannot save your name. Tell your lecturer."
            return _html(pages.first_page(self._room.course, lesson, problem), 500)
        if form == "leave" and present is not None:
            self._room.sign_out(present)
        query = pages.lesson_query(lesson, new="1") if visitor else ""
        response = web.Response(status=303, headers={"Location": f"./{query}"})
        if present is not None:
            self._set_cookie(response, present, 0)
        if visitor is not None:
            self._set_cookie(response, visitor, COOKIE_SECONDS)
        return response

    def _set_cookie(self, response: web.Response, visitor: Visitor, seconds: int) -> None:
        """Its path leaves out the secret, so that it survives a new link."""
        response.set_cookie(
            COOKIE_PREFIX + sha256(visitor.code.encode()).hexdigest()[:8],
            visitor.code if seconds else "",
            max_age=seconds,
            path=self._address.url.raw_path,
            secure=self._address.url.scheme == "https",
            httponly=True,
            samesite="Lax",
        )

    async def _open_socket(self, request: web.Request) -> web.WebSocketResponse:
        if (visitor := self._visitor(request)) is None:
            raise web.HTTPForbidden(text="Give your name first.")
        websocket = web.WebSocketResponse(
            heartbeat=HEARTBEAT_SECONDS, max_msg_size=MAX_MESSAGE_BYTES
        )
        if not websocket.can_prepare(request):
            self._log_missing_upgrade()
        arrival = self._arrival(request)
        await websocket.prepare(request)
        await self._room.attend(visitor, Connection(websocket, request.transport, arrival))
        return websocket

    def _log_missing_upgrade(self) -> None:
        if not self._has_logged_missing_upgrade:  # once, because every page keeps trying
            self._has_logged_missing_upgrade = True
            log.error(
                "a WebSocket request came without its upgrade headers: the proxy must pass on"
                ' Upgrade and Connection, over HTTP/1.1. See "paxos-tui help serve"'
            )

    def _arrival(self, request: web.Request) -> Arrival:
        query = request.query
        try:
            size = clamp_size(query.get("width", 80), query.get("height", 24))
        except ValueError:
            size = (80, 24)  # a hidden tab has no size yet
        try:
            attempt = int(query.get("attempt", 0))
        except ValueError:
            raise web.HTTPBadRequest(text="attempt must be a number.") from None
        views = (view for view, _ in pages.VIEWS.values() if view == query.get("view"))
        return Arrival(
            view=next(views, "course"),
            lesson=self._linked_lesson(request),
            size=size,
            page=query.get("page", ""),
            attempt=attempt,
            is_resuming="resume" in query,
        )


def _xterm_script(request: web.Request) -> web.Response:
    """Return xterm.js, unless the browser has it from before a reload."""
    script = xterm.script()
    headers = {"ETag": f'"{sha256(script).hexdigest()[:16]}"'}
    if request.headers.get("If-None-Match") == headers["ETag"]:
        return web.Response(status=304, headers=headers)
    return web.Response(
        body=script, content_type="text/javascript", charset="utf-8", headers=headers
    )


def _html(text: str, status: int = 200) -> web.Response:
    return web.Response(text=text, status=status, content_type="text/html")


def _is_our_fault(record: logging.LogRecord) -> bool:
    """Keep malformed and broken-off requests out of the log."""
    error = record.exc_info[1] if record.exc_info else None
    return not isinstance(error, HttpProcessingError | ConnectionError | web.RequestPayloadError)


class _Redacting(logging.Formatter):
    def __init__(self, secret: str) -> None:
        super().__init__("paxos-tui: %(message)s")
        self._secret = secret

    def format(self, record: logging.LogRecord) -> str:
        return super().format(record).replace(self._secret, "SECRET")
