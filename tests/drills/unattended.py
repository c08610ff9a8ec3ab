"""Two of five nodes die in turn, and a new one joins. The cluster must repair itself while it sells."""

import itertools
import statistics
import time
from dataclasses import dataclass

from deployment import GRACE_PERIOD_S
from figures import require
from machines import Machine
from shop import Shop
from traffic import selling, wait_for_sales

BASELINE_S = 5


@dataclass(frozen=True)
class Kill:
    node: str
    # The longest gap at any venue just before the kill, which shows the resolution of the measurement.
    baseline_s: float
    # The longest gap of each venue from the kill to full redundancy.
    gaps_s: list[float]
    redundancy_s: float


def run(shop: Shop, interval_s: float) -> list[Kill]:
    deployment = shop.deployment
    with selling(shop, shop.venues, interval_s):
        [directory] = [group for group in deployment.status()["groups"] if group["id"] == "g1"]
        kills = [kill_for_good(shop, deployment.members()[directory["home"]])]
        busiest = statistics.mode(shop.group_of(venue)["home"] for venue in shop.regional_venues)
        kills.append(kill_for_good(shop, deployment.members()[busiest]))
        newcomer = deployment.add_node("node-6")
        deployment.wait_until_balanced(newcomer)
    status, node_id = deployment.status(), deployment.node_id(newcomer)
    [own] = [group for group in status["groups"] if group["id"] == node_id.replace("n", "g")]
    require(own["venues"] and own["account_shards"], f"the new node's group lacks venues or account shards: {own}")
    [replicas] = [node["replicas"] for node in status["nodes"] if node["id"] == node_id]
    require(replicas > 1, "the new node has no replica of another node's group")

    def other_leader() -> object:
        [group] = [group for group in deployment.status()["groups"] if group["id"] == own["id"]]
        return group["home"] != node_id and group

    # After an election, leadership returns to the group's own node with a delay.
    deployment.wait("the new node to lead its group", other_leader)
    return kills


def kill_for_good(shop: Shop, node: Machine) -> Kill:
    deployment = shop.deployment
    node_id = deployment.node_id(node)
    time.sleep(BASELINE_S)
    node.kill()
    deployment.wait_until_redundant()
    killed_at, repaired_at = node.stopped_at, time.monotonic()

    def unreported() -> object:
        status = deployment.status()
        notices = [(notice["code"], notice["node"]) for notice in status["notices"]]
        return status["findings"] or ("node-replaced", node_id) not in notices

    deployment.wait("a healthy status with the notice node-replaced", unreported)
    wait_for_sales(shop, shop.venues)
    baseline_s, gaps_s = 0.0, []
    for venue in shop.venues:
        sales = sorted(order.sold_at for order in shop.orders if order.venue == venue and order.email)
        gaps = list(itertools.pairwise(sales))
        before = [end - start for start, end in gaps if start > killed_at - BASELINE_S and end < killed_at]
        baseline_s = max([baseline_s, *before])
        gaps_s.append(max(end - start for start, end in gaps if end > killed_at and start < repaired_at))
    return Kill(node.name, baseline_s, gaps_s, repaired_at - killed_at)


def summarize(kills: list[Kill], interval_s: float) -> str:
    lines = [
        "| Killed | Longest gap before, s | Longest gap per venue (box office last), s | Full redundancy, s |",
        "|---|---|---|---|",
    ]
    for kill in kills:
        gaps = ", ".join(f"{gap:.2f}" for gap in kill.gaps_s)
        lines.append(f"| {kill.node} | {kill.baseline_s:.2f} | {gaps} | {kill.redundancy_s:.1f} |")
    figures = {
        f"Longest gap per kill, with a purchase every {interval_s:g} s": [max(kill.gaps_s) for kill in kills],
        f"Time to full redundancy, with a grace period of {GRACE_PERIOD_S} s": [kill.redundancy_s for kill in kills],
    }
    for name, samples in figures.items():
        lines.append(f"\n{name}: median {statistics.median(samples):.2f} s, worst {max(samples):.2f} s")
    return "\n".join(lines)
