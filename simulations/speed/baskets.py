"""Compares one purchase for five performances with five purchases."""

from api import Client, create_performances
from figures import Figures, Row, Run, require, wait_for
from node import Node
from processes import workspace

DATES = 5
TURNS = 4


def compare_with_single_purchases(run: Run) -> Figures:
    """Alternates between both ways on one node, so that changes in the machine's speed cancel."""
    if run.is_baseline:
        return {}
    buyers = run.scaled(100, 5)
    with workspace() as space:
        node = Node(space, run)
        dates = create_performances(node.port, 3 * TURNS * buyers, DATES)
        client = Client(node.port)

        def buy(email: str, is_basket: bool) -> None:
            held = [client.post(f"{date.api_path}/holds", {"best_available": {"quantity": 1}}).json() for date in dates]
            holds = [{"hold_id": hold["id"], "hold_token": hold["token"]} for hold in held]
            details = {"email": email, "payment": {"method": "card_ok"}}
            if is_basket:
                bookings = client.post("/v1/purchases", {"holds": holds, **details}).json()["bookings"]
            else:
                bookings = [client.post("/v1/bookings", {**hold, **details}).json() for hold in holds]
            require([booking["status"] for booking in bookings] == ["booked"] * DATES, f"a purchase failed: {bookings}")

        cpu_s = {True: 0.0, False: 0.0}
        for turn in range(TURNS):
            for is_basket in cpu_s:
                before = node.cpu_seconds()
                for buyer in range(buyers):
                    buy(f"guest{turn}.{buyer}@example.org", is_basket)
                wait_for("the outbox", lambda: node.metric("marquee_group_tasks") == 0)
                cpu_s[is_basket] += node.cpu_seconds() - before
        require(node.payments() == TURNS * buyers * (1 + DATES), "a basket took more than one payment")
    return {
        Row("Node CPU per basket of five performances, µs"): cpu_s[True] / (TURNS * buyers) * 1e6,
        Row("CPU of a basket ÷ five purchases", 2, below=1): cpu_s[True] / cpu_s[False],
    }
