"""An HTTP client for setup, audits and single timed requests."""

import gzip
import http.client
import json
import ssl
import time
from collections import Counter
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

import zstd
from figures import BenchmarkError, require

SEATS_PER_ROW = 50
ROWS_PER_SECTION = 40
ORGANIZER_EMAIL = "organizer@marquee.example"
DEMO_PASSWORD = "marquee-demo"
BROWSER_HEADERS = {
    "accept": "text/html,*/*",
    "accept-encoding": "gzip",
    "accept-language": "en",
    "user-agent": "Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0",
}


@dataclass(frozen=True)
class Response:
    status: int
    headers: http.client.HTTPMessage
    # The body as transferred, which may be compressed.
    raw: bytes
    milliseconds: float

    def text(self) -> str:
        match self.headers["content-encoding"]:
            case "gzip":
                return gzip.decompress(self.raw).decode()
            case "zstd":
                return zstd.decompress(self.raw).decode()
            case _:
                return self.raw.decode()

    def json(self) -> Any:
        require(self.status < 300, f"unexpected status {self.status}: {self.text()[:500]}")
        return json.loads(self.text())


class Client:
    def __init__(self, port: int, token: str | None = None, tls: ssl.SSLContext | None = None) -> None:
        self._connection = (
            http.client.HTTPSConnection("127.0.0.1", port, timeout=60, context=tls)
            if tls
            else http.client.HTTPConnection("127.0.0.1", port, timeout=60)
        )
        self._headers = {"accept-encoding": "gzip"} | ({"authorization": f"Bearer {token}"} if token else {})
        self._last_used = 0.0

    def send(
        self, method: str, path: str, body: str | bytes | None = None, headers: dict[str, str] | None = None
    ) -> Response:
        content = body.encode() if isinstance(body, str) else body
        start = time.monotonic()
        # The node closes idle connections, and retrying a purchase would falsify the audit.
        if start - self._last_used > 1:
            self._connection.close()
        try:
            self._connection.request(method, path, content, self._headers | (headers or {}))
            response = self._connection.getresponse()
            raw = response.read()
        except (OSError, http.client.HTTPException) as error:
            self._connection.close()
            raise ConnectionError(f"{method} {path} got no response: {error!r}") from error
        self._last_used = time.monotonic()
        return Response(response.status, response.headers, raw, (self._last_used - start) * 1e3)

    def get(self, path: str) -> Response:
        return self.send("GET", path)

    def post(self, path: str, body: object) -> Response:
        return self.send_json("POST", path, body)

    def send_json(self, method: str, path: str, body: object) -> Response:
        return self.send(method, path, json.dumps(body), {"content-type": "application/json"})


@dataclass(frozen=True)
class Performance:
    id: str
    event_id: str

    @property
    def api_path(self) -> str:
        return f"/v1/performances/{self.id}"

    def require_seats(self, client: Client, *, held: int, booked: int) -> None:
        seats = client.get(f"{self.api_path}/seats").json()["seats"]
        found = Counter(seat["status"] for seat in seats)
        if (found["held"], found["booked"]) != (held, booked):
            raise BenchmarkError(f"expected {held} held and {booked} booked seats, but found {dict(found)}")


def sign_in(port: int, email: str, tls: ssl.SSLContext | None = None) -> str:
    """Returns an access token."""
    session = Client(port, tls=tls).post("/v1/sessions", {"email": email, "password": DEMO_PASSWORD})
    return str(session.json()["access_token"])


def create_performance(
    port: int, seats: int, opens_in_s: float | None = None, venue_name: str = "Benchmark Arena"
) -> Performance:
    return create_performances(port, seats, 1, opens_in_s, venue_name)[0]


def create_performances(
    port: int,
    seats: int,
    count: int,
    opens_in_s: float | None = None,
    venue_name: str = "Benchmark Arena",
    **event_fields: object,
) -> list[Performance]:
    """Puts a new hall on sale as the demo's organizer. `seats` is rounded up to whole rows."""
    organizer = Client(port, sign_in(port, ORGANIZER_EMAIL))

    def create(path: str, **fields: object) -> str:
        return str(organizer.post(path, fields).json()["id"])

    location = {"city": "Denver", "country": "US", "zip": "80204", "time_zone": "America/Denver"}
    venue = create("/v1/venues", name=venue_name, kind="arena", **location)
    hall = create(f"/v1/venues/{venue}/halls", name="Bowl", seat_map=seat_map(-(-seats // SEATS_PER_ROW)))
    event = create("/v1/events", **{"kind": "concert", "title": "Benchmark Night", **event_fields})
    sale = {"currency": "USD", "ticket_limit": 0, "prices": [{"category": "all", "amount": 6000}]}
    if opens_in_s is not None:
        sale["on_sale_from"] = f"{datetime.now(UTC) + timedelta(seconds=opens_in_s):%Y-%m-%dT%H:%M:%SZ}"
    starts = [f"2099-06-{day + 1:02}T20:00" for day in range(count)]
    ids = [create("/v1/performances", event_id=event, hall_id=hall, starts_at=start, **sale) for start in starts]
    return [Performance(performance, event) for performance in ids]


def seat_map(rows: int) -> dict[str, object]:
    sections = []
    for number, first_row in enumerate(range(0, rows, ROWS_PER_SECTION), start=1):
        row_count = min(ROWS_PER_SECTION, rows - first_row)
        block = {"rows": f"1-{row_count}", "seats": SEATS_PER_ROW, "at": [0, first_row * 1.5]}
        sections.append({"key": f"s{number}", "name": f"Section {number}", "price_category": "all", "blocks": [block]})
    return {"price_categories": [{"key": "all", "name": "All seats", "color": "#2f6fed"}], "sections": sections}
