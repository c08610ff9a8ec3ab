"""Three full nodes and their sandbox gateway, as separate processes on loopback."""

import json
from pathlib import Path
from typing import Any

from api import DEMO_PASSWORD, ORGANIZER_EMAIL, Client, Performance, create_performance, sign_in
from figures import Run, wait_for
from node import SANDBOX_API_KEY, CountingServer, Monitor
from processes import Workspace, free_ports, read_line

REGION = "local"
OPERATOR_EMAIL = "operator@marquee.example"
WAITING_ROOM_LEVEL = 10
# Setup requests are exempt from the limits per IP address. Guests are not, because they send `X-Forwarded-For`.
SERVER_SETTINGS: dict[str, object] = {
    "http.trusted_proxies": ["127.0.0.1/32"],
    "limits.loopback_exempt": True,
    "logging.filter": "warn",
}


class Server:
    """A full node or an edge node. A full node uses `port` for both HTTP and QUIC."""

    def __init__(self, space: Workspace, port: int, monitor_port: int, *command: object) -> None:
        self.port = port
        self.url = f"http://127.0.0.1:{port}"
        self.process = space.start(*command)
        self.monitor = Monitor(monitor_port, self.process)


class Cluster:
    def __init__(
        self,
        space: Workspace,
        run: Run,
        settings: dict[str, object] | None = None,
        gateway_calls_per_second: int | None = None,
    ) -> None:
        """Starts the processes, and waits until every group has three replicas and supports waiting rooms."""
        self._space, self._marquee = space, run.marquee
        gateway_port, *ports = free_ports(7)
        # The first node leads the venues and may be killed, so the webhooks go to the third.
        webhook_url = f"http://127.0.0.1:{ports[2]}"
        read_line(space.start(run.marquee, "gateway", "--listen", f"127.0.0.1:{gateway_port}", "--node", webhook_url))
        self.gateway = Client(gateway_port, SANDBOX_API_KEY)
        self.limiter = None
        if gateway_calls_per_second:
            self.limiter = CountingServer(space, "limit", gateway_port, gateway_calls_per_second)
        payments_url = f"http://127.0.0.1:{self.limiter.port if self.limiter else gateway_port}"
        # The running full nodes.
        self.nodes: list[Server] = []
        for number, (port, monitor_port) in enumerate(zip(ports[:3], ports[3:], strict=True), start=1):
            own: dict[str, object] = {
                "node.name": f"node-{number}",
                "node.region": REGION,
                "network.listen": f"127.0.0.1:{port}",
                "storage.data_dir": f"data-{number}",
                "cluster.payments.url": payments_url,
                "cluster.accounts.password.memory": "64KiB",
            }
            config = self._write_config(port, monitor_port, own | (settings or {}))
            if self.nodes:
                token = json.loads(self.command("cluster", "token", "--json"))["token"]
                seed = f"127.0.0.1:{ports[0]}"
                space.run(run.marquee, "cluster", "join", seed, "--token", token, "--config", config)
            else:
                self._initialize(config)
            self.nodes.append(Server(space, port, monitor_port, run.marquee, "serve", "--config", config))
            wait_for("a node to start", self.nodes[-1].monitor.is_ready)
            if number == 1:
                self._operator_token = sign_in(port, OPERATOR_EMAIL)
        wait_for(f"three healthy groups at feature level {WAITING_ROOM_LEVEL}", self._is_complete)

    def command(self, *arguments: object) -> str:
        """Runs a `marquee` command as the operator, and returns its output."""
        connection = ["--node", self.nodes[0].url, "--access-token", self._operator_token]
        return self._space.run(self._marquee, *arguments, *connection).decode()

    def status(self, node: Server) -> Any:
        return Client(node.port, self._operator_token).get("/v1/cluster").json()

    def create_performance(self, seats: int, opens_in_s: float | None = None) -> Performance:
        performance = create_performance(self.nodes[0].port, seats, opens_in_s)
        clients = [Client(node.port) for node in self.nodes]
        wait_for("the catalog to spread", lambda: all(each.get(performance.api_path).status == 200 for each in clients))
        return performance

    def change_room(self, method: str, performance: Performance, **fields: object) -> Any:
        organizer = Client(self.nodes[0].port, sign_in(self.nodes[0].port, ORGANIZER_EMAIL))
        return organizer.send_json(method, f"{performance.api_path}/waiting-room", fields).json()

    def venue_leader(self) -> Server:
        """Returns the leader of the cluster's only venue. Waits if an election is in progress."""
        addresses: list[str] = []

        def has_leader() -> bool:
            status = self.status(self.nodes[0])
            [venue] = status["venues"]
            [leader] = [group["home"] for group in status["groups"] if group["id"] == venue["group"]]
            addresses.extend(node["quic"] for node in status["nodes"] if node["id"] == leader)
            return bool(addresses)

        wait_for("the venue's leader", has_leader)
        return next(node for node in self.nodes if f"127.0.0.1:{node.port}" in addresses)

    def start_edge(self, credential: Path) -> Server:
        port, monitor_port = free_ports(2)
        nodes = ",".join(f"127.0.0.1:{node.port}" for node in self.nodes)
        flags = ["--node", nodes, "--credential-file", credential]
        config = self._write_config(port, monitor_port, {})
        return Server(self._space, port, monitor_port, self._marquee, "edge", *flags, "--config", config)

    def _write_config(self, port: int, monitor_port: int, settings: dict[str, object]) -> Path:
        listeners = {"http.listen": f"127.0.0.1:{port}", "http.monitor": f"127.0.0.1:{monitor_port}"}
        return self._space.write_config(f"node-{port}", SERVER_SETTINGS | listeners | settings)

    def _initialize(self, config: Path) -> None:
        self._space.run(self._marquee, "cluster", "init", "--name", "test", "--config", config)
        for email, role in [(OPERATOR_EMAIL, "operator"), (ORGANIZER_EMAIL, "organizer")]:
            flags = ["--email", email, "--name", role, "--role", role, "--password-stdin", "--config", config]
            self._space.run(self._marquee, "account", "create", *flags, stdin=f"{DEMO_PASSWORD}\n".encode())

    def _is_complete(self) -> bool:
        status = self.status(self.nodes[0])
        groups = [group for group in status["groups"] if group["level"] >= WAITING_ROOM_LEVEL]
        voters = [sum(replica["role"] == "voter" for replica in group["replicas"]) for group in groups]
        return bool(status["healthy"]) and voters == [3, 3, 3]
