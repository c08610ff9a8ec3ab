"""A cluster with a confined box office and an edge node, set up as docs/deployment.md describes."""

import contextlib
import json
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from api import ORGANIZER_EMAIL, Client, sign_in
from cluster import OPERATOR_EMAIL
from figures import require
from machines import Machine, report, start
from processes import Workspace
from providers import Gateway, Inbox

GRACE_PERIOD_S = 10
WAIT_TIMEOUT_S = 300
# All buyers share one IP address, one account audits their orders, and all nodes share the machine's cores.
LIMITS = """
[limits]
loopback_exempt = true
per_address = { per_minute = 100000, burst = 100000 }
load_shedding = false
per_account = { per_minute = 100000, burst = 100000 }
"""


def voters(group: Any) -> set[str]:
    """Returns the ids of the nodes that vote in Raft, according to the group's leader."""
    is_confirmed = group["told_by"] == "home"
    return {replica["node"] for replica in group["replicas"] if is_confirmed and replica["role"] == "voter"}


class Deployment:
    def __init__(
        self, marquee: Path, gateway: Path, directory: Path, cleanup: contextlib.ExitStack, node_count: int
    ) -> None:
        """`gateway` is the binary that stands in for the payment provider, which is no part of an upgrade."""
        self.directory, self._marquee, self._cleanup = directory, marquee, cleanup
        self.machines: list[Machine] = []
        self.edge, self.box_office = self._add_machine("edge"), self._add_machine("box-office")
        self._public_url = f"http://{self.edge.socket_address}"
        self.gateway, self.inbox = Gateway(Workspace(directory, cleanup), gateway, self._public_url), Inbox()
        providers = f"""
[cluster.payments]
gateway = "sandbox"
url = "{self.gateway.url}"
api_key = {{ file = "{self.gateway.issue_key("first")}" }}

[cluster.mail]
from = "tickets@marquee.example"
servers = [{{ url = "{self.inbox.url}" }}]
"""
        first = self._add_machine("node-1")
        first.run("init", *self._node_options(first), "--operator", OPERATOR_EMAIL, "--password-stdin")
        first.add_settings(LIMITS + providers)
        first.run("serve --check")
        first.run("account create --name Events --role organizer --password-stdin --email", ORGANIZER_EMAIL)
        start(first)
        self.sign_in()
        # The upgrade may start from a release without replicated settings and self-repair.
        self.has_replicated_settings = first.attempt("cluster settings show").returncode != 2
        for number in range(2, node_count + 1):
            self.add_node(f"node-{number}")
        self._join(self.box_office, self.token("--box-office"), "" if self.has_replicated_settings else providers)
        if self.has_replicated_settings:
            self.run(f"cluster settings set cluster.repair.dead_after={GRACE_PERIOD_S}s")
            self.wait_until_balanced(self.nodes[-1])
        self.wait_until_redundant()
        listeners = f'listen = "{self.edge.socket_address}"\nmonitor = "127.0.0.1:{self.edge.monitor_port}"'
        self.edge.add_settings(f"[http]\n{listeners}\n{LIMITS}")
        self.start_edge("first")

    @property
    def nodes(self) -> list[Machine]:
        """The full nodes that are in service."""
        return [each for each in self.machines if each.is_in_service and each not in (self.edge, self.box_office)]

    def run(self, command: str, *arguments: object, status: int = 0) -> str:
        """Runs a command on the machine of a full node."""
        return self.nodes[0].run(command, *arguments, status=status)

    def sign_in(self) -> None:
        self._operator_token = sign_in(self.nodes[0].port, OPERATOR_EMAIL)
        self.organizer_token = sign_in(self.nodes[0].port, ORGANIZER_EMAIL)

    def token(self, *flags: str) -> str:
        return str(json.loads(self.run("cluster token --json", *flags))["token"])

    def add_node(self, name: str) -> Machine:
        machine = self._add_machine(name)
        self._join(machine, self.token())
        return machine

    def add_box_office(self) -> None:
        """Replaces the box office, which must have been removed."""
        self.box_office = self._add_machine(self.box_office.name)
        self._join(self.box_office, self.token("--box-office"))

    def start_edge(self, credential_name: str) -> None:
        """Starts the edge node with a new credential."""
        self.start_edge_with(self.run("cluster edge-credential create", credential_name))

    def start_edge_with(self, secret: str) -> None:
        credential = self.edge.space.directory / "credential"
        credential.write_text(secret)
        nodes = ",".join(node.socket_address for node in self.nodes)
        self.edge.server_command = ["edge", "--node", nodes, "--credential-file", credential]
        start(self.edge)

    def back_up(self, name: str) -> list[object]:
        """Takes a complete backup, and returns the options that read it."""
        key, path = self.directory / "backup.key", self.directory / name
        self.run("backup", "--key", key, "--to", path)
        return ["--key", key, "--from", path]

    def get(self, path: str, node: Machine | None = None) -> Any:
        return Client((node or self.nodes[0]).port, self._operator_token).get(path).json()

    def status(self, node: Machine | None = None) -> Any:
        return self.get("/v1/cluster", node)

    def members(self) -> dict[str, Machine]:
        """Returns the members that are in service, by node id."""
        by_name = {machine.name: machine for machine in self.machines if machine.is_in_service}
        return {node["id"]: by_name[node["name"]] for node in self.status()["nodes"] if node["name"] in by_name}

    def node_id(self, machine: Machine) -> str:
        [node_id] = [node_id for node_id, member in self.members().items() if member is machine]
        return node_id

    def wait(self, goal: str, obstacles: Callable[[], object]) -> None:
        """Polls until `obstacles` returns nothing. A timeout reports its last result."""
        report(f"waiting for {goal}")
        deadline = time.monotonic() + WAIT_TIMEOUT_S
        while remaining := obstacles():
            require(time.monotonic() < deadline, f"timed out waiting for {goal}: {remaining}")
            for machine in self.machines:
                if machine.is_in_service:
                    machine.require_running()
            time.sleep(0.25)

    def wait_for_success(self, check: str) -> None:
        """Polls a command that changes nothing, until it exits with status 0."""

        def failure() -> object:
            result = self.nodes[0].attempt(check)
            return result.returncode and result

        self.wait(f"`marquee {check}` to succeed", failure)

    def wait_until_healthy(self) -> None:
        self.wait("a healthy status", lambda: [each for node in self.nodes for each in self.status(node)["findings"]])

    def wait_until_redundant(self) -> None:
        members = self.members().keys()

        def incomplete_groups() -> list[Any]:
            regional = [group for group in self.status()["groups"] if group["kind"] == "shared"]
            return [group for group in regional if not len(voters(group) & members) == len(group["replicas"]) == 3]

        self.wait("three running voters in every regional group", incomplete_groups)

    def wait_until_balanced(self, newcomer: Machine) -> None:
        def unfinished() -> object:
            repair = self.get("/v1/cluster/repair")
            latest = repair["decisions"][:1]
            if any(each["code"] == "balancing-finished" and newcomer.name in each["description"] for each in latest):
                return None
            return repair["summary"], repair["waiting"], latest

        self.wait(f"self-repair to fill {newcomer.name}", unfinished)

    def _add_machine(self, name: str) -> Machine:
        self.machines.append(Machine(name, self._marquee, self.directory, self._cleanup))
        return self.machines[-1]

    def _node_options(self, machine: Machine) -> list[object]:
        return [
            *("--name", machine.name, "--region", "us-west", "--public-url", self._public_url),
            *("--data-dir", machine.data, "--monitor", f"127.0.0.1:{machine.monitor_port}"),
            *("--listen", machine.socket_address, "--cluster-listen", machine.socket_address),
        ]

    def _join(self, machine: Machine, token: str, settings: str = "") -> None:
        options = self._node_options(machine)
        if machine is self.box_office:
            # As behind a venue's router, no peer can connect to it: nothing listens on this UDP port.
            options += ["--advertise", f"127.0.0.1:{machine.monitor_port}"]
        machine.run("join", self.nodes[0].socket_address, "--token", token, *options)
        machine.add_settings(LIMITS + settings)
        start(machine)
