"""The procedures of the manual, command by command. Each docstring names its section."""

import json
import re
import secrets
import shutil
import time
from pathlib import Path

from api import Client
from deployment import Deployment, voters
from figures import require
from machines import Machine, start
from shop import Shop, Venue
from traffic import selling


def replace(shop: Shop) -> None:
    """docs/cluster.md, "Replacing a node"."""
    deployment = shop.deployment
    node, group = deployment.nodes[1], shop.group_of(shop.regional_venues[1])["id"]
    with selling(shop, shop.venues):
        deployment.run("cluster drain", node.name)
        node.stop()
        deployment.run("cluster remove --yes", node.name)
        deployment.add_node(node.name)
        deployment.run("cluster rebalance --plan")
        deployment.run("cluster rebalance")
    require(all(each["id"] != group for each in deployment.status()["groups"]), f"{group} was not retired")
    replace_box_office(shop)


def replace_box_office(shop: Shop) -> None:
    """docs/runbook.md, "Recovery": five commands replace a lost box office, here with two venues."""
    deployment = shop.deployment
    venues = [shop.office_venue, shop.regional_venues[0]]
    shop.move(venues[1], deployment.box_office)
    wait_for_standbys(shop)
    deployment.box_office.kill()
    wait_until_down(deployment, [deployment.box_office])
    _promotion, removal = advised_commands(deployment, "solo-away")
    output = deployment.run(removal, "--yes")
    deployment.add_box_office()
    deployment.run(commands_in(output)[-1].replace("NODE", deployment.box_office.name))
    require(all(shop.is_at(venue, deployment.box_office) for venue in venues), f"a venue has not moved: {output}")
    shop.require_paused(venues)
    deployment.run("cluster reopen-sales")


def upgrade(shop: Shop, marquee: Path) -> None:
    """docs/upgrading.md, "Rolling upgrade", and the adoption in docs/settings.md."""
    deployment = shop.deployment
    deployment.back_up("backup")
    deployment.run("cluster status")
    with selling(shop, shop.regional_venues):
        for machine in [*deployment.nodes, deployment.box_office, deployment.edge]:
            machine.stop()
            machine.marquee = marquee
            start(machine)
            deployment.wait_until_healthy()
            shop.sell_at_till()
            shop.buy(shop.office_venue, deployment.edge)
        deployment.run("cluster settings diff")
        if not deployment.has_replicated_settings:
            deployment.run("cluster settings adopt")
        deployment.run("cluster settings set cluster.selling.hold=7m")
        deployment.wait_for_success("cluster settings diff")


def move(shop: Shop) -> None:
    """docs/cluster.md, "Moving a venue": between full nodes, and from and to the box office."""
    deployment = shop.deployment
    with selling(shop, shop.venues):
        shop.move(shop.regional_venues[0], deployment.nodes[1])
        shop.move(shop.regional_venues[1], deployment.box_office)
        shop.move(shop.regional_venues[1], deployment.nodes[2])
    shop.move(shop.office_venue, deployment.nodes[0])
    shop.buy(shop.office_venue, deployment.edge)
    shop.move(shop.office_venue, deployment.box_office)


def promote(shop: Shop) -> None:
    """docs/cluster.md, "Box office failover", "Paused sales" and "Resolving conflicts"."""
    deployment, venue = shop.deployment, shop.office_venue
    nodes, box_office = deployment.nodes, deployment.box_office
    replicated = shop.sell_at_till()
    wait_for_standbys(shop)
    # Without the full nodes, the box office is offline, and its sales and scans are not replicated.
    for node in nodes:
        node.stop()
    shop.sell_at_till()
    for order in (replicated, shop.sell_at_till()):
        shop.scan(order, box_office)
    box_office.kill()
    start(*nodes)
    wait_until_down(deployment, [box_office])
    promotion, _removal = advised_commands(deployment, "solo-away")
    deployment.run(promotion, "--plan")
    output = deployment.run(promotion)
    require(venue.name in output, f"the report does not name the paused venue: {output}")
    shop.require_paused([venue])
    reopen_as_advised(shop, [venue], has_lost_payments=False)
    start(box_office)
    deployment.wait("the merge", lambda: [each for each in deployment.status()["takeovers"] if each["open"] != 0])
    shop.require_single_use()
    # The till's receipts are not merged, so the takeover stays open until the operator has seen them.
    [review] = advised_commands(deployment, "takeover")
    [settlement] = commands_in(deployment.run(review, status=1))
    deployment.run(settlement)
    deployment.wait_until_healthy()
    shop.require_paused([])
    shop.move(venue, box_office)


def recover_lost(shop: Shop) -> None:
    """docs/cluster.md, "Loss of quorum", with `--lost`. The directory loses its quorum, and another group keeps it."""
    deployment = shop.deployment
    members = deployment.members()
    venue_voters = {venue: voters(shop.group_of(venue)) for venue in shop.regional_venues}
    [directory] = [group for group in deployment.status()["groups"] if group["id"] == "g1"]
    lost_ids = set(sorted(voters(directory))[:2])
    affected = [venue for venue, node_ids in venue_voters.items() if lost_ids <= node_ids]
    require(affected != shop.regional_venues, f"every group has replicas on {lost_ids}")
    lost = [members[node_id] for node_id in sorted(lost_ids)]
    for node in lost:
        node.kill()
    wait_until_down(deployment, lost)
    shop.sell_at_till()
    with selling(shop, [venue for venue in shop.regional_venues if venue not in affected]):
        names = [node.name for node in lost]
        deployment.run("cluster recover --lost", *names, status=1)
        output = deployment.run("cluster recover --accept-loss --lost", *names)
    require(all(venue.name in output for venue in affected), f"the report lacks a paused venue: {output}")
    finish_recovery(shop, affected, lost)


def recover(shop: Shop) -> None:
    """docs/cluster.md, "Loss of quorum", on one stopped node."""
    *lost, survivor = shop.deployment.nodes
    for node in lost:
        node.kill()
    survivor.stop()
    shop.sell_at_till()
    survivor.run("cluster recover", status=1)
    survivor.run("cluster recover --accept-loss")
    start(survivor)
    finish_recovery(shop, shop.regional_venues, lost)


def restore(shop: Shop) -> None:
    """docs/backup.md, "Restore", "Re-enroll a box office" and "After a restore"."""
    lose_cluster_and_restore(shop, shop.deployment.back_up("backup"))


def restore_archive(shop: Shop) -> None:
    """docs/backup.md, "Continuous backup" and "Restore to a point in time"."""
    deployment = shop.deployment
    location, key = deployment.directory / "archive", deployment.directory / "archive.key"
    location.mkdir()
    key.write_text(secrets.token_hex(32))
    deployment.run("cluster settings set", f"cluster.archive.location={location}", f"cluster.archive.key_file={key}")
    deployment.wait_for_success("backup verify")
    for venue in shop.venues:
        shop.buy(venue, deployment.edge)
    until = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 1))
    deployment.wait_for_success(f"backup verify --until {until}")
    lose_cluster_and_restore(shop, ["--archive", location, "--key", key, "--until", until])


def rotate(shop: Shop) -> None:
    """docs/security.md, "Rotating a key"; docs/storage.md, "Rotating the storage key"; docs/edge.md."""
    deployment = shop.deployment
    with selling(shop, shop.venues):
        deployment.run("keys rotate token")
        deployment.run("keys rotate ticket --delay 0")
        deployment.run("cluster settings set", f"cluster.payments.api_key.file={deployment.gateway.issue_key('next')}")
        deployment.wait_for_success("cluster settings diff")
    deployment.gateway.revoke_earlier_keys()
    shop.require_paused([])

    servers = [*deployment.nodes, deployment.box_office, deployment.edge]
    old_sessions = {server.name: Client(server.port, deployment.organizer_token) for server in servers}
    deployment.sign_in()
    deployment.run("keys list")
    deployment.run("keys retire token 1")
    deployment.wait(
        "every node to reject the retired key",
        lambda: [name for name, client in old_sessions.items() if client.get("/v1/offices").status != 401],
    )

    deployment.back_up("backup")
    for node in [*deployment.nodes, deployment.box_office]:
        key_file = node.config.with_name("storage.key")
        old_key = key_file.read_bytes()
        node.stop()
        node.run("keys rotate storage")
        require(key_file.read_bytes() != old_key, f"{node.name} has the same storage key")
        start(node)
        deployment.wait_until_healthy()

    [credential] = json.loads(deployment.run("cluster edge-credential list --json"))["credentials"]
    deployment.edge.stop()
    deployment.start_edge("next")
    deployment.run("cluster edge-credential revoke", credential["id"])


def lose_cluster_and_restore(shop: Shop, source: list[object]) -> None:
    deployment = shop.deployment
    first, second, third = deployment.nodes
    # The reconciliation must rebook the regional orders, and the box office must bring its own.
    for venue in shop.venues:
        shop.buy(venue, deployment.edge)
    for node in deployment.nodes:
        node.kill()
        shutil.rmtree(node.data)
    shop.sell_at_till()
    # The file of a node that has joined has no gateway or SMTP settings, so these must be restored too.
    second.run("restore", *source)
    second.run("ledger verify")
    start(second)
    shop.require_paused(shop.venues)
    # One machine has kept its configuration file, and the other is new.
    first.run("cluster join", second.socket_address, "--token", deployment.token())
    start(first)
    deployment.add_node(third.name)
    shop.sell_at_till()
    deployment.box_office.stop()
    deployment.box_office.run("cluster join", second.socket_address, "--token", deployment.token("--box-office"))
    start(deployment.box_office)
    deployment.edge.stop()
    deployment.start_edge("restored")
    reopen_as_advised(shop, shop.regional_venues, has_lost_payments=True)
    shop.require_single_use()
    deployment.run("cluster rebalance")


def advised_commands(deployment: Deployment, code: str) -> list[str]:
    """Returns the commands that the status prints for the first finding with this code, in their order."""
    findings = json.loads(deployment.run("cluster status --json", status=1))["findings"]
    advice = [f"{finding['words']} {finding['action']}" for finding in findings if finding["code"] == code]
    require(bool(advice), f"the status lacks {code}: {findings}")
    return commands_in(advice[0])


def commands_in(text: str) -> list[str]:
    return re.findall(r"`marquee ([^`]+)`", text)


def reopen_as_advised(shop: Shop, venues: list[Venue], *, has_lost_payments: bool) -> None:
    """Follows the status, and checks that only its last command reopens these venues."""
    deployment = shop.deployment
    for command in advised_commands(deployment, "sales-paused"):
        paused = [venue["name"] for venue in deployment.get("/v1/cluster/sales/pauses")["venues"]]
        require(all(venue.name in paused for venue in venues), f"before `{command}`, only {paused} are paused")
        deployment.run(command, status=int(has_lost_payments and command == "payments reconcile"))


def finish_recovery(shop: Shop, affected: list[Venue], lost: list[Machine]) -> None:
    deployment = shop.deployment
    shop.require_paused(affected)
    deployment.run("payments reconcile --rebook --refund")
    shop.require_paused(affected)
    deployment.run("cluster reopen-sales")
    for node in lost:
        deployment.add_node(node.name)
    deployment.run("cluster rebalance")


def wait_for_standbys(shop: Shop) -> None:
    shop.deployment.wait(
        "the standby replicas", lambda: [each for each in shop.group_of(shop.office_venue)["replicas"] if each["lag"]]
    )


def wait_until_down(deployment: Deployment, machines: list[Machine]) -> None:
    names = [machine.name for machine in machines]
    deployment.wait(
        f"the status to report the loss of {', '.join(names)}",
        lambda: [
            node
            for node in deployment.status()["nodes"]
            if node["name"] in names and node["liveness"] in ("alive", "suspect")
        ],
    )
