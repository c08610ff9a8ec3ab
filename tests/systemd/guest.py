"""A Debian virtual machine that reaches only the other machine of its test."""

import contextlib
import shlex
import socket
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

# QEMU emulates the CPU, because nested KVM can hang the guest's kernel. Beside a build, every step is slow.
TIMEOUT_S = 900
IMAGE = Path(__file__).resolve().parents[1] / "output/tools/debian"
KERNEL_OPTIONS = (
    "root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet net.ifnames=0 no_timer_check mitigations=off "
    f"systemd.default_timeout_start_sec={TIMEOUT_S} systemd.mask=getty.target systemd.mask=timers.target "
    "systemd.mask=e2scrub_reap.service systemd.mask=systemd-networkd-wait-online.service"
)


class CheckError(Exception):
    pass


def require(condition: object, message: str) -> None:
    if not condition:
        raise CheckError(message)


def wait_for(goal: str, is_reached: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not is_reached():
        require(time.monotonic() < deadline, f"timed out waiting for {goal}")
        time.sleep(2)


class Guest:
    def __init__(self, name: str, disks: list[Path], cable: tuple[str, str]) -> None:
        """Boots the first disk. `cable` names the Unix sockets of this machine and of the other one."""
        self.name, self._directory = name, disks[0].parent
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self._port = listener.getsockname()[1]
        local, remote = (self._directory / end for end in cable)
        local.unlink(missing_ok=True)
        command = f"""
            qemu-system-x86_64 -accel tcg -cpu max,la57=off -smp 2 -m 2G -nodefaults -display none
            -serial file:{name}-console.log -device virtio-rng-pci
            -netdev user,id=ssh,restrict=on,ipv6=off,hostfwd=tcp:127.0.0.1:{self._port}-:22
            -device virtio-net-pci,netdev=ssh,romfile=
            -netdev dgram,id=lan,local.type=unix,local.path={local.name},remote.type=unix,remote.path={remote.name}
            -device virtio-net-pci,netdev=lan,romfile=,mac=52:54:00:00:00:{int(local < remote):02}
        """.split()
        command += ["-device", "nvme,serial=disks"]
        for number, disk in enumerate(disks):
            command += ["-drive", f"if=none,id=disk{number},format=raw,cache=unsafe,file={disk.name}"]
            command += ["-device", f"nvme-ns,drive=disk{number}"]
        command += ["-kernel", str(IMAGE / "vmlinuz"), "-append", f"{KERNEL_OPTIONS} systemd.hostname={name}"]
        with (self._directory / f"{name}-qemu.log").open("w") as log:
            self._qemu = subprocess.Popen(command, cwd=self._directory, stdin=subprocess.DEVNULL, stderr=log)

    def wait_for_boot(self, previous_id: str = "") -> None:
        def has_booted() -> bool:
            require(self._qemu.poll() is None, f"QEMU has exited; see {self.name}-qemu.log")
            result = self.attempt("cat /proc/sys/kernel/random/boot_id")
            return result.returncode == 0 and result.stdout.decode() != previous_id

        wait_for(f"{self.name} to boot", has_booted)

    def reboot(self) -> None:
        previous_id = self.run("cat /proc/sys/kernel/random/boot_id")
        # The connection may end before the command does.
        self.attempt("systemctl reboot")
        self.wait_for_boot(previous_id)

    def shut_down(self) -> None:
        self.attempt("systemctl poweroff")
        self._qemu.wait(TIMEOUT_S)

    def cut_power(self) -> None:
        self._qemu.kill()
        self._qemu.wait()

    def save_journal(self) -> None:
        if self._qemu.poll() is None:
            with contextlib.suppress(CheckError):
                (self._directory / f"{self.name}-journal.log").write_bytes(self.attempt("journalctl").stdout)

    def attempt(self, script: str, stdin: bytes = b"", *, terminal: bool = False) -> subprocess.CompletedProcess[bytes]:
        """Runs a shell script as root."""
        options = {
            "StrictHostKeyChecking": "no",
            "UserKnownHostsFile": "/dev/null",
            "LogLevel": "error",
            "BatchMode": "yes",
            "IdentitiesOnly": "yes",
            "ConnectTimeout": "60",
            "ServerAliveInterval": "60",
            # Much cheaper to emulate than the default.
            "KexAlgorithms": "curve25519-sha256",
        }
        command = ["ssh", "-F", "none", "-i", str(IMAGE / "key"), "-p", str(self._port), "-tt" if terminal else "-T"]
        command += [f"-o{name}={value}" for name, value in options.items()]
        command += ["root@127.0.0.1", f"TERM=dumb PAGER=cat bash --norc -euo pipefail -c {shlex.quote(script)}"]
        try:
            return subprocess.run(command, input=stdin, capture_output=True, timeout=TIMEOUT_S, check=False)
        except subprocess.TimeoutExpired as error:
            output = (error.stdout or b"").decode(errors="replace")
            raise CheckError(f"on {self.name}, timed out:\n{script}\n{output}") from error

    def run(self, script: str, stdin: bytes = b"", *, terminal: bool = False) -> str:
        result = self.attempt(script, stdin, terminal=terminal)
        output = (result.stdout + result.stderr).decode(errors="replace")
        require(result.returncode == 0, f"on {self.name}, status {result.returncode} from:\n{script}\n{output}")
        return result.stdout.decode()

    def write(self, path: str, content: str | bytes) -> None:
        data = content.encode() if isinstance(content, str) else content
        self.run(f"install -D -m 644 /dev/stdin {shlex.quote(path)}", data)
