"""Child processes, their temporary directory and their CPU time."""

import contextlib
import json
import os
import random
import signal
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from figures import BenchmarkError

Process = subprocess.Popen[bytes]

# The range and the locks of `node/launcher/src/port.rs`.
PORTS = range(24_000, 28_000)
port_locks: list[socket.socket] = []


class Workspace:
    """A directory, and processes that write their standard error to one log in it."""

    def __init__(self, directory: Path, cleanup: contextlib.ExitStack) -> None:
        self.directory = directory
        self.log = directory / "stderr.log"
        self.log.touch()
        self._cleanup = cleanup

    def start(self, *command: object, core: int | None = None) -> Process:
        """Starts a process with pipes for standard input and output. It ends with the workspace at the latest."""
        pinning = [] if core is None else ["taskset", "--cpu-list", core]
        with self.log.open("ab") as log:
            process = subprocess.Popen(
                [str(word) for word in [*pinning, *command]],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                cwd=self.directory,
                start_new_session=True,
            )
        self._cleanup.callback(kill_process_group, process)
        return process

    def write_config(self, name: str, settings: dict[str, object]) -> Path:
        """Writes a TOML file. The keys are dotted, and the values are strings, numbers, booleans or lists of them."""
        path = self.directory / f"{name}.toml"
        path.write_text("".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items()))
        return path

    def run(self, *command: object, stdin: bytes = b"", status: int = 0) -> bytes:
        """Runs a command that must exit with `status`, and returns its output."""
        process = self.start(*command)
        output, _ = process.communicate(stdin)
        if process.returncode != status:
            raise BenchmarkError(f"`{' '.join(map(str, command))}` exited with status {process.returncode}")
        return output


@contextlib.contextmanager
def workspace() -> Iterator[Workspace]:
    with contextlib.ExitStack() as cleanup:
        # Unlike /tmp, /var/tmp is conventionally on disk.
        directory = cleanup.enter_context(tempfile.TemporaryDirectory(prefix="marquee-speed-", dir="/var/tmp"))
        space = Workspace(Path(directory), cleanup)
        try:
            yield space
        except Exception as error:
            error.add_note("\n".join(space.log.read_text(errors="replace").splitlines()[-20:]))
            raise


@contextlib.contextmanager
def one_shared_core() -> Iterator[None]:
    """Runs this process and its new children in turns on one core, so that wake-ups cost the same in every run."""
    cores = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {max(cores)})
    os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
    try:
        yield
    finally:
        os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
        os.sched_setaffinity(0, cores)


def kill_process_group(process: Process) -> None:
    # The id of a process that has been waited for may already belong to another one.
    if process.returncode is None:
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()
    for pipe in (process.stdin, process.stdout):
        if pipe:
            pipe.close()


def read_line(process: Process) -> bytes:
    line = process.stdout.readline() if process.stdout else b""
    if not line:
        raise BenchmarkError(f"{process.args!r} exited early")
    return line


def free_ports(count: int) -> list[int]:
    """Reserves ports until this process ends."""
    ports = []
    for port in random.sample(PORTS, len(PORTS)):
        with contextlib.suppress(OSError), socket.socket(type=socket.SOCK_DGRAM) as lock:
            lock.bind(("127.0.0.1", port + len(PORTS)))
            socket.create_server(("127.0.0.1", port)).close()
            port_locks.append(lock.dup())
            ports.append(port)
        if len(ports) == count:
            return ports
    raise BenchmarkError("found too few free ports")


def cpu_seconds(pid: int) -> float:
    """Returns the user and system time of a process, including the children that it has waited for."""
    # The name in parentheses may contain spaces. utime, stime, cutime and cstime are fields 14 to 17.
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")
