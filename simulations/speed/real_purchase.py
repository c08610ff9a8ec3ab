"""The purchase that customers make: pages over TLS, tax and a fee, encryption at rest, and the e-mail with its PDF."""

import math
import re
import statistics
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from functools import partial

import smtp_sink
from api import ORGANIZER_EMAIL, SEATS_PER_ROW, Client, Performance, seat_map, sign_in
from browser import Browser
from figures import Figures, Row, Run, require, wait_for
from node import Node
from processes import workspace

CONCURRENT_BUYERS = 32
TICKETS_PER_BUYER = 2
PERFORMANCES = 4
# The header of Chrome and Firefox.
ACCEPT_ENCODING = "gzip, deflate, br, zstd"
# The lengths of these lists have no common factor, so that their combinations rarely repeat.
LANGUAGES = ["en-US,en;q=0.9", "en-GB,en;q=0.9", "de-DE,de;q=0.9,en;q=0.8", "en-US,en;q=0.5", "es-MX,es;q=0.9"]
DOMAINS = ["example.org", "mail.example.com", "example.net"]
GIVEN_NAMES = (
    "Olivia James María Jürgen Wei Aisha Noah Zoë Priya Mateo Hannah Kwame Sofía Liam Yuki Fatima Quentin Ingrid Xavier"
    " Chloé Dmitri Grace Uma"
)
FAMILY_NAMES = (
    "Smith García Müller Nguyen O'Brien Patel Kowalski Johnson Hernández Kim Okafor Rossi Dubois Yılmaz Williams"
    " Schwarz-Weiß Chen Novák Anderson Haddad Ivanova Tanaka Fitzgerald Eriksson Lopez Baker Zhang Vázquez Quinn"
)
# "%PDF-1" in Base64, at the start of a MIME part.
PDF_START = b"\r\n\r\nJVBERi0x"


def measure_real_purchase(run: Run) -> Figures:
    # The first buyers load the fonts and translations, and are not measured.
    warmup, buyers = run.scaled(CONCURRENT_BUYERS), run.scaled(400)
    total = warmup + buyers
    emails: list[tuple[bytes, bytes]] = []
    smtp_port = smtp_sink.start(lambda recipient, message: emails.append((recipient, message)))
    with workspace() as space, ThreadPoolExecutor(CONCURRENT_BUYERS) as pool:
        node = Node(space, run, smtp_port=smtp_port, is_secure=True)
        performances = schedule_film(node, math.ceil(total * TICKETS_PER_BUYER / PERFORMANCES * 1.25))

        def confirmations() -> list[tuple[bytes, bytes]]:
            return [email for email in emails if PDF_START in email[1] and email[1].startswith(b"DKIM-Signature")]

        def sell(numbers: range) -> list[int]:
            page_bytes = list(pool.map(partial(buy, node, performances), numbers))
            wait_for("the e-mails", lambda: len(emails) >= numbers.stop and len(confirmations()) >= numbers.stop)
            wait_for("the last outbox tasks", lambda: node.metric("marquee_group_tasks") == 0)
            return page_bytes

        sell(range(warmup))
        cpu_before = node.cpu_seconds()
        page_bytes = sell(range(warmup, total))
        cpu_s = node.cpu_seconds() - cpu_before
        require(node.payments() == total, f"the gateway charged {node.payments()} payments for {total} purchases")
        for index, performance in enumerate(performances):
            booked = len(range(index, total, PERFORMANCES)) * TICKETS_PER_BUYER
            performance.require_seats(Client(node.port, tls=node.tls), held=0, booked=booked)
        messages = dict(confirmations())
        require(len(messages) == len(confirmations()) == total, "a buyer got more than one confirmation")
    return {
        Row("Node CPU per real purchase, ms", 1, at_most=1.05, is_relative=True): cpu_s / buyers * 1e3,
        Row("Bytes of pages per real purchase", at_most=1.15, is_relative=True): statistics.mean(page_bytes),
        Row("Bytes of e-mail per real purchase"): statistics.mean(map(len, messages.values())),
    }


def schedule_film(node: Node, seats: int) -> list[Performance]:
    organizer = Client(node.port, sign_in(node.port, ORGANIZER_EMAIL, node.tls), node.tls)

    def create(path: str, **fields: object) -> str:
        return str(organizer.post(path, fields).json()["id"])

    location = {"city": "Denver", "country": "US", "zip": "80204", "time_zone": "America/Denver"}
    venue = create("/v1/venues", name="Larimer Square Cinema", kind="cinema", address="1430 Larimer Street", **location)
    hall = create(f"/v1/venues/{venue}/halls", name="Screen 1", seat_map=seat_map(math.ceil(seats / SEATS_PER_ROW)))
    event = create("/v1/events", kind="movie", title="The Lighthouse Keeper's Daughter", duration_min=118)
    sale = {
        "event_id": event,
        "hall_id": hall,
        "currency": "USD",
        "prices": [{"category": "all", "amount": 1450}],
        "tax": {"rate_percent": "8.81", "included": False},
        "fees": [{"name": "booking fee", "per": "ticket", "amount": 150}],
    }
    days = [datetime.now(UTC) + timedelta(days=3 + index) for index in range(PERFORMANCES)]
    return [Performance(create("/v1/performances", starts_at=f"{day:%F}T20:00", **sale), event) for day in days]


def buy(node: Node, performances: list[Performance], number: int) -> int:
    """Buys as a new guest with nine requests on a new connection, and returns the bytes of the five pages."""

    def pick(choices: list[str]) -> str:
        return choices[number % len(choices)]

    performance = performances[number % len(performances)]
    browser = Browser(node.port, node.tls, {"accept-encoding": ACCEPT_ENCODING, "accept-language": pick(LANGUAGES)})
    browser.request("/")
    browser.request(f"/events/{performance.event_id}")
    path = f"/performances/{performance.id}"
    seat_page = browser.request(path)
    status = browser.request(f"{performance.api_path}/seats/status").json()
    browser.request(f"{performance.api_path}/seats/geometry?version={status['geometry_version']}")
    name = f"{pick(GIVEN_NAMES.split())} {pick(FAMILY_NAMES.split())}"
    email = f"{re.sub('[^a-z]+', '.', name.lower())}{number}@{pick(DOMAINS)}"
    browser.buy(seat_page, path, quantity=TICKETS_PER_BUYER, name=name, email=email)
    return browser.page_bytes
