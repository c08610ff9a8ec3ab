"""Imports sold tickets while customers buy tickets at another venue."""

import io
import random
import re
import string
import time
import zipfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

from api import ORGANIZER_EMAIL, ROWS_PER_SECTION, SEATS_PER_ROW, Client, create_performance, sign_in
from chain_node import buy
from figures import BenchmarkError, Figures, Row, Run, require
from node import Node
from processes import workspace

TICKETS = 100_000
TICKETS_PER_ORDER = 2
FIRST_ORDER_AT = datetime(2025, 1, 1, tzinfo=UTC)
SEATS_ON_SALE = 20_000
PURCHASE_PAUSE_S = 0.05
# Long enough for the node's idle threads to exit and its allocator to release the memory that the setup used.
SETTLE_S = 12
# A real export has many columns that the import ignores. With them, the CSV file would exceed the upload limit.
UNUSED_COLUMNS = 20


@dataclass(frozen=True)
class Measurement:
    seconds: float
    extra_megabytes: float
    failed_purchases: int
    slowest_purchase_ms: float


def measure_import(run: Run) -> Figures:
    if run.is_baseline:
        return {}
    return measure_format(run, "CSV", str.encode) | measure_format(run, ".xlsx", to_workbook)


def measure_format(run: Run, name: str, encode: Callable[[str], bytes]) -> Figures:
    small, large = (import_beside_purchases(run, run.scaled(count), encode) for count in (TICKETS // 10, TICKETS))
    imports, purchases = f"Import of 100,000 tickets from {name}", f"Purchases during {name} imports"
    return {
        Row(f"{imports}: seconds", 1): large.seconds,
        Row(f"{imports}: time relative to 10,000", 1, at_most=13): large.seconds / small.seconds,
        Row(f"{imports}: peak extra memory, MB", below=200): large.extra_megabytes,
        Row(f"{purchases}: failed", at_most=0): small.failed_purchases + large.failed_purchases,
        Row(f"{purchases}: slowest, ms"): max(small.slowest_purchase_ms, large.slowest_purchase_ms),
    }


def import_beside_purchases(run: Run, tickets: int, encode: Callable[[str], bytes]) -> Measurement:
    # Encoding a workbook takes seconds, which must not change the node's memory before the import.
    file = encode(order_file(tickets))
    with workspace() as space, ThreadPoolExecutor(1) as pool:
        node = Node(space, run)
        target = create_performance(node.port, tickets)
        on_sale = create_performance(node.port, run.scaled(SEATS_ON_SALE, 2_000), venue_name="Benchmark Club")
        token = sign_in(node.port, ORGANIZER_EMAIL)
        time.sleep(run.scaled(SETTLE_S))
        organizer, buyer = Client(node.port, token), Client(node.port)

        def upload() -> float:
            start = time.monotonic()
            while not organizer.send("POST", f"/v1/order-imports?performance={target.id}", file).json()["complete"]:
                pass
            return time.monotonic() - start

        # After a sale, the node paces the import from its first batch on.
        buy(buyer, on_sale, 0)
        # Writing 5 resets the peak to the current size.
        Path(f"/proc/{node.process.pid}/clear_refs").write_text("5")
        before = peak_megabytes(node)
        importing, failures = pool.submit(upload), 0
        latencies: list[float] = []
        while not latencies or not importing.done():
            start = time.monotonic()
            try:
                buy(buyer, on_sale, len(latencies) + 1)
            except (BenchmarkError, OSError):
                failures += 1
            latencies.append((time.monotonic() - start) * 1e3)
            wait([importing], timeout=PURCHASE_PAUSE_S)
        measurement = Measurement(importing.result(), peak_megabytes(node) - before, failures, max(latencies))
        target.require_seats(buyer, held=0, booked=tickets)
        require(failures < len(latencies), "every purchase failed")
        return measurement


def order_file(tickets: int) -> str:
    """Names and barcodes are random, as in a real export, so each batch changes pages all over their indexes."""
    rng = random.Random(1)

    def word(length: int) -> str:
        return "".join(rng.choices(string.ascii_lowercase, k=length))

    lines = ["order,order date,email,name,consent,section,row,seat,price,status,barcode"]
    for start in range(0, tickets, TICKETS_PER_ORDER):
        placed_at = FIRST_ORDER_AT + timedelta(minutes=start)
        first, last, consent = word(6), word(8), rng.choice(["yes", "no"])
        order = f"A{start},{placed_at:%Y-%m-%d %H:%M},{first}.{last}@example.org,{first} {last},{consent}"
        for number in range(start, min(start + TICKETS_PER_ORDER, tickets)):
            row, seat = divmod(number, SEATS_PER_ROW)
            section, row = divmod(row, ROWS_PER_SECTION)
            lines.append(f"{order},Section {section + 1},{row + 1},{seat + 1},60.00,paid,{word(32)}")
    return "\n".join(lines)


def to_workbook(csv: str) -> bytes:
    rows = []
    for line in csv.splitlines():
        values = line.split(",") + ["unused"] * UNUSED_COLUMNS
        cells = "".join(f'<c t="str"><v>{value}</v></c>' for value in values)
        rows.append(f"<row>{cells}</row>")
    link = '<Relationship Id="s" Type="worksheet" Target="sheet.xml"/>'
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("xl/workbook.xml", '<workbook><sheets><sheet name="Tickets" id="s"/></sheets></workbook>')
        archive.writestr("xl/_rels/workbook.xml.rels", f"<Relationships>{link}</Relationships>")
        archive.writestr("xl/sheet.xml", f"<worksheet><sheetData>{''.join(rows)}</sheetData></worksheet>")
    return file.getvalue()


def peak_megabytes(node: Node) -> float:
    [kibibytes] = re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{node.process.pid}/status").read_text())
    return int(kibibytes) * 1024 / 1e6
