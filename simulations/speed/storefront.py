"""The cost of a signed-in buyer's storefront at a theater that has sold season tickets for years."""

import re
import statistics
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

from api import BROWSER_HEADERS, ORGANIZER_EMAIL, Client, seat_map, sign_in
from figures import Figures, Row, Run, require, wait_for
from load import cost_us, encode_request
from node import Node
from pages import is_idle
from processes import Workspace, one_shared_core, workspace
from specification import create_user

PAST_SEASONS = 5
PLAYS = 7
# A season has a series for each night of a play, and three packages whose buyers choose their nights.
NIGHTS = 24
CHOICE_SIZES = [3, 4, 5]
ROUNDS = 5
REQUESTS = 20


class Theater:
    def __init__(self, space: Workspace, run: Run, past_seasons: int) -> None:
        self.node = Node(space, run)
        self._token = sign_in(self.node.port, ORGANIZER_EMAIL)
        location = {"city": "Denver", "country": "US", "zip": "80204", "time_zone": "America/Denver"}
        venue = self._create("/v1/venues", name="Playhouse", kind="theater", **location)
        self._hall = self._create(f"/v1/venues/{venue}/halls", name="Main stage", seat_map=seat_map(12))
        for years_ago in range(past_seasons, -1, -1):
            play = self._add_season(years_ago, run.scaled(NIGHTS))
        buyer = Client(self.node.port)
        headers = BROWSER_HEADERS | {"cookie": f"marquee_access={create_user(self.node.port, 0)}"}
        path = re.findall(r'rel="canonical" href="[^"]*?(/s/[^"/]+)', buyer.get(f"/events/{play}").text())[0]
        page = buyer.send("GET", path, headers=headers).text()
        require("/packages" in page and "/sign-out" in page, "the storefront lacks the packages or the session")
        self.request = encode_request("GET", path, headers)
        wait_for("the node to become idle", lambda: is_idle(self.node))

    def _create(self, path: str, **fields: object) -> str:
        return str(Client(self.node.port, self._token).post(path, fields).json()["id"])

    def _add_season(self, years_ago: int, nights: int) -> str:
        """Returns the id of the season's first play."""
        first = datetime.now(UTC).date() + timedelta(10 - 365 * years_ago)
        price = {"category": "all", "concession": "adult"}
        terms = {"hall_id": self._hall, "currency": "USD", "prices": [{**price, "amount": 4_500}]}
        terms["on_sale_from"] = f"{first - timedelta(60)}T00:00:00Z"
        plays = [self._create("/v1/events", kind="theatre", title=f"Play {n + 1} of {first.year}") for n in range(PLAYS)]

        def add_night(day: int) -> str:
            start = f"{first + timedelta(day)}T19:30"
            return self._create("/v1/performances", event_id=plays[day // nights], starts_at=start, **terms)

        with ThreadPoolExecutor(12) as pool:
            dates = list(pool.map(add_night, range(PLAYS * nights)))
        packages: list[dict[str, object]] = [{"performance_ids": dates[night::nights]} for night in range(nights)]
        packages += [{"performance_ids": dates, "min_events": size} for size in CHOICE_SIZES]
        for number, package in enumerate(packages, start=1):
            self._create("/v1/packages", name=f"{first.year}-{number}", prices=[{**price, "amount": 12_000}], **package)
        return plays[0]


def measure_storefront(run: Run) -> Figures:
    with one_shared_core(), workspace() as first, workspace() as second:
        theaters = [Theater(first, run, 0), Theater(second, run, run.scaled(PAST_SEASONS))]
        count = run.scaled(REQUESTS)
        # The first round fills the caches.
        rounds = [[cost_us(at.node, [at.request] * count, 4) for at in theaters] for _ in range(ROUNDS + 1)][1:]
    return {
        Row("Signed-in storefront of a new theater, node CPU in µs"): statistics.median(new for new, _old in rounds),
        Row("The same after five seasons ÷ that", 2, at_most=1.3): statistics.median(old / new for new, old in rounds),
    }
