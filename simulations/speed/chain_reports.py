"""Checks a chain's reports and exports against the generator's totals, and measures their latency and memory."""

import random
import re
import tempfile
import time
import unicodedata
import zipfile
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from datetime import date, timedelta
from typing import Any
from urllib.parse import quote

from api import Response
from chain_node import ChainNode, Chains, Figure, User, p99, period, today
from figures import BenchmarkError, Row, require

REQUESTS = 200
# A report that is far too slow gets fewer requests.
SECONDS_PER_REPORT_MAX = 20
YEAR_DAYS = 365


def sum_days(seller: Any, last: date, days: int, field: str) -> int:
    return sum(seller["days"].get(str(last - timedelta(age)), {}).get(field, 0) for age in range(days))


def net_sales(seller: Any, last: date, days: int) -> int:
    return sum_days(seller, last, days, "sold") - sum_days(seller, last, days, "refunded")


def dollars(cents: int) -> str:
    return f"${cents // 100:,}.{cents % 100:02}"


def fetch_with(user: User, path: str, *texts: str) -> Response:
    response = user.get(path)
    require(response.status == 200, f"{path} returned {response.status}")
    for text in texts:
        require(text in response.text(), f"{path} lacks {text}")
    return response


def check_dashboard(user: User, seller: Any, _sample: Any, _turn: int) -> Response:
    response = fetch_with(user, "/organizer")
    shown = dict(re.findall(r'data-testid="sales-(today|week)"[^>]*>([^<]*)', response.text()))
    expected = {"today": dollars(net_sales(seller, today(), 1)), "week": dollars(net_sales(seller, today(), 7))}
    require(shown == expected, f"the dashboard shows {shown} instead of {expected}")
    return response


def check_search(user: User, _seller: Any, sample: Any, turn: int) -> Response:
    letters = unicodedata.normalize("NFD", sample["name"].lower().replace("-", " "))
    plain_name = "".join(letter for letter in letters if not unicodedata.combining(letter))
    texts = [sample["name"], plain_name, sample["email"], sample["booking_number"], sample["invoice_number"]]
    return fetch_with(user, f"/organizer/orders?q={quote(texts[turn % len(texts)])}", sample["id"])


def check_customer_list(user: User, seller: Any, sample: Any, turn: int) -> Response:
    query = f"q={quote(sample['email'])}" if turn % 2 else ""
    page = user.get(f"/v1/customers?prefix=true&{query}").json()
    emails = [customer["email"] for customer in page["items"]]
    require(not page["incomplete"] and (sample["email"] in emails if query else emails), f"?{query} lacks customers")
    for customer in page["items"]:
        shown = {
            "orders": customer["orders"],
            "tickets": customer["tickets"],
            "net_spend": sum(money["amount"] for money in customer["net_spend"]),
            "has_consent": customer["marketing_consent"],
        }
        expected = seller["customers"].get(customer["email"])
        require(shown == expected, f"{customer['email']} has {shown} instead of {expected}")
    return fetch_with(user, f"/organizer/customers?{query}", emails[0])


def check_customer(user: User, seller: Any, sample: Any, _turn: int) -> Response:
    spent = dollars(seller["customers"][sample["email"]]["net_spend"])
    return fetch_with(user, f"/organizer/orders/{sample['id']}/customer", sample["booking_number"], spent)


def check_analytics(user: User, seller: Any, sample: Any, _turn: int) -> Response:
    last = date.fromisoformat(sample["date"])
    currencies = user.get(f"/v1/analytics?{period(last, 7)}").json()["currencies"]
    fields = {"sold": "sold", "refunded": "refunded", "tickets": "tickets", "tickets_cancelled": "canceled"}
    shown = {field: sum(currency[field] for currency in currencies) for field in fields}
    expected = {field: sum_days(seller, last, 7, name) for field, name in fields.items()}
    require(shown == expected, f"the week until {last} has {shown} instead of {expected}")
    return fetch_with(user, f"/organizer/analytics?{period(last, 7)}", dollars(net_sales(seller, last, 7)))


Check = Callable[[User, Any, Any, int], Response]
REPORTS: dict[str, Check] = {
    "Dashboard": check_dashboard,
    "Order search": check_search,
    "Customer list": check_customer_list,
    "Customer page": check_customer,
    "A week's analytics": check_analytics,
}


def repeat_check(check: Check, user: User, seller: Any, requests: int) -> list[float]:
    """Returns the latencies. The requests ask about orders of every age, starting with the oldest and the newest."""
    samples = seller["samples"]
    samples = [samples[0], samples[-1], *random.Random(1).sample(samples, len(samples))]
    deadline, latencies = time.monotonic() + SECONDS_PER_REPORT_MAX, []
    for turn in range(requests):
        latencies.append(check(user, seller, samples[turn % len(samples)], turn).milliseconds)
        if time.monotonic() > deadline:
            break
    return latencies


def measure_reports(chains: Chains) -> Iterator[Figure]:
    small, large, failures = chains.small, chains.large, []
    for name, check in REPORTS.items():
        try:
            latencies = repeat_check(check, large.owner, large.truth["chain"], chains.run.scaled(REQUESTS, 10))
            yield Row(f"{name}, large, p99 of {len(latencies)} requests, ms", 1, at_most=100), p99(latencies)
            repeat_check(check, large.guest_seller, large.truth["guest"], 10)
            repeat_check(check, small.owner, small.truth["chain"], 10)
        except BenchmarkError as error:
            failures.append(f"{name}: {error}")
    yield Row("Reports with a wrong result", at_most=0), len(failures)
    require(not failures, "; ".join(failures))


def year_exports(node: ChainNode) -> dict[str, int]:
    """Returns the URL of each export, with the minimum number of its lines."""
    seller, year = node.truth["chain"], period(today(), YEAR_DAYS)
    orders = sum_days(seller, today(), YEAR_DAYS, "orders")
    return {
        # Free orders are not in the journal, but the others have several lines.
        f"/organizer/accounting/journal.csv?{year}": orders,
        f"/organizer/orders.csv?{year}": orders,
        f"/organizer/accounting/journal.xlsx?{year}": orders,
        f"/organizer/orders.xlsx?per=order&{year}": orders,
        "/organizer/customers.csv": len(seller["customers"]),
    }


def count_lines(user: User, path: str) -> int:
    if ".xlsx" not in path:
        return sum(chunk.count(b"\n") for chunk in user.download(path))
    rows = 0
    with tempfile.TemporaryFile() as file:
        file.writelines(user.download(path))
        with zipfile.ZipFile(file) as workbook:
            for name in workbook.namelist():
                with workbook.open(name) as part:
                    text = b""
                    while chunk := part.read(1 << 20):
                        # A tag can span two chunks.
                        text = text[-5:] + chunk
                        rows += text.count(b"</row>")
    return rows


def measure_exports(chains: Chains) -> Iterator[Figure]:
    node, failures = chains.large, []
    for path, lines_min in year_exports(node).items():
        # The allocator returns the previous export's memory meanwhile.
        node.settle()
        start, memory = time.monotonic(), [node.memory_mb()]
        with ThreadPoolExecutor(1) as pool:
            download = pool.submit(count_lines, node.owner, path)
            while not download.done():
                wait([download], timeout=0.01)
                memory.append(node.memory_mb())
        try:
            lines = download.result()
            require(lines >= lines_min, f"{path} has {lines} lines for {lines_min} records")
        except BenchmarkError as error:
            failures.append(str(error))
            continue
        name = path.partition("?")[0].rpartition("/")[2]
        yield Row(f"Export of `{name}`, extra memory, MB", 1, at_most=64), max(memory) - memory[0]
        yield Row(f"Export of `{name}`, s", 1), time.monotonic() - start
    require(not failures, "; ".join(failures))
