"""A TCP proxy that acts like NAT: a changed forwarding applies only to new connections."""

import select
import socket
import threading
from contextlib import AbstractContextManager, suppress


class Proxy(AbstractContextManager):
    """Forwards `ports` of `host` to the same ports of the host `target`."""

    def __init__(self, host, ports, target):
        self.target = target
        self._listeners = [socket.create_server((host, port)) for port in ports]
        self._ends = {}
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._serve)
        self._thread.start()

    def __exit__(self, *error):
        self._stopping.set()
        self._thread.join()
        for end in (*self._listeners, *self._ends):
            end.close()

    def _serve(self):
        while not self._stopping.is_set():
            readable, _, _ = select.select([*self._listeners, *self._ends], [], [], 0.01)
            for end in readable:
                if end in self._listeners:
                    self._accept(end)
                elif end in self._ends:
                    self._forward(end)

    def _accept(self, listener):
        near, _ = listener.accept()
        _, port = listener.getsockname()
        far = socket.create_connection((self.target, port))
        self._ends |= {near: far, far: near}

    def _forward(self, end):
        with suppress(ConnectionError):
            if data := end.recv(1 << 16):
                self._ends[end].sendall(data)
                return
        other = self._ends.pop(end)
        del self._ends[other]
        end.close()
        other.close()
