"""The load of docs/requirements.md: a mix of requests from signed-in users who have postal codes and bookings."""

import math
import random
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

from api import DEMO_PASSWORD, Client, create_performances, sign_in
from figures import Figures, Row, Run, wait_for
from load import cost_us, encode_request, percentile, send_at_rate
from node import Node
from pages import is_idle
from processes import one_shared_core, workspace

REQUESTS_PER_SECOND = 5_000
SECONDS = 30
USERS = 5_000
CONNECTIONS = 256
# The users arrive during this time before the measurement, so that their cached feeds expire evenly during it.
ARRIVAL_SECONDS = 55
LATENCY_TARGET_MS = 800
KINDS_WITH_TARGET = {"feed", "profile"}

COST_USERS = 500
COST_ROUNDS = 9
COST_REQUESTS = 2_000

# The requirements list the operations, but not their shares.
PERCENT = {
    "feed": 25,
    "profile": 15,
    "search": 15,
    "event details": 20,
    "theaters": 9,
    "seats": 10,
    "notifications": 5,
    "purchase": 1,
}
SEARCHES = ["jazz", "night", "comedy", "orchestra", "film"]
# Four postal codes in each of Oakland, San Francisco, Denver, New York and Chicago.
ZIPS = [
    *["94607", "94609", "94610", "94612", "94102", "94103", "94110", "94117", "80202", "80204"],
    *["80205", "80206", "10001", "10011", "10019", "10036", "60601", "60605", "60611", "60614"],
]
# The kind and genre of the events that the users have booked.
TASTES = [
    *[("concert", "jazz"), ("concert", "rock"), ("concert", "classical")],
    *[("theatre", "drama"), ("opera", "classical"), ("movie", "comedy")],
]
# Signing up is not measured.
CHEAP_PASSWORDS: dict[str, object] = {"cluster.accounts.password.memory": "64KiB"}


class Audience:
    """Signed-in users. Each has a postal code, and has booked one to three events."""

    def __init__(self, node: Node, size: int, purchases: int) -> None:
        self._chance = random.Random(1)
        self.zips = self._chance.choices(ZIPS, k=size)
        with ThreadPoolExecutor(16) as pool:
            self.tokens = list(pool.map(lambda user: create_user(node.port, user, self.zips[user]), range(size)))
        earlier = [
            create_performances(node.port, size, 1, venue_name=f"Hall {number}", kind=kind, genres=[genre])[0]
            for number, (kind, genre) in enumerate(TASTES)
        ]
        choices = [self._chance.sample(earlier, user % 3 + 1) for user in range(size)]
        for turn in range(3):
            buyers = [(user, chosen[turn]) for user, chosen in enumerate(choices) if turn < len(chosen)]
            cost_us(node, [self._purchase(user, chosen.event_id, chosen.id) for user, chosen in buyers])
        self.on_sale = create_performances(node.port, max(2_000, 2 * purchases), 1)[0]
        first = Client(node.port, self.tokens[0])

        def has_personal_feed() -> bool:
            feed = first.get("/v1/feed").json()
            return bool(feed["personal"] and feed["items"] and feed["near"]["by"] == "account")

        wait_for("a personal feed", has_personal_feed)
        wait_for("the node to become idle", lambda: is_idle(node))

    def mix(self, count: int) -> list[tuple[str, bytes]]:
        """Returns the kind and the bytes of each request. Every hundred requests have the exact mix, in random order."""
        hundred = [kind for kind, percent in PERCENT.items() for _ in range(percent)]
        kinds = [kind for _ in range(0, count, 100) for kind in self._chance.sample(hundred, 100)]
        return [(kind, self.request(kind, self._chance.randrange(len(self.tokens)))) for kind in kinds[:count]]

    def request(self, kind: str, user: int) -> bytes:
        if kind == "purchase":
            return self._purchase(user, self.on_sale.event_id, self.on_sale.id)
        paths = {
            "feed": "/v1/feed",
            "profile": "/v1/accounts/me",
            "search": f"/v1/search?q={self._chance.choice(SEARCHES)}",
            "event details": f"/v1/events/{self.on_sale.event_id}/details",
            "theaters": f"/v1/theaters?zip={self.zips[user]}",
            "seats": f"{self.on_sale.api_path}/seats/status",
            "notifications": "/v1/notifications",
        }
        return self.encode(user, "GET", paths[kind])

    def encode(self, user: int, method: str, path: str, body: object = None) -> bytes:
        return encode_request(method, path, {"authorization": f"Bearer {self.tokens[user]}"}, body)

    def _purchase(self, user: int, event: str, performance: str) -> bytes:
        order = {"performance_id": performance, "best_available": {"quantity": 1}, "payment": {"method": "card_ok"}}
        return self.encode(user, "POST", f"/v1/events/{event}/bookings", order)


def measure_specification(run: Run) -> Figures:
    """Offers 5,000 requests per second in an open loop."""
    # At least 100 requests, so that every kind occurs.
    rate, seconds, users = run.scaled(REQUESTS_PER_SECOND, 100), run.scaled(SECONDS), run.scaled(USERS, 3)
    with workspace() as space:
        node = Node(space, run, has_catalog=True, more_settings=CHEAP_PASSWORDS)
        audience = Audience(node, users, rate * seconds // 100)
        kinds, requests = zip(*audience.mix(rate * seconds), strict=True)
        arrivals = [audience.request("feed", user) for user in range(users)]
        send_at_rate(node, arrivals, users / (ARRIVAL_SECONDS * run.scale), 8)

        payments_before, own_cpu_before = node.payments(), time.process_time()
        outcome = send_at_rate(node, list(requests), rate, run.scaled(CONNECTIONS, 8))
        own_cpu = time.process_time() - own_cpu_before

        purchases = sum(kinds[index] == "purchase" for index in outcome.latencies_ms)
        wait_for("the acknowledged purchases to be paid", lambda: node.payments() - payments_before >= purchases)
        wait_for("the last holds to be booked", lambda: node.metric("marquee_group_holds") == 0)
        audience.on_sale.require_seats(Client(node.port), held=0, booked=node.payments() - payments_before)

    succeeded, node_cpu = len(outcome.latencies_ms), outcome.node_cpu_seconds
    label = f"Offered {rate:,} requests/s"
    figures: Figures = {
        # The time includes the last response, so the rate stays slightly below the offered one.
        Row(f"{label}: successful per second", at_least=0.99 * REQUESTS_PER_SECOND): succeeded / outcome.seconds,
        Row(f"{label}: rejected with 429 or 503", at_most=0): len(requests) - succeeded,
        Row(f"{label}: p99 ms", 1, below=LATENCY_TARGET_MS): percentile(sorted(outcome.latencies_ms.values()), 0.99),
        Row(f"{label}: node CPU, cores", 2): node_cpu / outcome.seconds,
        Row(f"{label}: node CPU per successful request, µs"): node_cpu / succeeded * 1e6 if succeeded else None,
        # Near 1, the generator is the bottleneck and its delay counts as latency.
        Row(f"{label}: generator CPU, cores", 2): own_cpu / outcome.seconds,
    }
    for kind, percent in PERCENT.items():
        latencies_ms = sorted(ms for index, ms in outcome.latencies_ms.items() if kinds[index] == kind)
        name = f"{label}: {kind} ({percent} %)"
        target_ms = LATENCY_TARGET_MS if kind in KINDS_WITH_TARGET else math.inf
        figures[Row(f"{name}, p50 ms", 1)] = percentile(latencies_ms, 0.5)
        figures[Row(f"{name}, p99 ms", 1, below=target_ms)] = percentile(latencies_ms, 0.99)
    return figures


def measure_cost(run: Run) -> Figures:
    """Alternates between the mix and `/health` in a closed loop, so that the machine's speed cancels."""
    users, count, rounds = range(run.scaled(COST_USERS, 3)), run.scaled(COST_REQUESTS, 100), run.scaled(COST_ROUNDS)
    # A closed loop is faster than an account's rate limit.
    settings = CHEAP_PASSWORDS | {"limits.per_account.per_minute": 1_000_000, "limits.per_account.burst": 1_000_000}
    with one_shared_core(), workspace() as space:
        node = Node(space, run, has_catalog=True, more_settings=settings)
        audience = Audience(node, len(users), (rounds + 1) * count // 100)
        health = [encode_request("GET", "/health", {})] * (3 * count)
        feeds = [audience.request("feed", user) for user in users]

        def compare(requests: list[bytes]) -> tuple[float, float]:
            """Returns the cost of a request, and its ratio to that of `/health`."""
            cost = cost_us(node, requests)
            # The follow-up work of purchases must not count toward `/health`.
            wait_for("the node to become idle", lambda: is_idle(node))
            return cost, cost / cost_us(node, health)

        cost_us(node, feeds)
        mixes = [compare([request for _kind, request in audience.mix(count)]) for _ in range(rounds + 1)][1:]
        cost_us(node, feeds)
        cached_us, cached_ratio = compare(feeds * 4)
        # Each write outdates the account's data. No two users have the same radius, so they share no candidates.
        cost_us(node, [audience.encode(user, "DELETE", "/v1/accounts/me/follows/performer/nobody") for user in users])
        wait_for("the node to become idle", lambda: is_idle(node))
        uncached = [audience.encode(user, "GET", f"/v1/feed?radius_km={100 + user / 8}") for user in users]
        uncached_us, uncached_ratio = compare(uncached)
    return {
        Row("A request of the mix, node CPU in µs"): statistics.median(cost for cost, _ratio in mixes),
        Row("A request of the mix ÷ `/health`", 1, at_most=6): statistics.median(ratio for _cost, ratio in mixes),
        Row("A cached feed, node CPU in µs"): cached_us,
        Row("A cached feed ÷ `/health`", 1): cached_ratio,
        Row("An uncached feed, node CPU in µs"): uncached_us,
        Row("An uncached feed ÷ `/health`", 1): uncached_ratio,
    }


def create_user(port: int, number: int, zip_code: str | None = None) -> str:
    """Returns the access token of a new customer."""
    email = f"customer-{number}@example.com"
    account = {"email": email, "password": DEMO_PASSWORD, "name": f"Customer {number}"}
    Client(port).post("/v1/accounts", account | ({"zip": zip_code} if zip_code else {})).json()
    return sign_in(port, email)
