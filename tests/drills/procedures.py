"""The procedures of the manual, command by command. Each docstring names its section."""

import json
import secrets
import shutil
import time
from pathlib import Path

from api import Client
from deployment import Deployment, voters
from figures import require
from machines import Machine, start
from printed_steps import Operator, command_in, commands_in, join_as_printed, start_as_printed, steps_in
from season import Season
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
    node = deployment.nodes[0]
    output = node.run_printed(command_in(deployment.run("cluster status", status=1), "cluster remove") + " --yes")
    deployment.add_box_office()
    node.run_printed(command_in(output, "cluster move").replace("NODE", deployment.box_office.name))
    require(all(shop.is_at(venue, deployment.box_office) for venue in venues), f"a venue has not moved: {output}")
    shop.require_paused(venues)
    Operator(deployment, node, []).follow(steps_in(output))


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
    season = Season(shop, venue)
    replicated = shop.sell_at_till()
    wait_for_standbys(shop)
    # Without the full nodes, the box office is offline, and its sales and scans are not replicated.
    for node in nodes:
        node.stop()
    shop.sell_at_till()
    for order in (replicated, shop.sell_at_till()):
        shop.scan(order, box_office)
    season.sell_at_till(box_office)
    box_office.kill()
    start(*nodes)
    wait_until_down(deployment, [box_office])
    operator = Operator(deployment, nodes[0], [season])
    output = operator.run(command_in(deployment.run("cluster status", status=1), "cluster promote"))
    require(venue.name in output, f"the report does not name the paused venue: {output}")
    shop.require_paused([venue])
    [after_reconnecting] = operator.follow(steps_in(output))
    season.resell_second_date()
    start(box_office)
    review, move_back = commands_in(after_reconnecting)
    operator.resolve_conflicts(review)
    shop.require_single_use()
    results = season.check(operator.debts)
    require(results == ["admitted", "owed", *["admitted"] * 4], f"the season's tickets are {results}")
    require(not season.replaced_bookings, "the steps had staff enter sales that the box office has")
    deployment.wait_until_healthy()
    shop.require_paused([])
    operator.run(move_back)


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
    finish_recovery(shop, steps_in(output), affected, lost)


def recover(shop: Shop) -> None:
    """docs/cluster.md, "Loss of quorum", on one stopped node."""
    *lost, survivor = shop.deployment.nodes
    for node in lost:
        node.kill()
    survivor.stop()
    shop.sell_at_till()
    survivor.run("cluster recover", status=1)
    first_step, *steps = steps_in(survivor.run("cluster recover --accept-loss"))
    start_as_printed(survivor, first_step)
    finish_recovery(shop, steps, shop.regional_venues, lost)


def restore(shop: Shop) -> None:
    """docs/backup.md, "Restore", "Re-enroll a box office" and "After a restore"."""
    regional, office = seasons = [Season(shop, venue) for venue in (shop.regional_venues[0], shop.office_venue)]
    source = shop.deployment.back_up("backup")
    sell_seasons(shop, regional, office)
    debts = lose_cluster_and_restore(shop, source, seasons)
    # Without an archive, the gateway knows too little to keep a basket, and only their receipts know the till's sales.
    results = regional.check(debts)
    require(results == [*["admitted"] * 5, *["refunded"] * 2], f"the regional season's tickets are {results}")
    require_kept(office, debts)


def restore_archive(shop: Shop) -> None:
    """docs/backup.md, "Continuous backup" and "Restore to a point in time"."""
    deployment = shop.deployment
    location, key = deployment.directory / "archive", deployment.directory / "archive.key"
    regional, office = seasons = [Season(shop, venue) for venue in (shop.regional_venues[0], shop.office_venue)]
    location.mkdir()
    key.write_text(secrets.token_hex(32))
    deployment.run("cluster settings set", f"cluster.archive.location={location}", f"cluster.archive.key_file={key}")
    deployment.wait_for_success("backup verify")
    for venue in shop.venues:
        shop.buy(venue, deployment.edge)
    until = wait_for_archive(deployment)
    sell_seasons(shop, regional, office)
    wait_for_archive(deployment)
    debts = lose_cluster_and_restore(shop, ["--archive", location, "--key", key, "--until", until], seasons)
    for season in seasons:
        require_kept(season, debts)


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


def sell_seasons(shop: Shop, regional: Season, office: Season) -> None:
    regional.sell_at_till(shop.deployment.nodes[0])
    office.sell_at_till(shop.deployment.box_office)
    for season in (regional, office):
        season.buy_basket_online()


def require_kept(season: Season, debts: str) -> None:
    results = season.check(debts)
    require(results == ["admitted"] * 7, f"the season's tickets at {season.venue.name} are {results}")
    require(not season.replaced_bookings, "the steps had staff enter sales that Marquee could return")


def wait_for_archive(deployment: Deployment) -> str:
    """Waits until the archive has all changes so far, and returns a time that follows them."""
    until = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 1))
    deployment.wait_for_success(f"backup verify --until {until}")
    return until


def lose_cluster_and_restore(shop: Shop, source: list[object], seasons: list[Season]) -> str:
    """Follows the steps that the restore prints, and returns the list of debts."""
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
    verify, serve, confirm, re_enroll, join, restart_edge, *steps = steps_in(second.run("restore", *source))
    second.run_printed(command_in(verify, "ledger verify"))
    start_as_printed(second, serve)
    second.run_printed(command_in(confirm, "restore confirm"))
    shop.require_paused(shop.venues)
    shop.sell_at_till()
    deployment.box_office.stop()
    join_as_printed(deployment.box_office, second, re_enroll)
    # One machine has kept its configuration file, and the other is new.
    join_as_printed(first, second, join)
    deployment.add_node(third.name)
    deployment.edge.stop()
    deployment.start_edge_with(second.run_printed(command_in(restart_edge, "cluster edge-credential")))
    operator = Operator(deployment, second, seasons)
    operator.follow(steps)
    shop.require_single_use()
    operator.run(command_in(join, "cluster rebalance"))
    return operator.debts


def finish_recovery(shop: Shop, steps: list[str], affected: list[Venue], lost: list[Machine]) -> None:
    deployment = shop.deployment
    shop.require_paused(affected)
    Operator(deployment, deployment.nodes[0], []).follow(steps)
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
