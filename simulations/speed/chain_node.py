"""A node that serves a generated cinema chain, and its users."""

import contextlib
import html
import http.client
import json
import math
import re
import time
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from api import BROWSER_HEADERS, Client, Performance, Response, sign_in
from figures import BenchmarkError, Row, Run, require, wait_for
from node import SANDBOX_API_KEY, CountingServer, Monitor
from processes import Workspace, free_ports, read_line

Figure = tuple[Row, float]

IDLE_CPU_MS_PER_SECOND = 50


class User:
    """An account that is signed in to both the API and the pages."""

    def __init__(self, port: int, email: str, password: str) -> None:
        self.api = Client(port, sign_in(port, email))
        self._port, self._pages = port, Client(port)
        self._cookies: dict[str, str] = {}
        self.submit("/sign-in", "/sign-in", email=email, password=password)

    def get(self, path: str) -> Response:
        """Follows redirects on this node. The time of the response includes them."""
        response = self.api.get(path) if path.startswith("/v1/") else self._send("GET", path, None, {})
        if response.status // 100 != 3 or not response.headers.get("location", "").startswith("/"):
            return response
        require(not response.headers["location"].startswith("/sign-in"), f"{path} redirects to the sign-in page")
        last = self.get(response.headers["location"].partition("#")[0])
        return Response(last.status, last.headers, last.raw, response.milliseconds + last.milliseconds)

    def submit(self, page: str, action: str, **fields: str) -> None:
        form = re.search(rf'<form[^>]*action="{re.escape(action)}".*?</form>', self.get(page).text(), re.DOTALL)
        if not form:
            raise BenchmarkError(f"{page} has no form for {action}")
        hidden = re.findall(r'<input type="hidden" name="([^"]+)" value="([^"]*)"', form[0])
        body = urlencode({name: html.unescape(value) for name, value in hidden} | fields)
        headers = {"content-type": "application/x-www-form-urlencoded", "origin": f"http://127.0.0.1:{self._port}"}
        status = self._send("POST", action, body, headers).status
        require(status == 303, f"POST {action} returned {status}")

    def create(self, path: str, **fields: object) -> str:
        return str(self.api.post(path, fields).json()["id"])

    def download(self, path: str) -> Iterator[bytes]:
        """Yields a page's uncompressed body as it arrives."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self._port, timeout=120)) as connection:
            try:
                connection.request("GET", path, headers=self._cookie_header())
                response = connection.getresponse()
                require(response.status == 200, f"{path} returned {response.status}")
                while chunk := response.read(1 << 16):
                    yield chunk
            except http.client.HTTPException as error:
                raise BenchmarkError(f"{path} ended early: {error!r}") from error

    def _cookie_header(self) -> dict[str, str]:
        return {"cookie": "; ".join(f"{name}={value}" for name, value in self._cookies.items() if value)}

    def _send(self, method: str, path: str, body: str | None, headers: dict[str, str]) -> Response:
        response = self._pages.send(method, path, body, BROWSER_HEADERS | self._cookie_header() | headers)
        for cookie in response.headers.get_all("set-cookie", []):
            name, _, value = cookie.partition(";")[0].partition("=")
            self._cookies[name] = value
        return response


class ChainNode:
    def __init__(self, space: Workspace, run: Run, name: str, truth: Any, cache_mib: int) -> None:
        """Serves the workspace's directory `name`. `simulations/src/chain/truth.rs` describes `truth`."""
        self.name, self.truth, self.cache_mib = name, truth, cache_mib
        self._data, self._run = space.directory / name, run
        self.port, monitor_port, gateway_port = free_ports(3)
        self.gateway = Client(gateway_port, SANDBOX_API_KEY)
        url = f"http://127.0.0.1:{self.port}"
        read_line(space.start(run.marquee, "gateway", "--listen", f"127.0.0.1:{gateway_port}", "--node", url))
        settings: dict[str, object] = {
            "http.listen": f"127.0.0.1:{self.port}",
            "http.monitor": f"127.0.0.1:{monitor_port}",
            "storage.data_dir": str(self._data),
            "storage.cache": f"{cache_mib}MiB",
            "logging.filter": "warn",
            "limits.loopback_exempt": True,
            "limits.load_shedding": False,
            "limits.per_account.per_minute": 1_000_000,
            "limits.per_account.burst": 1_000_000,
            "cluster.accounts.access_token_lifetime": "60m",
            "cluster.catalog.signed_up_size": "1GiB",
            "cluster.organizations.sign_up": "open",
            "cluster.payments.gateway": "sandbox",
            "cluster.payments.url": f"http://127.0.0.1:{gateway_port}",
            "cluster.mail.from": "benchmark@marquee.example",
        }
        config, smtp_port = space.write_config(name, settings), CountingServer(space, "smtp").port
        with config.open("a") as file:
            print(f'cluster.mail.servers = [{{ url = "smtp://127.0.0.1:{smtp_port}" }}]', file=file)
        start = time.monotonic()
        self._process = space.start(run.marquee, "serve", "--config", config)
        wait_for(f"the {name} node to start", Monitor(monitor_port, self._process).is_ready)
        self.startup_ms = (time.monotonic() - start) * 1e3
        logins = [truth["chain"]["owner"], truth["guest"]["owner"], truth["operator"], truth["support"]]
        self.owner, self.guest_seller, self.operator, self.support, self.customer = (
            User(self.port, login["email"], truth["password"]) for login in [*logins, truth["customer"]]
        )

    def cpu_ms(self) -> float:
        # The clock that `clock_getcpuclockid` returns. /proc only counts ticks of 10 ms.
        return time.clock_gettime((~self._process.pid << 3) | 2) * 1e3

    def counter(self, file: str, name: str) -> int:
        """Reads a number from one of the process's files in /proc."""
        text = Path(f"/proc/{self._process.pid}/{file}").read_text()
        require(f"\n{name}:" in text, f"the {self.name} node exited")
        return int(text.partition(f"\n{name}:")[2].split()[0])

    def memory_mb(self) -> float:
        return self.counter("status", "RssAnon") * 1024 / 1e6

    def state_bytes(self) -> int:
        return (self._data / "state.redb").stat().st_blocks * 512

    def settle(self, seconds_max: int = 5) -> None:
        """Waits for background work to end. Work that goes on for longer counts in the next measurement."""
        for _ in range(self._run.scaled(seconds_max)):
            before = self.cpu_ms()
            time.sleep(1)
            if self.cpu_ms() - before < IDLE_CPU_MS_PER_SECOND:
                return


@dataclass(frozen=True)
class Chains:
    run: Run
    small: ChainNode
    large: ChainNode
    # Paragraphs to print below the table.
    notes: list[str]

    @property
    def nodes(self) -> tuple[ChainNode, ChainNode]:
        return self.small, self.large


def buy(client: Client, performance: Performance, number: int) -> Any:
    """Buys one ticket, and returns the booking."""
    buyer = {"name": f"Buyer {number}", "email": f"buyer-{number}@example.org", "payment": {"method": "card_ok"}}
    order = {"performance_id": performance.id, "best_available": {"quantity": 1}} | buyer
    headers = {"content-type": "application/json", "prefer": "wait=30"}
    booking = client.send("POST", f"/v1/events/{performance.event_id}/bookings", json.dumps(order), headers).json()
    require(booking["status"] == "booked", f"a purchase ended as {booking['status']}")
    return booking


def today() -> date:
    return datetime.now(UTC).date()


def period(last: date, days: int) -> str:
    return f"from={last - timedelta(days - 1)}&to={last}"


def p99(samples: list[float]) -> float:
    return sorted(samples)[math.ceil(len(samples) * 0.99) - 1]
