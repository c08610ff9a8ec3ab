"""Measures another seller's purchases while the chain's owner runs a large action."""

import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor, wait
from datetime import timedelta

from api import SEATS_PER_ROW, Client, Performance, seat_map
from chain_node import ChainNode, Chains, Figure, User, buy, p99, period, today
from figures import BenchmarkError, Row, require, wait_for

PURCHASES_PER_SECOND = 50
BUYERS_MAX = 128
SEATS = 15_000
PHASE_SECONDS = 10
IMPORTED_PERFORMANCES = 1_000
CANCELED_ORDERS = 1_500
# Imports and deletions are brief, so their latencies are pooled over several rounds.
ROUNDS = 3


def create_sale(seller: User, seats: int) -> Performance:
    location = {"city": "Denver", "country": "US", "zip": "80204", "time_zone": "UTC"}
    venue = seller.create("/v1/venues", name="Open-Air Cinema", kind="cinema", **location)
    hall = seller.create(f"/v1/venues/{venue}/halls", name="Lawn", seat_map=seat_map(-(-seats // SEATS_PER_ROW)))
    event = seller.create("/v1/events", kind="movie", title="Premiere")
    sale = {"currency": "USD", "ticket_limit": 0, "prices": [{"category": "all", "amount": 1250}]}
    start = f"{today() + timedelta(30)}T20:00"
    return Performance(seller.create("/v1/performances", event_id=event, hall_id=hall, starts_at=start, **sale), event)


class Buyers:
    """Buys at a fixed rate. Latency counts from the planned start, so a stall counts for every buyer that it delays."""

    def __init__(self, node: ChainNode, rate: int) -> None:
        self.latencies: dict[str, list[float]] = {}
        self.failures: list[str] = []
        self._node, self._rate, self._count = node, rate, 0
        self._performance = create_sale(node.guest_seller, SEATS)

    def run_beside(self, name: str, action: Callable[[], object]) -> None:
        self._node.settle()
        purchases: list[Future[float]] = []
        with ThreadPoolExecutor(BUYERS_MAX + 1) as pool:
            running, due = pool.submit(action), time.monotonic()
            while not purchases or not running.done():
                self._count += 1
                purchases.append(pool.submit(self._buy, self._count, due))
                due += 1 / self._rate
                wait([running], timeout=max(0, due - time.monotonic()))
        running.result()
        self.latencies.setdefault(name, []).extend(purchase.result() for purchase in purchases)

    def audit(self) -> None:
        require(not self.failures, f"{len(self.failures)} purchases failed, starting with {self.failures[:1]}")
        self._performance.require_seats(Client(self._node.port), held=0, booked=self._count)

    def _buy(self, number: int, due: float) -> float:
        try:
            buy(Client(self._node.port), self._performance, number)
        except (BenchmarkError, OSError) as error:
            self.failures.append(str(error))
        return (time.monotonic() - due) * 1e3


def export_for(node: ChainNode, path: str, seconds: float) -> None:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        for _chunk in node.owner.download(f"{path}?{period(today(), 365)}"):
            if time.monotonic() > deadline:
                return


def import_and_delete(node: ChainNode, buyers: Buyers, count: int) -> None:
    owner = node.owner
    event = owner.create("/v1/events", kind="movie", title="Matinee", duration_min=100)
    halls = [hall for venue in node.truth["venues"] for hall in venue["halls"]]
    lines = ["event,hall,starts_at,prices,currency"]
    for number in range(count):
        day, hall = divmod(number, len(halls))
        lines.append(f"{event},{halls[hall]},{today() + timedelta(day + 1)}T11:00,9.50,USD")

    def upload() -> None:
        result = owner.api.send("POST", "/v1/imports", "\n".join(lines), {"content-type": "text/csv"}).json()
        require(len(result["changes"]) == count, f"the import made {len(result['changes'])} of {count} changes")

    def delete() -> None:
        owner.submit(f"/organizer/events/{event}/edit", f"/organizer/events/{event}/deletion")
        wait_for("the deletion", lambda: owner.get(f"/v1/events/{event}").status == 404)

    buyers.run_beside("an import", upload)
    buyers.run_beside("a deletion", delete)


def sell_and_cancel(node: ChainNode, buyers: Buyers, orders: int) -> None:
    performance = create_sale(node.owner, orders)
    with ThreadPoolExecutor(32) as pool:
        list(pool.map(lambda number: buy(Client(node.port), performance, number)["id"], range(orders)))
    node.settle(seconds_max=30)

    def refunds() -> int:
        return int(node.gateway.get("/control/stats").json()["refunds"])

    def cancel() -> None:
        expected = refunds() + orders
        node.owner.api.post(f"{performance.api_path}/cancellation", {"reason": "Storm warning"}).json()
        wait_for("all refunds", lambda: refunds() == expected)

    buyers.run_beside("a mass cancellation", cancel)


def measure_actions(chains: Chains) -> Iterator[Figure]:
    node, run = chains.large, chains.run
    buyers, seconds = Buyers(node, run.scaled(PURCHASES_PER_SECOND, 10)), run.scaled(PHASE_SECONDS)
    buyers.run_beside("nothing", lambda: time.sleep(seconds / 2))
    buyers.run_beside("a journal export", lambda: export_for(node, "/organizer/accounting/journal.csv", seconds))
    buyers.run_beside("an order export", lambda: export_for(node, "/organizer/orders.xlsx", seconds))
    for _ in range(run.scaled(ROUNDS)):
        import_and_delete(node, buyers, run.scaled(IMPORTED_PERFORMANCES))
    buyers.run_beside("nothing", lambda: time.sleep(seconds / 2))
    # This is last, because its e-mails would slow the purchases of a later phase.
    sell_and_cancel(node, buyers, run.scaled(CANCELED_ORDERS))

    alone = p99(buyers.latencies.pop("nothing"))
    yield Row("Purchases alone, p99, ms", 1), alone
    for name, latencies in buyers.latencies.items():
        yield Row(f"{len(latencies)} purchases beside {name}, p99 ÷ alone", 2, at_most=3), p99(latencies) / alone
    yield Row("Failed purchases", at_most=0), len(buyers.failures)
    buyers.audit()
