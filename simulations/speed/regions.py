"""A browser's purchase in each region of `marquee demo --wan`."""

import json
import statistics

from api import Client, Performance, create_performance
from browser import Browser
from figures import Figures, Row, Run, wait_for
from processes import read_line, workspace

LEADER_REGION = "us-east"
FARTHEST_REGION = "ap-south"


def measure_browser_purchase(run: Run) -> Figures:
    purchases = run.scaled(3)
    with workspace() as space:
        flags = ["--wan", "--empty", "--json", "--listen", "127.0.0.1:0", "--data", space.directory / "data"]
        nodes = json.loads(read_line(space.start(run.marquee, "demo", *flags)))["nodes"]
        ports = {node["region"]: int(node["http"].rpartition(":")[2]) for node in nodes}
        performance = create_performance(ports[LEADER_REGION], 2_000)
        page = f"/performances/{performance.id}"
        wait_for("the catalog to spread", lambda: all(Client(port).get(page).status == 200 for port in ports.values()))
        totals_ms = {
            region: statistics.median(buy(port, performance, f"{region}-{number}") for number in range(purchases))
            for region, port in ports.items()
        }
        performance.require_seats(Client(ports[LEADER_REGION]), held=0, booked=purchases * len(ports))
    figures: Figures = {}
    for region, total_ms in totals_ms.items():
        name = f"Browser purchase in {region}, six requests, ms"
        figures[Row(name, at_most=900) if region == FARTHEST_REGION else Row(name)] = total_ms
    return figures


def buy(port: int, performance: Performance, buyer: str) -> float:
    """Buys a ticket as a new guest, and returns the total time of the six requests in milliseconds."""
    browser = Browser(port)
    page = f"/performances/{performance.id}"
    seat_map = browser.request(page)
    # Every release has this route. It asks the leader, so it is slower than the status and geometry documents.
    browser.request(f"{performance.api_path}/seats")
    browser.buy(seat_map, page, quantity=1, name="Guest", email=f"{buyer}@example.org")
    return browser.total_ms
