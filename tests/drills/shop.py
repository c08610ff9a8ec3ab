"""The venues of a drill, their sales, and the checks with which every drill ends."""

import itertools
import time
import uuid
from collections import Counter
from dataclasses import dataclass, field
from typing import Any

from api import Client, Performance, create_performance
from deployment import WAIT_TIMEOUT_S, Deployment
from figures import require, wait_for
from machines import Machine, report
from visitors import Browser, Visitor, summarize

SEATS = 4000


@dataclass(frozen=True)
class Venue:
    name: str
    id: str
    performance: Performance


@dataclass
class Order:
    """An acknowledged order of one ticket."""

    venue: Venue
    id: str
    # A cash sale has none.
    email: str | None = None
    # Only an API client receives these two. A till receives the ticket.
    token: str = ""
    ticket: Any = None
    is_refunded: bool = False
    is_scanned: bool = False
    sold_at: float = field(default_factory=time.monotonic)


def seat_of(ticket: Any) -> tuple[str, str, str]:
    return ticket["section"], ticket["row"], ticket["number"]


class Shop:
    def __init__(self, deployment: Deployment) -> None:
        """Gives each full node and the box office a venue, and makes the first sales."""
        self.deployment = deployment
        self.orders: list[Order] = []
        # The part of the gateway's totals that belongs to none of `orders`.
        self.other_payments: Counter[str] = Counter()
        self.regional_venues = [self._create_venue(node) for node in deployment.nodes]
        self.office_venue = self._create_venue(deployment.box_office)
        self.venues = [*self.regional_venues, self.office_venue]
        clerk = self.staff(deployment.box_office)
        self._till = f"/v1/tills/{clerk.get(f'/v1/offices/{self.office_venue.id}')['tills'][0]['id']}"
        clerk.post(f"{self._till}/opening", {"currency": "USD", "float": 0})
        self.sell_at_till()
        self._first_orders = [self.buy(venue, deployment.edge) for venue in self.venues]
        self._wait_for_emails()
        deployment.wait_until_healthy()

    def group_of(self, venue: Venue) -> Any:
        status = self.deployment.status()
        [group_id] = [each["group"] for each in status["venues"] if each["name"] == venue.name]
        return next(group for group in status["groups"] if group["id"] == group_id)

    def is_at(self, venue: Venue, node: Machine) -> bool:
        return bool(self.group_of(venue)["preferred"] == self.deployment.node_id(node))

    def move(self, venue: Venue, node: Machine) -> None:
        self.deployment.run("cluster move", venue.name, "--to", node.name)
        require(self.is_at(venue, node), f"{venue.name} has not moved to {node.name}")

    def staff(self, server: Machine) -> Visitor:
        return Visitor(self.deployment, server, {"authorization": f"Bearer {self.deployment.organizer_token}"})

    def buy(self, venue: Venue, server: Machine) -> Order:
        guest, email = Visitor(self.deployment, server), f"{uuid.uuid4()}@example.org"
        hold = guest.post(f"{venue.performance.api_path}/holds", {"best_available": {"quantity": 1}})
        buyer = {"email": email, "name": "Guest", "payment": {"method": "card_ok"}}
        booking = guest.post("/v1/bookings", {"hold_id": hold["id"], "hold_token": hold["token"]} | buyer)
        token = guest.headers["x-order-token"] = booking["token"]
        deadline = time.monotonic() + WAIT_TIMEOUT_S
        while booking["status"] == "awaiting_payment" and time.monotonic() < deadline:
            time.sleep(0.1)
            booking = guest.get(f"/v1/bookings/{booking['id']}")
        require(booking["status"] == "booked", f"a guest with a hold got no ticket: {booking}")
        return self._record(Order(venue, booking["id"], email, token, booking["tickets"][0]))

    def buy_in_browser(self, venue: Venue, server: Machine) -> Order:
        browser, email = Browser(Visitor(self.deployment, server)), f"{uuid.uuid4()}@example.org"
        page = browser.open(f"/performances/{venue.performance.id}")
        page = browser.submit(page, f"{page.path}/hold", quantity="1")
        page = browser.submit(page, page.path, email=email, name="Guest", method="card_ok")
        deadline = time.monotonic() + WAIT_TIMEOUT_S
        while 'data-testid="payment-pending"' in page.html and time.monotonic() < deadline:
            time.sleep(0.1)
            page = browser.open(page.path)
        require('data-status="booked"' in page.html, f"a checkout led to {page.path}: {summarize(page.html)}")
        return self._record(Order(venue, page.path.removeprefix("/bookings/"), email))

    def sell_at_till(self) -> Order:
        sale = {"performance_id": self.office_venue.performance.id, "selection": {"best_available": {"quantity": 1}}}
        receipt = self.staff(self.deployment.box_office).post(f"{self._till}/trades", {"sale": sale, "tender": "cash"})
        booking = receipt["booking"]
        # The receipt has the ticket's code, and the booking has its section, row and number.
        [ticket] = self.staff(self.deployment.box_office).get(f"/v1/bookings/{booking['id']}")["tickets"]
        ticket["code"] = booking["tickets"][0]["code"]
        return self._record(Order(self.office_venue, booking["id"], ticket=ticket))

    def scan(self, order: Order, server: Machine | None = None) -> None:
        door = self.staff(server or self.deployment.edge)
        ticket = {"code": order.ticket["code"], "performance_ids": [order.venue.performance.id]}
        scans = [door.post("/v1/checkins", ticket | {"gate": gate}) for gate in ("East", "West")]
        admissions = [scan["result"] == "admitted" for scan in scans]
        expected = [not order.is_scanned, False]
        require(admissions == expected, f"the ticket of {order.id} must admit exactly once: {scans}")
        order.is_scanned = True

    def require_paused(self, venues: list[Venue]) -> None:
        """Checks that these venues reject online buyers, and that all others sell."""
        for venue in self.venues:
            if venue in venues:
                client = Client(self.deployment.nodes[0].port)
                response = client.post(f"{venue.performance.api_path}/holds", {"best_available": {"quantity": 1}})
                require('"sales-paused"' in response.text(), f"{venue.name} is not paused: {response.text()}")
            else:
                self.buy(venue, self.deployment.edge)

    def require_single_use(self) -> None:
        """Tries to buy every sold seat again, and scans every ticket twice."""
        report(f"trying to buy and scan {len(self.orders)} tickets again")
        client = Client(self.deployment.nodes[0].port)
        for order in self.orders:
            path = order.venue.performance.api_path
            seats = client.get(f"{path}/seats").json()["seats"]
            [seat] = [each["id"] for each in seats if seat_of(each) == seat_of(order.ticket)]
            response = client.post(f"{path}/holds", {"seats": [seat]})
            require('"seats-taken"' in response.text(), f"the seat of {order.id} is not taken: {response.text()}")
            self.scan(order)

    def check(self) -> None:
        """Ends a drill: purchases, e-mails, refunds, scans, an audit, a backup and a clean status."""
        deployment = self.deployment
        deployment.wait_until_redundant()
        deployment.wait_until_healthy()
        deployment.sign_in()
        confined = [node["name"] for node in deployment.status()["nodes"] if node["confined"]]
        require(confined == [deployment.box_office.name], f"the confined nodes are {confined}")
        require(self.is_at(self.office_venue, deployment.box_office), "the box office has lost its venue")
        report("buying, scanning and refunding through the edge node")
        self.sell_at_till()
        for order in self._first_orders:
            self.scan(order)
            self.scan(self.buy(order.venue, deployment.edge))
            self.buy_in_browser(order.venue, deployment.edge)
        unwanted = [self.buy(venue, deployment.edge) for venue in self.venues]
        self._wait_for_emails()
        for order in unwanted:
            self._refund(order)
        self._audit()
        deployment.run("payments reconcile --plan")
        deployment.run("backup verify", *deployment.back_up("final-backup"))
        deployment.run("cluster status")

    def _create_venue(self, owner: Machine) -> Venue:
        name, port = f"Theater of {owner.name}", self.deployment.nodes[0].port
        performance = create_performance(port, SEATS, venue_name=name)
        clients = [Client(node.port) for node in self.deployment.nodes]
        wait_for("the catalog to spread", lambda: all(each.get(performance.api_path).status == 200 for each in clients))
        venue = Venue(name, clients[0].get(performance.api_path).json()["venue"]["id"], performance)
        if not self.is_at(venue, owner):
            self.move(venue, owner)
        return venue

    def _record(self, order: Order) -> Order:
        self.orders.append(order)
        return order

    def _wait_for_emails(self) -> None:
        pending = {order.email: order.id for order in self.orders if order.email}

        def orders_without_email() -> list[str]:
            for email in list(pending):
                if any("tickets" in subject for subject in self.deployment.inbox.subjects(email)):
                    del pending[email]
            return list(pending.values())

        self.deployment.wait("every buyer's confirmation e-mail", orders_without_email)

    def _refund(self, order: Order) -> None:
        gateway = self.deployment.gateway
        refunds = gateway.totals()["refunds"]
        guest = Visitor(self.deployment, self.deployment.edge, {"x-order-token": order.token})
        guest.post(f"/v1/bookings/{order.id}/cancellation", {})
        wait_for(f"the refund of {order.id}", lambda: gateway.totals()["refunds"] > refunds)
        order.is_refunded = True

    def _audit(self) -> None:
        """Reads every order back, and compares the orders with the seat maps and with the gateway's totals."""
        report(f"auditing {len(self.orders)} orders")
        seats: dict[Venue, set[tuple[str, str, str]]] = {venue: set() for venue in self.venues}
        expected = {name: self.other_payments[name] for name in self.deployment.gateway.totals()}
        for order, node in zip(self.orders, itertools.cycle(self.deployment.nodes)):
            booking = self.staff(node).get(f"/v1/bookings/{order.id}")
            [seat] = map(seat_of, booking["tickets"])
            status = "cancelled" if order.is_refunded else "booked"
            require(booking["status"] == status, f"an order is no longer {status}: {booking}")
            require(not order.ticket or seat_of(order.ticket) == seat, f"an order has another seat: {booking}")
            if order.email:
                expected["succeeded"] += 1
                expected["captured_minor"] += booking["total"]["amount"]
            if order.is_refunded:
                expected["refunds"] += 1
                expected["refunded_minor"] += booking["total"]["amount"]
            else:
                require(seat not in seats[order.venue], f"the seat {seat} of {order.venue.name} was sold twice")
                seats[order.venue].add(seat)
        totals = self.deployment.gateway.totals()
        require(totals == expected, f"the orders add up to {expected}, but the gateway has {totals}")
        for venue, sold in seats.items():
            leader = self.deployment.members()[self.group_of(venue)["home"]]
            venue.performance.require_seats(Client(leader.port), held=0, booked=len(sold))
