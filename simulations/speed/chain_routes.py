"""Measures the CPU time of every interactive GET route in the route table, and of a purchase, on both chains."""

import json
import re
import statistics
import time
from collections.abc import Callable, Iterator
from datetime import timedelta
from functools import partial
from pathlib import Path
from urllib.parse import quote

from api import Client, Performance
from chain_node import ChainNode, Chains, Figure, User, buy, period, today
from figures import BenchmarkError, Row, require

TURNS = 9
RATIO_MAX = 2
# A request is not repeated once it has used this much CPU time in total.
BUDGET_MS = 2_000

# Patterns of the routes that are not measured, by reason. Every other route must succeed.
SKIPPED = {
    "exports and streams": r"\.(csv|xlsx)$|/stream$|^/checkout/\{id\}/changes$",
    "routes that need an external service": r"wallet|\.pkpass$|^/\.well-known/|webhook[^/]*/\{id\}",
    "links from e-mails": r"\{token\}|/waitlist/|/renewal$|^/(new-password|keep-address|account/address/proof)$",
    "routes that need a seller's host name": r"^/(continue/|sign-in/return$)",
    "routes that need an order for gift cards": r"/gift-cards\.pdf$",
    "routes that need the demo": r"^/demo$",
    "static files": r"\{hash\}|^/styleguide$|^/organizer/help/",
    "routes that need a cluster": r"^/v1/cluster/(assign|settings|rebalance|repair|placement|edge-|venues/)|/stock$",
    "routes that need a guest's order, a review or a waiting room": (
        r"^/(bookings|tickets)/.*/erasure$|/reviews/mine$|^/v1/.*/waiting-room$"
    ),
}
# The query strings with which a route is measured. The default is none.
QUERIES = {
    "/search": ["", "q=silent"],
    "/s/{slug}/search": ["", "q=silent"],
    "/v1/search": ["q=silent"],
    "/v1/suggest": ["q=sil"],
    "/v1/feed": ["zip=80204"],
    "/v1/accounts": ["email={email}"],
    "/support/accounts": ["email={email}"],
    "/support": ["", "q={name}", "q={email}"],
    "/organizer/orders": ["", "q={name}", "q=smith", "q={email}", "q={booking_number}", "q=nobodyatall"],
    "/v1/organizations/{id}/orders": ["", "q={name}", "{week}"],
    "/organizer/search": ["q={name}", "q=silent", "q=nobodyatall"],
    # The first search has five times as many results in the large chain. The second fills a page in both.
    "/organizer/events": ["", "q=silent", "q=the"],
    "/organizer/calendar": ["", "venue={venues}"],
    "/organizer/customers": ["", "q={name}", "q=smith", "consent=yes"],
    "/organizer/analytics": ["", "{week}"],
    # Without a period, the result has every day of the history.
    "/v1/analytics": ["{week}"],
    "/organizer/accounting": ["", "{week}"],
    "/v1/accounting/journal": ["venue_id={venues}&{week}"],
    "/v1/accounting/settlement": ["{week}"],
    "/organizer/accounting/summary": ["{past_week}"],
    "/v1/accounting/summary": ["{past_week}"],
    "/v1/offices/{id}/bookings": [
        "performance_id={performances}",
        "all_performances=true&q={name}",
        "q={booking_number}",
    ],
    "/v1/offices/{id}/door/counts": ["performances={performances}"],
    "/v1/offices/{id}/door/manifests": ["performances={performances}"],
    "/v1/offices/{id}/door/names": ["performances={performances}"],
    "/v1/offices/{id}/customers": ["q={name}", "q=nobodyatall"],
    "/organizer/events/{id}/bulk-edit": ["upcoming=yes&venue={venues}"],
    "/operator/seller-payments": ["organization={organizations}"],
    "/organizer/packages/new": ["venue={venues}"],
    "/v1/tills/{id}/renewals": ["package_id={packages}"],
    "/preview/{id}": ["{preview_key}"],
    "/lists/{account}": ["{list_key}"],
}


def read_routes() -> dict[str, str]:
    """Returns each GET route's access rule, by path."""
    table = (Path(__file__).absolute().parents[2] / "node/http/src/routes.rs").read_text()
    routes = dict(re.findall(r'^ +GET +"([^"]+)" +\w+ +(\w+)', table, re.MULTILINE))
    require(routes, "the route table lists no GET routes")
    return routes


def map_accounts(node: ChainNode, days: str) -> None:
    """Gives a code to every account that the daily summary needs."""
    path = f"/v1/organizations/{node.truth['chain']['organization']}/account-mapping"
    node.owner.api.send_json("PUT", path, {"program": "quickbooks"}).json()
    summary = json.loads(node.owner.get(f"/v1/accounting/summary?{days}").text())
    accounts = {missing["account"]: missing["account"] for missing in summary.get("unmapped", [])}
    node.owner.api.send_json("PUT", path, {"program": "quickbooks", "accounts": accounts}).json()


def create_series(node: ChainNode, event: str, hall: str) -> str:
    price = {"category": "best", "concession": "adult", "amount": 1250}
    terms = {"event_id": event, "hall_id": hall, "currency": "USD", "prices": [price]}
    days = [today() + timedelta(days) for days in (60, 61)]
    dates = [node.owner.create("/v1/performances", starts_at=f"{day}T15:00", **terms) for day in days]
    renewal = {"until": f"{today() + timedelta(30)}T00:00:00Z"}
    return node.owner.create("/v1/packages", name="Classics", performance_ids=dates, prices=[price], renewal=renewal)


def import_subscriber(node: ChainNode, series: str) -> str:
    """Returns the id of the new subscriber's renewal."""
    path = f"/v1/packages/{series}"
    date = node.owner.get(path).json()["remaining_performance_ids"][0]
    seat = node.owner.get(f"/v1/performances/{date}/seats").json()["seats"][0]
    row = f"Ada Abbott,ada@example.org,{seat['section']},{seat['row']},{seat['number']}"
    node.owner.api.send("POST", f"{path}/subscriber-imports", f"Name,E-mail,Section,Row,Seat\n{row}").json()
    return str(node.owner.get(f"{path}/renewals").json()["items"][0]["id"])


def create_gift_card(node: ChainNode, venue: str) -> str:
    """Puts gift cards on sale, and issues one."""
    amounts = {"min_amount": 1000, "max_amount": 9000}
    node.owner.create(f"/v1/venues/{venue}/card-products", name="Gift card", currency="USD", gift_card=amounts)
    return node.owner.create("/v1/gift-cards", venue_id=venue, currency="USD", amount=2500, reason="Prize")


class Visitor:
    """Sends requests about objects that are alike in both chains. All are signed in, which bypasses the page cache."""

    def __init__(self, node: ChainNode) -> None:
        self.node, truth = node, node.truth
        sample, venue = truth["chain"]["samples"][-1], truth["venues"][0]
        self.performance = Performance(sample["performance"], sample["event"])
        customer, event_path = node.customer, f"/v1/events/{sample['event']}"
        hold = customer.create(f"{self.performance.api_path}/holds", best_available={"quantity": 1})
        conversation = customer.create("/v1/support", subject="Parking", message="Is it free?", order_id=sample["id"])
        node.owner.api.post(f"{event_path}/promo-codes", {"code": "FRIEND", "percent_off": 10}).json()
        draft = node.owner.api.post("/v1/drafts", {"kind": "movie", "title": "Sneak Preview"}).json()
        customer.api.send("PUT", f"/v1/accounts/me/lists/Favorites/events/{sample['event']}")
        customer.api.send("PUT", "/v1/accounts/me/lists/Favorites/link")
        past_week = period(today() - timedelta(1), 7)
        map_accounts(node, past_week)
        series = create_series(node, sample["event"], venue["halls"][0])
        # A path's parameter gets the value for the segment before it.
        self._values = {
            **dict.fromkeys(["venues", "theaters"], venue["id"]),
            **dict.fromkeys(["events", "movies", "event"], sample["event"]),
            **dict.fromkeys(["orders", "bookings", "customers"], sample["id"]),
            **dict.fromkeys(["organizations", "sellers", "s"], truth["chain"]["organization"]),
            **dict.fromkeys(["holds", "checkout"], hold),
            **dict.fromkeys(["support", "conversations"], conversation),
            **{field: quote(sample[field]) for field in ["name", "email", "booking_number"]},
            **dict.fromkeys(["accounts", "lists"], truth["customer"]["account"]),
            "list_key": re.findall(r"key=[\w-]+", customer.get("/v1/accounts/me/lists").text())[0],
            "preview": draft["id"],
            "preview_key": draft["draft"]["preview_path"].partition("?")[2],
            "sitemap": "0",
            "part": "0.xml",
            "documents": sample["invoice_number"],
            "gift-cards": create_gift_card(node, venue["id"]),
            "halls": venue["halls"][0],
            "help": re.findall(r'href="/help/([\w-]+)', customer.get("/help").text())[0],
            "offices": venue["office"],
            "packages": series,
            "people": quote(customer.get(event_path).json()["performers"][0]),
            "performances": sample["performance"],
            "price-lists": node.owner.create("/v1/price-lists", name="Matinees", terms={}),
            "promo-codes": "FRIEND",
            "receipts": venue["closing_receipt"],
            "renewals": import_subscriber(node, series),
            "tickets": sample["ticket"],
            "tills": venue["till"],
            "past_week": past_week,
            "week": period(today(), 7),
        }

    def request(self, route: str, access: str, query: str) -> None:
        try:
            path = re.sub(r"([\w-]+)/\{\w+\}", r"\1/{\1}", route) + (f"?{query}" if query else "")
            path = path.format_map(self._values)
        except KeyError as error:
            raise BenchmarkError(f"chain_routes.py has no value for {error}") from None
        response = self._user(route, access).get(path)
        require(response.status in (200, 204), f"status {response.status} in the {self.node.name} chain")

    def purchase(self) -> None:
        buy(Client(self.node.port), self.performance, time.monotonic_ns())

    def change_catalog(self, turn: int) -> None:
        """Schedules a performance, which invalidates the caches that depend on the catalog."""
        self.node.owner.create(
            "/v1/performances",
            event_id=self.performance.event_id,
            hall_id=self._values["halls"],
            starts_at=f"{today() + timedelta(turn + 1)}T15:00",
            currency="USD",
            prices=[{"category": "best", "amount": 1250}],
        )

    def _user(self, route: str, access: str) -> User:
        if access == "Operator":
            return self.node.operator
        if access == "Support" or route.startswith(("/support", "/v1/support/waiting")):
            return self.node.support
        is_sellers = access == "SignedIn" and route.startswith(("/v1/venues", "/v1/offices", "/v1/organizations"))
        return self.node.owner if is_sellers or access in ("Organizer", "Staff") else self.node.customer


def measure_routes(chains: Chains) -> Iterator[Figure]:
    routes = read_routes()
    for reason, pattern in SKIPPED.items():
        skipped = [route for route in routes if re.search(pattern, route)]
        chains.notes.append(f"Not measured, {reason}: {', '.join(f'`{route}`' for route in skipped)}.")
        routes = {route: access for route, access in routes.items() if route not in skipped}
    requests: dict[str, Callable[[Visitor], None]] = {
        f"{route}?{query}".removesuffix("?"): partial(Visitor.request, route=route, access=access, query=query)
        for route, access in routes.items()
        for query in QUERIES.get(route, [""])
    }
    requests["POST /v1/events/{id}/bookings"] = Visitor.purchase

    costs, failures = sample_costs(chains, requests)
    lines = ["| Request | Small, CPU ms | Large, CPU ms | Ratio |", "|---|---|---|---|"]
    ratios = {name: large / small for name, (small, large) in costs.items()}
    for name, ratio in sorted(ratios.items(), key=lambda item: -item[1]):
        cell = Row(name, at_most=RATIO_MAX).cell([ratio], 2, has_target=True)
        lines.append(f"| `{name}` | {costs[name][0]:.2f} | {costs[name][1]:.2f} | {cell} |")
    chains.notes.append("\n".join(lines))
    if ratios:
        title = f"CPU of {len(ratios)} kinds of request, large ÷ small"
        yield Row(f"{title}, median", 2), statistics.median(ratios.values())
        yield Row(f"{title}, highest", 2, at_most=RATIO_MAX), max(ratios.values())
    require(not failures, "".join(f"\n- `{name}`: {error}" for name, error in failures.items()))


def sample_costs(
    chains: Chains, requests: dict[str, Callable[[Visitor], None]]
) -> tuple[dict[str, list[float]], dict[str, str]]:
    """Returns each request's median CPU time in the small and the large chain, and the errors of the other requests.

    A request is repeated only after all others, a sale and a catalog change, so that no cache hides its cost.
    """
    visitors = [Visitor(node) for node in chains.nodes]
    samples: dict[str, list[list[float]]] = {name: [[], []] for name in requests}
    failures = {}
    for turn in range(chains.run.scaled(TURNS)):
        for visitor in visitors:
            visitor.change_catalog(turn)
        chains.large.settle()
        for name in [name for name, (_small, large) in samples.items() if sum(large) < BUDGET_MS]:
            try:
                for visitor, costs in zip(visitors, samples[name], strict=True):
                    before = visitor.node.cpu_ms()
                    requests[name](visitor)
                    # The kernel adds a thread's time to the clock when the thread stops running.
                    time.sleep(0.001)
                    costs.append(visitor.node.cpu_ms() - before)
            except (BenchmarkError, ConnectionError) as error:
                failures[name] = str(error)
                del samples[name]
    return {name: [statistics.median(costs) for costs in pair] for name, pair in samples.items()}, failures
