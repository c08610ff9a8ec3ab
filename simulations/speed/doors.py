"""Compares the cost of a door phone's refresh, when nothing has changed, at two sizes of audience."""

import statistics
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

from api import ORGANIZER_EMAIL, Client, Performance, create_performances, sign_in
from figures import Figures, Row, Run, Unavailable, require, wait_for
from node import Node
from processes import workspace
from renewals import PAYMENT, SEATS, create_series, subscribe

# Longer than the time for which the node repeats recent scans.
QUIET_S = 61
SETTINGS: dict[str, object] = {
    # The benchmark refreshes much more often than a phone.
    "limits.per_account.per_minute": 1_000_000,
    "limits.per_account.burst": 1_000_000,
    "cluster.accounts.access_token_lifetime": "60m",
}


@dataclass
class Door:
    """The door of a performance that is sold out."""

    client: Client
    office: str
    performance: Performance
    sync_token: str = ""
    names_version: str | None = None
    released_query: str = ""

    def refresh(self) -> None:
        """Sends the requests of the door page, and checks that they return no list."""
        self.client.get(self.office).json()
        self.client.get(f"{self.office}/performances?limit=200").json()
        self.client.get(f"{self.office}/door/counts?performances={self.performance.id}").json()
        update = self.update()
        is_unchanged = "lists" not in update and not update["used"] and update["names_version"] == self.names_version
        require(is_unchanged, "an unchanged refresh returned changes")

    def refresh_released(self) -> None:
        manifest = self.client.get(f"{self.performance.api_path}/door?{self.released_query}").json()
        require(not manifest["used"] and "tickets" not in manifest.get("series_barcodes", {}), "a list was repeated")

    def scan_half(self) -> None:
        cursor = ""
        while True:
            page = self.client.get(f"{self.office}/bookings?performance_id={self.performance.id}&limit=100{cursor}").json()
            door = {"performance_ids": [self.performance.id]}
            scans = [door | {"ticket_id": booking["tickets"][0]["id"]} for booking in page["items"]]
            verdicts = self.client.post("/v1/checkins/batch", {"scans": scans}).json()["items"]
            require(all(verdict["result"] == "admitted" for verdict in verdicts), "a ticket was not admitted")
            if not page["next"]:
                return
            cursor = f"&cursor={page['next']}"

    def update(self) -> Any:
        path = f"{self.office}/door/manifests?performances={self.performance.id}.{self.sync_token}"
        update = self.client.get(path).json()["items"][0]
        self.sync_token = update["sync_token"]
        return update

    def download(self) -> None:
        update = self.update()
        self.names_version = update["names_version"]
        series = update["lists"].get("series_barcodes", {}).get("version", "")
        self.released_query = f"since_ms={update['now_ms']}&series_version={series}"

    def names(self, known: list[str]) -> tuple[list[str], int]:
        """Returns the versions of the batches, and the bytes of the URLs and response bodies."""
        path = f"{self.office}/door/names?performances={'.'.join([self.performance.id, *known])}&limit=200"
        versions: list[str] = []
        size, cursor = 0, ""
        while True:
            response = self.client.get(path + cursor)
            page = response.json()
            size += len(path + cursor) + len(response.raw)
            versions += [batch["version"] for batch in page["items"]]
            if not page["next"]:
                return versions, size
            cursor = f"&cursor={page['next']}"


def measure_refresh(run: Run) -> Figures:
    if run.is_baseline:
        raise Unavailable("the baseline may lack the routes")
    tickets = run.scaled(2000, 20)
    figures: Figures = {}
    with workspace() as space:
        node = Node(space, run, more_settings=SETTINGS)
        doors = {
            kind: [sell_out(node, size, is_series=is_series) for size in (tickets, 10 * tickets)]
            for kind, is_series in (("single tickets", False), ("season tickets", True))
        }
        # The node repeats the last minute's scans, so only a full run, which can wait for that long, has any.
        if run.scale >= 1:
            for pair in doors.values():
                for door in pair:
                    door.scan_half()
            time.sleep(QUIET_S)
        wait_for("the outbox", lambda: node.metric("marquee_group_tasks") == 0, timeout_s=600)
        for kind, (small, large) in doors.items():
            for door in (small, large):
                door.download()
            for route, refresh in (("the page's routes", Door.refresh), ("`GET …/door`", Door.refresh_released)):
                small_ms, large_ms = (cpu_ms(node, refresh, door) for door in (small, large))
                figures[Row(f"Unchanged refresh of 20,000 {kind} on {route}: node CPU, ms", 2)] = large_ms
                figures[Row(f"20,000 ÷ 2,000 {kind} on {route}", 2, at_most=2.5)] = large_ms / small_ms
        versions, first_bytes = large.names([])
        figures[Row("First download of 20,000 names, bytes")] = first_bytes
        figures[Row("Requesting unchanged names ÷ that, %", 2, at_most=2)] = 100 * large.names(versions)[1] / first_bytes
    return figures


def sell_out(node: Node, tickets: int, *, is_series: bool) -> Door:
    dates = create_performances(node.port, tickets, 2, venue_name=f"Arena {tickets} {is_series}")
    package = create_series(node.port, dates, None) if is_series else None

    def buy(number: int) -> None:
        if package:
            subscribe(node.port, package, dates[0], number)
        else:
            seats = {"performance_id": dates[0].id, "best_available": {"quantity": SEATS}}
            order = {**seats, "email": f"guest{number}@example.org", "payment": PAYMENT}
            Client(node.port).post(f"/v1/events/{dates[0].event_id}/bookings", order).json()

    # More buyers could overload a small machine, which would start a waiting room.
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(buy, range(tickets // SEATS)))
    client = Client(node.port, sign_in(node.port, ORGANIZER_EMAIL))
    office = f"/v1/offices/{client.get(dates[0].api_path).json()['venue']['id']}"
    return Door(client, office, dates[0])


def cpu_ms(node: Node, refresh: Callable[[Door], None], door: Door) -> float:
    """Returns the median of the node's CPU time."""
    samples = []
    for _ in range(41):
        before = node.exact_cpu_seconds()
        refresh(door)
        # The kernel adds a thread's time to the clock when the thread stops running.
        time.sleep(0.003)
        samples.append((node.exact_cpu_seconds() - before) * 1e3)
    return statistics.median(samples)
