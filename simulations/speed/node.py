"""One node and its sandbox gateway, as separate processes on loopback."""

import json
import os
import re
import ssl
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path

from api import Client
from figures import Run, require, wait_for
from processes import Process, Workspace, cpu_seconds, free_ports, read_line

SANDBOX_API_KEY = "sk_sandbox"


def catalog_flags(marquee: Path) -> list[str]:
    """Returns the demo's flags for its catalog without sales. An older baseline has no history and no such flag."""
    usage = subprocess.run([marquee, "demo", "--help"], capture_output=True, check=True, text=True).stdout
    return ["--no-history"] if "--no-history" in usage else []


def create_certificate(space: Workspace) -> ssl.SSLContext:
    """Writes `cert.pem` and `key.pem`, and returns a context that trusts the certificate."""
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "key.pem"]
    extensions = ["-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE"]
    space.run("openssl", "req", "-x509", *key, "-subj", "/CN=benchmark", *extensions, "-out", "cert.pem")
    context = ssl.create_default_context(cafile=space.directory / "cert.pem")
    # Browsers agree on this key exchange with the node. The default of OpenSSL varies between systems.
    context.set_ecdh_curve("X25519")
    return context


class CountingServer:
    """A server of `counters.py`."""

    def __init__(self, space: Workspace, *arguments: object) -> None:
        self._process = space.start(sys.executable, Path(__file__).absolute().with_name("counters.py"), *arguments)
        self.port = int(read_line(self._process))

    def count(self, name: str) -> int:
        assert self._process.stdin
        os.write(self._process.stdin.fileno(), b"\n")
        return int(json.loads(read_line(self._process))[name])


class Monitor:
    """The monitoring port of a full node or an edge node."""

    def __init__(self, port: int, process: Process) -> None:
        self._client, self._process = Client(port), process

    def metric(self, name: str) -> float:
        """Returns the sum over all labels, unless `name` includes the labels."""
        pattern = rf"^{re.escape(name)}(?:{{.*}})? (\S+)$"
        values = re.findall(pattern, self._client.get("/metrics").text(), re.MULTILINE)
        require(values, f"the node has no metric {name}")
        return sum(map(float, values))

    def is_ready(self) -> bool:
        require(self._process.poll() is None, "the node exited")
        try:
            return self._client.get("/readyz").status == 200
        except ConnectionError:
            return False


class Node:
    def __init__(
        self,
        space: Workspace,
        run: Run,
        *,
        has_catalog: bool = False,
        smtp_port: int | None = None,
        counts_gateway_calls: bool = False,
        is_secure: bool = False,
        cores: tuple[int, int] | None = None,
        launcher: Sequence[str] = (),
        more_settings: dict[str, object] | None = None,
    ) -> None:
        """Starts the processes. With `cores`, the node runs on the first core and the gateway on the second.

        `launcher` is a command that runs the node in its own process, such as valgrind. `is_secure` turns on TLS,
        encryption at rest and, with `smtp_port`, DKIM signatures.
        """
        data = space.directory / "data"
        # The demo creates the organizer's account, but runs the gateway inside the node's process.
        flags = ["--single", "--json", *(catalog_flags(run.marquee) if has_catalog else ["--empty"])]
        demo = space.start(run.marquee, "demo", *flags, "--listen", "127.0.0.1:0", "--data", data)
        read_line(demo)
        demo.terminate()
        demo.wait()

        node_core = cores[0] if cores else None
        self.other_core = cores[1] if cores else None
        self.port, monitor_port, gateway_port = free_ports(3)
        self.url = f"{'https' if is_secure else 'http'}://127.0.0.1:{self.port}"
        self.tls = create_certificate(space) if is_secure else None
        self._gateway = Client(gateway_port, SANDBOX_API_KEY)
        gateway = [run.marquee, "gateway", "--listen", f"127.0.0.1:{gateway_port}", "--node", self.url]
        gateway += ["--ca-file", "cert.pem"] if is_secure else []
        read_line(space.start(*gateway, core=self.other_core))
        self._relay = CountingServer(space, "relay", gateway_port) if counts_gateway_calls else None
        settings: dict[str, object] = {
            "node.name": "demo",
            "node.region": "local",
            "http.listen": f"127.0.0.1:{self.port}",
            "http.monitor": f"127.0.0.1:{monitor_port}",
            "storage.data_dir": str(data),
            "limits.loopback_exempt": True,
            "logging.filter": "warn",
            "cluster.payments.gateway": "sandbox",
            "cluster.payments.url": f"http://127.0.0.1:{self._relay.port if self._relay else gateway_port}",
            **(more_settings or {}),
        }
        if is_secure:
            settings |= {"http.tls.cert": "cert.pem", "http.tls.key": "key.pem"}
            settings["storage.encryption.key_file"] = "storage.key"
        if is_secure and smtp_port:
            space.run("openssl", "genpkey", "-quiet", "-algorithm", "RSA", "-out", "dkim.pem")
            settings |= {"cluster.mail.dkim.selector": "marquee", "cluster.mail.dkim.key.file": "dkim.pem"}
        config = space.write_config("node", settings)
        if smtp_port:
            with config.open("a") as file:
                print('cluster.mail.from = "benchmark@marquee.example"', file=file)
                print(f'cluster.mail.servers = [{{ url = "smtp://127.0.0.1:{smtp_port}" }}]', file=file)
        if is_secure:
            space.run(run.marquee, "storage", "encrypt", "--config", config)
        self.process = space.start(*launcher, run.marquee, "serve", "--config", config, core=node_core)
        self._monitor = Monitor(monitor_port, self.process)
        wait_for("the node to start", self._monitor.is_ready)

    def cpu_seconds(self) -> float:
        return cpu_seconds(self.process.pid)

    def exact_cpu_seconds(self) -> float:
        """Reads the clock that `clock_getcpuclockid` returns. `/proc` counts only hundredths of a second."""
        return time.clock_gettime((~self.process.pid << 3) | 2)

    def metric(self, name: str) -> float:
        return self._monitor.metric(name)

    def gateway_calls(self) -> int:
        assert self._relay
        return self._relay.count("requests")

    def payments(self) -> int:
        """Returns the number of successful charges, according to the gateway."""
        return int(self._gateway.get("/control/stats").json()["succeeded"])
