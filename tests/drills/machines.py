"""The machine of one node: its directory, ports, server process and shell."""

import contextlib
import math
import shlex
import subprocess
import time
from pathlib import Path

from api import DEMO_PASSWORD
from figures import require, wait_for
from node import Monitor
from processes import Process, Workspace, free_ports

COMMAND_TIMEOUT_S = 600


def report(text: str) -> None:
    """Prints a line with the time in UTC, like the nodes' logs."""
    print(time.strftime("%H:%M:%S", time.gmtime()), text, flush=True)


class Machine:
    process: Process

    def __init__(self, name: str, marquee: Path, parent: Path, cleanup: contextlib.ExitStack) -> None:
        self.name, self.marquee = name, marquee
        self.port, self.monitor_port = free_ports(2)
        # For both HTTP and QUIC.
        self.socket_address = f"127.0.0.1:{self.port}"
        directory = parent / f"{name}-{self.port}"
        directory.mkdir()
        self.space = Workspace(directory, cleanup)
        self.config, self.data = directory / "node.toml", directory / "data"
        self.server_command: list[object] = ["serve"]
        # False from the moment at which the drill stops the server. A crash leaves it true.
        self.is_in_service = False
        self.stopped_at = -math.inf

    def run(self, command: str, *arguments: object, status: int = 0) -> str:
        """Runs `marquee COMMAND ARGUMENTS --config FILE`, which must exit with `status`, and returns its output."""
        report(f"{self.name}: marquee {command}")
        result = self.attempt(command, *arguments)
        failure = f"`marquee {command}` exited with status {result.returncode} instead of {status}"
        require(result.returncode == status, f"{failure}:\n{result.stdout}{result.stderr}")
        return result.stdout

    def run_printed(self, command: str) -> str:
        """Runs a command exactly as Marquee printed it. Only a listing may exit with 1, which means that steps remain."""
        _program, *words = shlex.split(command)
        report(f"{self.name}: marquee {' '.join(words[:2])}, as printed")
        result = self._execute(words)
        statuses = (0, 1) if words[1] in ("reconcile", "conflicts", "list") else (0,)
        is_error = result.returncode not in statuses or "marquee: " in result.stderr
        require(not is_error, f"`{command}` exited with status {result.returncode}:\n{result.stdout}{result.stderr}")
        return result.stdout

    def attempt(self, command: str, *arguments: object) -> subprocess.CompletedProcess[str]:
        return self._execute([*command.split(), *map(str, arguments), "--config", str(self.config)])

    def _execute(self, words: list[str]) -> subprocess.CompletedProcess[str]:
        result = subprocess.run(
            [self.marquee, *words],
            cwd=self.space.directory,
            input=f"{DEMO_PASSWORD}\n",
            text=True,
            capture_output=True,
            check=False,
            timeout=COMMAND_TIMEOUT_S,
        )
        with (self.space.directory / "commands.log").open("a") as log:
            print(f"$ marquee {' '.join(words)}\n{result.stdout}{result.stderr}[{result.returncode}]", file=log)
        return result

    def add_settings(self, toml: str) -> None:
        with self.config.open("a") as file:
            print(toml, file=file)

    def stop(self) -> None:
        report(f"{self.name}: SIGTERM")
        self._leave_service()
        self.process.terminate()
        status = self.process.wait(COMMAND_TIMEOUT_S)
        require(status == 0, f"{self.name} exited with status {status} after SIGTERM")

    def kill(self) -> None:
        report(f"{self.name}: SIGKILL")
        self._leave_service()
        self.process.kill()
        self.process.wait()

    def require_running(self) -> None:
        require(self.process.poll() is None, f"{self.name} exited with status {self.process.returncode}")

    def _leave_service(self) -> None:
        self.require_running()
        self.stopped_at, self.is_in_service = time.monotonic(), False


def start(*machines: Machine) -> None:
    """Starts the servers together, and waits until each passes `/readyz`."""
    for machine in machines:
        report(f"{machine.name}: start")
        machine.process = machine.space.start(machine.marquee, *machine.server_command, "--config", machine.config)
    for machine in machines:
        wait_for(f"{machine.name} to be ready", Monitor(machine.monitor_port, machine.process).is_ready)
        machine.is_in_service = True
