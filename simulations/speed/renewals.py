"""Prepares the renewals of a large series while other buyers purchase tickets at the same venue."""

import statistics
import time
from concurrent.futures import ThreadPoolExecutor

from api import ORGANIZER_EMAIL, Client, Performance, create_performances, sign_in
from figures import Figures, Row, Run, Unavailable, require, wait_for
from node import Node
from processes import workspace

DATES = 8
SEATS = 2
PAYMENT = {"method": "card_ok"}


def measure_preparation(run: Run) -> Figures:
    if run.is_baseline:
        raise Unavailable("the baseline may have no packages")
    subscribers = run.scaled(5000, 110)
    with workspace() as space:
        node = Node(space, run)
        other, *dates = create_performances(node.port, SEATS * subscribers + 2000, 2 * DATES + 1)
        previous = create_series(node.port, dates[:DATES], None)
        # More buyers could overload a small machine, which would start a waiting room.
        with ThreadPoolExecutor(2) as pool:
            list(pool.map(lambda number: subscribe(node.port, previous, dates[0], number), range(subscribers)))
            wait_for("the outbox", lambda: node.metric("marquee_group_tasks") == 0, timeout_s=600)
            preparation = pool.submit(prepare, node.port, dates[DATES:], previous, SEATS * subscribers)
            client = Client(node.port)
            latencies_ms = [buy(client, other)]
            while not preparation.done():
                time.sleep(0.02)
                latencies_ms.append(buy(client, other))
        seconds = preparation.result()
        other.require_seats(client, held=0, booked=len(latencies_ms))
    return {
        Row("Preparing 5,000 renewals for eight performances, s", 1): seconds,
        Row("Purchases beside the renewals, all successful"): len(latencies_ms),
        Row("Median purchase beside the renewals, ms"): statistics.median(latencies_ms),
        Row("Slowest purchase beside the renewals, ms"): max(latencies_ms),
    }


def create_series(port: int, dates: list[Performance], renewal: object) -> str:
    prices = [{"category": "all", "concession": "adult", "amount": 40000}]
    series = {"name": "Season", "performance_ids": [date.id for date in dates], "prices": prices, "renewal": renewal}
    return str(Client(port, sign_in(port, ORGANIZER_EMAIL)).post("/v1/packages", series).json()["id"])


def subscribe(port: int, package: str, first: Performance, number: int) -> None:
    client = Client(port)
    seats = {"performance_id": first.id, "selection": {"best_available": {"quantity": SEATS}}}
    held = client.post(f"/v1/packages/{package}/holds", {"performances": [seats]}).json()["holds"]
    holds = [{"hold_id": hold["id"], "hold_token": hold["token"]} for hold in held]
    client.post("/v1/purchases", {"holds": holds, "email": f"guest{number}@example.org", "payment": PAYMENT}).json()


def prepare(port: int, dates: list[Performance], previous: str, seats: int) -> float:
    """Returns the seconds until all seats are kept."""
    organizer = Client(port, sign_in(port, ORGANIZER_EMAIL))

    def is_kept(date: Performance) -> bool:
        return sum(len(kill["seats"]) for kill in organizer.get(f"{date.api_path}/kills").json()["items"]) == seats

    start = time.monotonic()
    create_series(port, dates, {"previous_package_id": previous, "until": "2099-01-01T00:00:00Z"})
    wait_for("the renewals", lambda: is_kept(dates[-1]))
    seconds = time.monotonic() - start
    require(all(map(is_kept, dates)), "some seats were not kept")
    return seconds


def buy(client: Client, date: Performance) -> float:
    seat = {"performance_id": date.id, "best_available": {"quantity": 1}}
    order = {**seat, "email": "guest@example.org", "payment": PAYMENT}
    response = client.post(f"/v1/events/{date.event_id}/bookings", order)
    require(response.json()["status"] == "booked", f"a purchase failed: {response.text()}")
    return response.milliseconds
