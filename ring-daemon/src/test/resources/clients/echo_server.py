"""The server behind the proxies of RoutingIT: echo_server.py PORT. After SIGTERM it closes its port and finishes its requests.

A response has the port, the request line and the headers, then the checksum of the body. With the header X-Step, files named after
it show that the request's first part has arrived (.begun), and let the response go on (.resume).
"""

import signal
import sys
import threading
import time
import zlib
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def parts(self) -> Iterator[bytes]:
        if self.headers["Transfer-Encoding"] != "chunked":
            yield self.rfile.read(int(self.headers["Content-Length"] or 0))
            return
        while size := int(self.rfile.readline(), 16):
            yield self.rfile.read(size)
            self.rfile.readline()
        self.rfile.readline()

    def do_POST(self) -> None:
        step, checksum = self.headers["X-Step"], 0
        for part in self.parts():
            checksum = zlib.crc32(part, checksum)
            if step:
                Path(step + ".begun").touch()
        head = f"port {sys.argv[1]}\n{self.requestline}\n{str(self.headers).strip()}\nend of head\n".encode()
        rest = f"checksum {checksum}\n".encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(head + rest)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(head)
        while step and not Path(step + ".resume").exists():
            time.sleep(0.02)
        self.wfile.write(rest)

    def do_GET(self) -> None:
        """Accepts a WebSocket, and sends its bytes back."""
        if self.headers["Upgrade"] != "websocket" or (self.headers["Connection"] or "").lower() != "upgrade":
            self.send_error(426)
            return
        self.send_response(101)
        self.send_header("Upgrade", "websocket")
        self.send_header("Connection", "Upgrade")
        self.send_header("Sec-WebSocket-Accept", "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=")  # for the key in RFC 6455
        self.end_headers()
        self.wfile.write(self.rfile.readline())
        self.close_connection = True

    def log_message(self, format: str, *args: object) -> None:
        pass


class Server(ThreadingHTTPServer):
    daemon_threads = False
    request_queue_size = 128


with Server(("127.0.0.1", int(sys.argv[1])), Handler) as server:
    signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
    server.serve_forever(0.02)
