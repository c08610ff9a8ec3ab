"""A Postfix that delivers only to local users, on a private copy of the system's configuration."""

import os
import shutil
import smtplib
import subprocess
from pathlib import Path
from typing import Self

from figures import require, wait_for

PACKAGES = Path(__file__).absolute().parents[1] / "output/tools/postfix"
HOST_NAMES = ("smtp.example.com", "tickets.example.com")
USER, PASSWORD = "marquee", "row C by the aisle"
SERVICES = """\
587 inet n - n - - smtpd
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
tlsmgr unix - - n 1000? 1 tlsmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
trace unix - - n - 0 bounce
proxymap unix - - n - - proxymap
error unix - - n - - error
retry unix - - n - - error
local unix - n n - - local
anvil unix - - n - 1 anvil
postlog unix-dgram n - n - 1 postlogd
"""


def run(*command: object, stdin: str = "") -> None:
    subprocess.run([str(word) for word in command], input=stdin, text=True, check=True)


class Postfix:
    """Needs its own mount, network and process namespaces."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.log = directory / "postfix.log"
        self.certificate = directory / "cert.pem"
        self.key = directory / "key.pem"
        self._isolate()
        self._create_certificate()
        self._configure()

    def __enter__(self) -> Self:
        self._start()
        return self

    def __exit__(self, failure: object, *_details: object) -> None:
        if failure:
            run("tail", "--lines", 30, self.log)
        run("postfix", "abort")

    def set(self, *settings: str) -> None:
        """Restarts Postfix, because a reload leaves the node's open connections with the old settings."""
        run("postfix", "stop")
        run("postconf", *settings)
        self._start()

    def add_mailbox(self, user: str) -> Path:
        """Returns the directory in which the user's e-mails arrive."""
        run("useradd", "--create-home", user)
        return self.directory / "home" / user / "Maildir/new"

    def _start(self) -> None:
        run("postfix", "start")
        wait_for("Postfix to start", self._accepts_connections)

    def _isolate(self) -> None:
        require(os.getpid() == 1, "this would change the system's own configuration")
        self.directory.chmod(0o755)
        run("ip", "link", "set", "lo", "up")
        run("cp", "--archive", "/etc", self.directory)
        run("mount", "--bind", self.directory / "etc", "/etc")
        run("mount", "--types", "overlay", "overlay", "--options", f"lowerdir={PACKAGES}/usr:/usr", "/usr")
        # useradd writes to the login records.
        run("mount", "--types", "tmpfs", "tmpfs", "/var/log")
        for name, text in {
            "hosts": f"127.0.0.1 localhost {' '.join(HOST_NAMES)}\n",
            "resolv.conf": "nameserver 127.0.0.1\n",
            "default/useradd": f"HOME={self.directory}/home\n",
        }.items():
            # A symbolic link could lead out of the copy.
            Path("/etc", name).unlink(missing_ok=True)
            Path("/etc", name).write_text(text)
        (self.directory / "home").mkdir()
        run("groupadd", "--system", "test-postdrop")
        run("useradd", "--system", "--user-group", "test-postfix")

    def _create_certificate(self) -> None:
        names = ",".join(f"DNS:{name}" for name in HOST_NAMES)
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", self.key]
        extensions = ["-addext", f"subjectAltName={names}", "-addext", "basicConstraints=CA:FALSE"]
        run("openssl", "req", "-x509", *key, "-subj", "/CN=test", *extensions, "-out", self.certificate)
        # curl trusts this file.
        bundle = Path("/etc/ssl/certs/ca-certificates.crt")
        bundle.unlink(missing_ok=True)
        shutil.copy(self.certificate, bundle)

    def _configure(self) -> None:
        shutil.rmtree("/etc/postfix", ignore_errors=True)
        shutil.copytree(PACKAGES / "etc/postfix", "/etc/postfix")
        (self.directory / "queue").mkdir()
        passwords = self.directory / "sasldb"
        run("saslpasswd2", "-p", "-c", "-f", passwords, "-u", HOST_NAMES[0], USER, stdin=PASSWORD)
        shutil.chown(passwords, "test-postfix")
        settings = {
            "compatibility_level": "3.6",
            "mail_owner": "test-postfix",
            "setgid_group": "test-postdrop",
            "queue_directory": self.directory / "queue",
            "data_directory": self.directory / "postfix-data",
            "maillog_file_prefixes": self.directory,
            "maillog_file": self.log,
            "myhostname": HOST_NAMES[0],
            "mydestination": "example.com, example.org",
            "inet_interfaces": "127.0.0.1",
            "inet_protocols": "ipv4",
            "default_transport": "error",
            "relay_transport": "error",
            "alias_maps": "",
            "home_mailbox": "Maildir/",
            # Accept every recipient, and bounce later, as a provider's relay does.
            "local_recipient_maps": "",
            "smtpd_peername_lookup": "no",
            "smtpd_tls_chain_files": f"{self.key}, {self.certificate}",
            "smtpd_tls_security_level": "encrypt",
            "smtpd_sasl_auth_enable": "yes",
            "smtpd_sasl_local_domain": "$myhostname",
            "smtpd_sasl_authenticated_header": "yes",
            "cyrus_sasl_config_path": "/etc/postfix/sasl",
            "smtpd_relay_restrictions": "permit_sasl_authenticated, reject",
        }
        for name, text in {
            "main.cf": "".join(f"{name} = {value}\n" for name, value in settings.items()),
            "master.cf": SERVICES,
            "dynamicmaps.cf": "",
            "sasl/smtpd.conf": f"auxprop_plugin: sasldb\nmech_list: PLAIN LOGIN\nsasldb_path: {passwords}\n",
        }.items():
            Path("/etc/postfix", name).write_text(text)
            # Postfix waits for a file that has just changed.
            os.utime(Path("/etc/postfix", name), (0, 0))

    @staticmethod
    def _accepts_connections() -> bool:
        try:
            smtplib.SMTP("127.0.0.1", 587, "localhost").quit()
        except OSError:
            return False
        return True
