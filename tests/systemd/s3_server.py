"""The guests' S3 server: one bucket, with the requests that the archive sends. It does not check signatures.

Usage: s3_server.py DIRECTORY PORT
"""

import hashlib
import os
import sys
import tempfile
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, quote, unquote, urlsplit
from xml.sax.saxutils import escape

OBJECTS = Path(sys.argv[1])


def list_objects(query: dict[str, str]) -> bytes:
    prefix, delimiter = query.get("prefix", ""), query.get("delimiter", "")
    entries: list[str] = []
    for key, file in sorted((unquote(file.name), file) for file in OBJECTS.iterdir()):
        if not key.startswith(prefix) or key <= query.get("start-after", ""):
            continue
        rest = key.removeprefix(prefix)
        if delimiter and delimiter in rest:
            folder = prefix + rest.partition(delimiter)[0] + delimiter
            entries.append(f"<CommonPrefixes><Prefix>{escape(folder)}</Prefix></CommonPrefixes>")
            continue
        try:
            size = file.stat().st_size
        except FileNotFoundError:
            continue
        # The archive does not use the time.
        details = f"<Size>{size}</Size><LastModified>2000-01-01T00:00:00Z</LastModified>"
        entries.append(f"<Contents><Key>{escape(key)}</Key>{details}</Contents>")
    # Like S3, list all objects before the common prefixes.
    ordered = sorted(dict.fromkeys(entries), key=lambda entry: entry.startswith("<CommonPrefixes>"))
    return f"<ListBucketResult>{''.join(ordered)}</ListBucketResult>".encode()


def store(file: Path, content: bytes) -> None:
    """Writes atomically and durably, because the test cuts the power."""
    with tempfile.NamedTemporaryFile(dir=OBJECTS.parent, delete=False) as partial:
        partial.write(content)
        partial.flush()
        os.fsync(partial.fileno())
    Path(partial.name).replace(file)
    directory = os.open(OBJECTS, os.O_RDONLY)
    os.fsync(directory)
    os.close(directory)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        query = dict(parse_qsl(urlsplit(self.path).query))
        if "list-type" in query:
            self._respond(HTTPStatus.OK, list_objects(query))
            return
        try:
            self._respond(HTTPStatus.OK, self._file().read_bytes())
        except (FileNotFoundError, IsADirectoryError):
            self._respond(HTTPStatus.NOT_FOUND)

    def do_PUT(self) -> None:
        length = int(self.headers["Content-Length"])
        content = self.rfile.read(length)
        if len(content) == length:
            store(self._file(), content)
            self._respond(HTTPStatus.OK)

    def do_DELETE(self) -> None:
        self._file().unlink(missing_ok=True)
        self._respond(HTTPStatus.NO_CONTENT)

    def _file(self) -> Path:
        _bucket, _slash, key = unquote(urlsplit(self.path).path).lstrip("/").partition("/")
        return OBJECTS / quote(key, safe="")

    def _respond(self, status: HTTPStatus, body: bytes = b"") -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("ETag", f'"{hashlib.sha256(body).hexdigest()}"')
        self.send_header("Last-Modified", self.date_time_string())
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    OBJECTS.mkdir(exist_ok=True)
    ThreadingHTTPServer(("127.0.0.1", int(sys.argv[2])), Handler).serve_forever()
