#!/usr/bin/env python3
"""Has hledger read the journal export of a random history, with the manual's rules, and compares its balances with
the settlement report, the list of donations and the ticket revenue report.

    tests/prepare hledger
    PYTHONPATH=simulations/speed tests/counterparts/hledger.py target/debug/marquee [SEED]
"""

import csv
import io
import json
import random
import re
import subprocess
import sys
import urllib.parse
import urllib.request
from collections import Counter
from decimal import Decimal
from pathlib import Path
from typing import Any

from api import DEMO_PASSWORD, ORGANIZER_EMAIL, Client, seat_map, sign_in
from figures import require, wait_for
from processes import read_line, workspace

MANUAL = Path(__file__).absolute().parents[2] / "docs/accounting-exports.md"
PERIOD = "from=2020-01-01&to=2099-12-31"
STEPS = 150
# The history must move money on all of these.
ACCOUNTS = {"gateway", "tickets", "booking_fees", "donations", "goodwill", "cancellation_fees", "tax"}


class Theater:
    """Two events with two performances each, and the bookings that have valid tickets."""

    def __init__(self, port: int, seed: int) -> None:
        self.random = random.Random(seed)
        self.guest = Client(port)
        self.seller = Client(port, sign_in(port, ORGANIZER_EMAIL))
        self.bookings: list[Any] = []
        location = {"city": "Denver", "country": "US", "zip": "80204", "time_zone": "America/Denver"}
        venue = self.create("/v1/venues", name="Lantern", kind="theater", **location)
        hall = self.create(f"/v1/venues/{venue}/halls", name="Main", seat_map=seat_map(10))
        events = [self.create("/v1/events", kind="theatre", title=title) for title in ("Hamlet", "Medea")]
        self.performances = [
            self.create(
                "/v1/performances",
                event_id=events[day % 2],
                hall_id=hall,
                starts_at=f"2099-06-{day + 1:02}T20:00",
                currency="USD",
                ticket_limit=0,
                prices=[{"category": "all", "amount": 1999 + 750 * day}],
                tax={"rate_percent": ("7", "19")[day % 2]},
                fees=[{"name": "Handling", "per": ("order", "ticket")[day // 2], "amount": 150}],
                donation={"name": 'Roof, "phase 2"'},
            )
            for day in range(4)
        ]

    def create(self, path: str, **fields: object) -> str:
        return str(self.seller.post(path, fields).json()["id"])

    def pay(self, hold: Any) -> None:
        buyer = {"email": f"buyer{self.random.randrange(10**6)}@example.com", "payment": {"method": "card_ok"}}
        booking = self.guest.post("/v1/bookings", {"hold_id": hold["id"], "hold_token": hold["token"], **buyer}).json()
        path = f"/v1/bookings/{booking['id']}"
        wait_for("a payment", lambda: self.seller.get(path).json()["status"] == "booked")
        self.bookings.append(self.seller.get(path).json())

    def step(self) -> None:
        performance = self.random.choice(self.performances)
        action = self.random.choice(("buy", "buy", "buy", "exchange", "cancel", "refund")) if self.bookings else "buy"
        if action == "buy":
            seats = {"quantity": self.random.randint(1, 3)}
            hold = {"best_available": seats, "donation": self.random.choice((0, 500, 12_345))}
            self.pay(self.guest.post(f"/v1/performances/{performance}/holds", hold).json())
            return
        booking = self.bookings.pop(self.random.randrange(len(self.bookings)))
        path = f"/v1/bookings/{booking['id']}"
        if action == "exchange":
            seats = {"quantity": len(booking["tickets"])}
            exchange = {"performance_id": performance, "selection": {"best_available": seats}}
            self.pay(self.seller.post(f"{path}/exchanges", exchange).json())
        elif action == "cancel":
            amount = self.random.choice(({}, {"refund_amount": 1000}))
            self.seller.post(f"{path}/cancellation", {"reason": "Illness", **amount}).json()
        else:
            self.seller.post(f"{path}/refunds", {"reason": "Poor view", "amount": 333}).json()
            self.bookings.append(booking)

    def report(self, name: str) -> Any:
        return self.seller.get(f"/v1/accounting/{name}?{PERIOD}").json()

    def balances(self) -> dict[str, int]:
        accounts = self.report("settlement")["accounts"]
        return {account["account"]: account["balance"] for account in accounts if account["balance"]}


def download(base: str, *names: str) -> list[bytes]:
    """Signs in to the back office, and returns these files of its accounting page."""
    browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())
    page = browser.open(f"{base}/sign-in").read().decode()
    form = dict(re.findall(r'<input type="hidden" name="([^"]+)" value="([^"]*)"', page))
    body = urllib.parse.urlencode(form | {"email": ORGANIZER_EMAIL, "password": DEMO_PASSWORD}).encode()
    browser.open(urllib.request.Request(f"{base}/sign-in", body, {"origin": base}))
    return [browser.open(f"{base}/organizer/accounting/{name}?{PERIOD}&format=detailed").read() for name in names]


def cents(amount: str) -> int:
    return int(Decimal(amount.replace("USD", "").strip()) * 100)


def hledger_balances(journal: Path, *query: str) -> dict[str, int]:
    """Returns the accounts whose balance is not zero."""
    command = ["hledger", "-f", str(journal), "balance", "--flat", "--no-total", "-O", "csv", *query]
    output = subprocess.run(command, stdout=subprocess.PIPE, check=True, text=True).stdout
    return {row["account"]: cents(row["balance"]) for row in csv.DictReader(io.StringIO(output))}


def column_sums(file: bytes, key: str, column: str) -> Counter[str]:
    sums: Counter[str] = Counter()
    for row in csv.DictReader(io.StringIO(file.decode("utf-8-sig"))):
        sums[row[key]] += cents(row[column])
    return sums


def main() -> None:
    marquee = Path(sys.argv[1]).absolute()
    seed = int(sys.argv[2]) if sys.argv[2:] else 1
    rules = re.search(r"```hledger\n(.*?)```", MANUAL.read_text(), re.DOTALL)
    if not rules:
        sys.exit(f"{MANUAL} has no rules for hledger")
    with workspace() as space:
        flags = ["--single", "--empty", "--json", "--listen", "127.0.0.1:0", "--data", space.directory / "data"]
        base = json.loads(read_line(space.start(marquee, "demo", *flags)))["nodes"][0]["http"]
        theater = Theater(int(base.rsplit(":", 1)[1]), seed)
        for _ in range(STEPS):
            theater.step()
        wait_for("the refunds", lambda: "refunds_owed" not in theater.balances())
        export, donations, revenue = download(base, "journal.csv", "donations.csv", "ticket-revenue.csv")
        journal = space.directory / "journal.csv"
        journal.write_bytes(export)
        journal.with_suffix(".csv.rules").write_text(rules[1])

        # An entry that does not balance would appear as a further account.
        found, expected = hledger_balances(journal), theater.balances()
        require(found == expected, f"hledger has {found}, but the settlement report has {expected}")
        require(found.keys() >= ACCOUNTS, f"the history lacks {ACCOUNTS - found.keys()}")
        listed = column_sums(donations, "cause", "booked_amount")
        require(listed == {'Roof, "phase 2"': -found["donations"]}, f"the donations are {listed}, in {found}")
        sales = column_sums(revenue, "event_id", "ticket_sales")
        for event, amount in sales.items():
            booked = hledger_balances(journal, "^tickets$", f"desc:{event}")
            require(booked == {"tickets": -amount}, f"{event} has sold {amount}, but hledger has {booked}")
        # All refunds without a cancellation were for tickets.
        net = column_sums(revenue, "event_id", "net_revenue").total()
        require(net == -found["tickets"] - found["goodwill"], f"the net revenue is {net}, in {found}")
        print(f"hledger agrees on {len(found)} accounts and {len(sales)} events")


if __name__ == "__main__":
    main()
