"""The sales that a recovery must not lose: a basket, a renewal, and a gift card that is sold, spent and replaced."""

import re
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from api import Client, seat_map
from figures import require
from machines import Machine, report
from shop import Shop, Venue
from visitors import Visitor

PRICE = 4500
CARD_VALUE = 7000
SUBSCRIBERS = "Name,E-mail,Section,Row,Seat\nSubscriber,subscriber@example.org,Section 1,2,1\n"


@dataclass
class Purchase:
    bookings: list[Any]
    # Makes a till sale again. An online purchase has none.
    repeat: Callable[[], list[Any]] | None = None
    email: str = ""


@dataclass
class Card:
    first_code: str
    final_balance: int
    # The code with which staff have replaced the first one.
    code: str = ""


class Season:
    """Two performances at a venue, with a series, one subscriber, a gift card product and one issued card."""

    def __init__(self, shop: Shop, venue: Venue) -> None:
        self._shop, self._deployment, self.venue = shop, shop.deployment, venue
        self._purchases: list[Purchase] = []
        # The bookings that were entered again, and whose first tickets are therefore void.
        self.replaced_bookings: list[Any] = []
        self._server = self._deployment.nodes[0]
        hall = self._post(f"/v1/venues/{venue.id}/halls", {"name": "Studio", "seat_map": seat_map(2)})["id"]
        sale = {"event_id": venue.performance.event_id, "hall_id": hall, "currency": "USD"}
        prices = {"prices": [{"category": "all", "amount": PRICE}]}
        starts = ["2099-07-01T20:00", "2099-08-01T20:00"]
        self._dates = [self._post("/v1/performances", sale | prices | {"starts_at": start})["id"] for start in starts]
        self._deployment.wait(
            "the performances to spread",
            lambda: [date for date in self._dates if self._client().get(f"/v1/performances/{date}").status != 200],
        )
        self._seats = [seat["id"] for seat in self._staff().get(f"/v1/performances/{self._dates[0]}/seats")["seats"]]
        series = {
            "name": "Season",
            "performance_ids": self._dates,
            "prices": [{"category": "all", "concession": "adult", "amount": 8000}],
            "renewal": {"until": "2099-01-01T00:00:00Z"},
        }
        self._series = self._post("/v1/packages", series)["id"]
        headers = {"content-type": "text/csv", "idempotency-key": str(uuid.uuid4())}
        self._staff().send("POST", f"/v1/packages/{self._series}/subscriber-imports", SUBSCRIBERS, headers)
        product = {"name": "Gift card", "currency": "USD", "gift_card": {"min_amount": 1000, "max_amount": 50000}}
        self._product = self._post(f"/v1/venues/{venue.id}/card-products", product)["id"]
        goodwill = {"venue_id": venue.id, "currency": "USD", "amount": CARD_VALUE, "reason": "Goodwill"}
        self._cards = [Card(self._post("/v1/gift-cards", goodwill)["code"], CARD_VALUE)]
        self._till = f"/v1/tills/{self._staff().get(f'/v1/offices/{venue.id}')['tills'][0]['id']}"
        if venue != shop.office_venue:
            self._post(f"{self._till}/opening", {"currency": "USD", "float": 0})

    def sell_at_till(self, server: Machine) -> None:
        report(f"selling a basket, a renewal and a gift card at {self.venue.name}")
        self._server = server
        renewal, code = self._renewal(), str(uuid.uuid4().int)[:16]
        package = {
            "package_id": self._series,
            "renewal_id": renewal["id"],
            "dates": [self._selection(self._dates[0], *renewal["seats"])],
        }
        self._record_sale({"tickets": [self._selection(date, self._seats[0]) for date in self._dates]})
        self._record_sale({"packages": [package], "name": renewal["name"], "email": renewal["email"]})
        self._record_sale({"cards": [{"product_id": self._product, "amount": CARD_VALUE, "code": code}]})
        self._record_sale({"tickets": [self._selection(self._dates[0], self._seats[1])], "gift_cards": [code]})
        self._cards.append(Card(code, CARD_VALUE - PRICE))
        self._replace_codes(self._cards)

    def buy_basket_online(self) -> None:
        self._buy_online(self._dates, self._seats[2])

    def resell_second_date(self) -> None:
        """Sells one seat of the till's basket again, which only a group that lacks the basket can do."""
        self._buy_online(self._dates[1:], self._seats[0])

    def enter_missing_sales(self) -> None:
        """Does what staff do when a step tells them to enter lost sales and to repeat changes to gift cards."""
        self._server = self._deployment.nodes[0]
        for purchase in self._purchases:
            if purchase.repeat and not self._booking(purchase.bookings[0]):
                self.replaced_bookings += purchase.bookings
                purchase.bookings = purchase.repeat()
        if self.replaced_bookings:
            self._replace_codes(self._cards)

    def repeat_listed_changes(self, listing: str) -> None:
        """Replaces the codes again, but only those that the listing names."""
        self._server = self._deployment.nodes[0]
        self._replace_codes([card for card in self._cards if card.first_code[-4:] in listing])

    def check(self, debts: str) -> list[str]:
        """Checks every ticket, the renewal and the cards. Returns `admitted`, `owed` or `refunded` for each ticket."""
        report(f"checking the season of {self.venue.name}")
        self._server = self._deployment.nodes[0]
        results, admitted_seats = [], set()
        for purchase in self._purchases:
            for booking in purchase.bookings:
                for ticket in [each for each in booking["tickets"] if each.get("code")]:
                    admissions = self._admissions(booking, ticket)
                    require(admissions <= 1, f"a ticket of {booking['id']} admits twice")
                    results.append("admitted" if admissions else self._compensation(purchase, booking, debts))
                    if admissions:
                        [seat] = self._booking(booking)["tickets"]
                        key = (booking["performance_id"], seat["row"], seat["number"])
                        require(key not in admitted_seats, f"the seat {key} admits twice")
                        admitted_seats.add(key)
            if purchase.email and not self._booking(purchase.bookings[0]):
                self._shop.other_payments.update(refunds=1, refunded_minor=PRICE * len(purchase.bookings))
        for booking in self.replaced_bookings:
            tickets = [each for each in booking["tickets"] if each.get("code")]
            require(not any(self._admissions(booking, each) for each in tickets), f"the lost {booking['id']} admits")
        require(self._renewal()["status"] == "renewed", f"the paid renewal is not complete: {self._renewal()}")
        for card in self._cards:
            found = self._find_card(card.code)
            require(found and (found["status"], found["balance"]) == ("active", card.final_balance), f"{card}: {found}")
            require(not self._find_card(card.first_code), f"the replaced code of {card} still works")
        return results

    def _compensation(self, purchase: Purchase, booking: Any, debts: str) -> str:
        """Requires a listed debt or a refund for a ticket that does not admit. The shop's audit checks the refunds."""
        # A purchase's debts are listed with its first order.
        if re.search(rf"^{purchase.bookings[0]['id']} .* \${PRICE / 100:.2f} ", debts, re.MULTILINE):
            return "owed"
        require(purchase.email and not self._booking(booking), f"{booking['id']} neither admits nor is owed: {debts}")
        inbox = self._deployment.inbox
        self._deployment.wait(
            "the e-mail about the refund",
            lambda: not any("refund" in subject.lower() for subject in inbox.subjects(purchase.email)),
        )
        return "refunded"

    def _record_sale(self, sale: dict[str, object]) -> None:
        def sell() -> list[Any]:
            receipt = self._post(f"{self._till}/trades", {"basket": {"sale": sale}, "tender": "cash"})
            ids = [part["booking_id"] for part in receipt["basket"]["parts"]]
            if "cards" in sale:
                return [{"id": each, "tickets": []} for each in ids]
            return [self._post(f"{self._till}/handouts", {"booking_id": each})["booking"] for each in ids]

        self._purchases.append(Purchase(sell(), sell))

    def _buy_online(self, dates: list[str], seat: str) -> None:
        guest, email = Visitor(self._deployment, self._deployment.edge), f"{uuid.uuid4()}@example.org"
        holds = [guest.post(f"/v1/performances/{date}/holds", {"seats": [seat]}) for date in dates]
        form = {
            "holds": [{"hold_id": hold["id"], "hold_token": hold["token"]} for hold in holds],
            "email": email,
            "name": "Guest",
            "payment": {"method": "card_ok"},
        }
        bookings = []
        for booking in guest.post("/v1/purchases", form)["bookings"]:
            guest.headers["x-order-token"] = booking["token"]
            path = f"/v1/bookings/{booking['id']}"
            self._deployment.wait("the payment", lambda: guest.get(path)["status"] != "booked")  # noqa: B023
            bookings.append(guest.get(path))
        self._shop.other_payments.update(succeeded=1, captured_minor=PRICE * len(dates))
        self._purchases.append(Purchase(bookings, email=email))

    def _replace_codes(self, cards: list[Card]) -> None:
        """Replaces each first code that still works."""
        for card in cards:
            if found := self._find_card(card.first_code):
                change = {"action": "replace", "reason": "Reported lost"}
                card.code = self._post(f"/v1/gift-cards/{found['id']}/changes", change)["code"]

    def _admissions(self, booking: Any, ticket: Any) -> int:
        scan = {"code": ticket["code"], "performance_ids": [booking["performance_id"]]}
        return sum(self._post("/v1/checkins", scan | {"gate": gate})["result"] == "admitted" for gate in ("A", "B"))

    def _booking(self, booking: Any) -> Any:
        """Returns the present state of a booking, or `None` if it is lost."""
        response = self._client().get(f"/v1/bookings/{booking['id']}")
        return None if response.status == 404 else response.json()

    def _find_card(self, code: str) -> Any:
        return next(iter(self._post(f"/v1/venues/{self.venue.id}/gift-card-searches", {"code": code})["items"]), None)

    def _renewal(self) -> Any:
        return self._staff().get(f"/v1/packages/{self._series}/renewals")["items"][0]

    def _selection(self, date: str, *seats: str) -> dict[str, object]:
        return {"performance_id": date, "selection": {"seats": seats}}

    def _post(self, path: str, body: object) -> Any:
        return self._staff().post(path, body)

    def _staff(self) -> Visitor:
        return self._shop.staff(self._server)

    def _client(self) -> Client:
        return Client(self._server.port, self._deployment.organizer_token)
