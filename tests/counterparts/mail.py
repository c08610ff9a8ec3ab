#!/usr/bin/env python3
"""Sends a node's e-mail through Postfix: STARTTLS, AUTH, DKIM, a bounce by the manual's recipe, and a refusal to relay.

    tests/prepare postfix
    PYTHONPATH=simulations/speed tests/output/tools/dkim/bin/python tests/counterparts/mail.py target/debug/marquee

Needs root. Everything runs in private namespaces, whose only network is loopback.
"""

import email.policy
import importlib
import json
import os
import re
import socketserver
import ssl
import subprocess
import sys
import threading
from pathlib import Path

from api import DEMO_PASSWORD, ORGANIZER_EMAIL, Client, seat_map, sign_in
from figures import require, wait_for
from node import Monitor
from postfix import PASSWORD, USER, Postfix
from processes import Workspace, read_line, workspace

MANUAL = Path(__file__).absolute().parents[2] / "docs/mail.md"
UNSHARE = ("unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc")
OPERATOR_EMAIL = "ops@example.org"
WEBHOOK_PASSWORD = "back again"
MONITOR_PORT, GATEWAY_PORT = 9464, 8081


class Shop:
    """A node at https://tickets.example.com with one performance on sale."""

    def __init__(self, space: Workspace, marquee: Path, postfix: Postfix) -> None:
        self._space, self._marquee, self._postfix = space, marquee, postfix
        self._tls = ssl.create_default_context(cafile=postfix.certificate)
        self._tls.check_hostname = False
        (space.directory / "smtp.key").write_text(PASSWORD)
        (space.directory / "webhook.key").write_text(WEBHOOK_PASSWORD)
        read_line(space.start(marquee, "gateway", "--listen", f"127.0.0.1:{GATEWAY_PORT}"))
        self.dkim_record = self.configure("rsa")
        for address, role in ((ORGANIZER_EMAIL, "organizer"), (OPERATOR_EMAIL, "operator")):
            account = ["--email", address, "--name", role, "--role", role, "--password-stdin"]
            self.run("account", "create", *account, stdin=DEMO_PASSWORD)
        node = space.start(marquee, "serve", "--config", "node.toml")
        wait_for("the node to start", Monitor(MONITOR_PORT, node).is_ready)
        self._organizer, self._operator = (sign_in(443, user, self._tls) for user in (ORGANIZER_EMAIL, OPERATOR_EMAIL))
        self._put_on_sale()

    def configure(self, selector: str, *key_flags: str) -> bytes:
        """Writes the configuration with a new DKIM key, and returns the text of its DNS record."""
        settings = {
            "node.dns_resolver": "127.0.0.1:0",
            "node.extra_ca_file": str(self._postfix.certificate),
            "http.listen": "127.0.0.1:443",
            "http.monitor": f"127.0.0.1:{MONITOR_PORT}",
            "http.public_url": "https://tickets.example.com",
            "http.tls.cert": str(self._postfix.certificate),
            "http.tls.key": str(self._postfix.key),
            "storage.data_dir": f"data-{selector}",
            "limits.loopback_exempt": True,
            "cluster.payments.gateway": "sandbox",
            "cluster.payments.url": f"http://127.0.0.1:{GATEWAY_PORT}",
            "cluster.mail.from": "Théâtre Tickets <tickets@example.com>",
            "cluster.mail.returns": "bounces@example.com",
            "cluster.mail.webhook_secret.file": "webhook.key",
            "cluster.mail.dkim.selector": selector,
            "cluster.mail.dkim.key.file": f"{selector}.pem",
        }
        server = f'url = "smtp://smtp.example.com:587?tls=required", user = "{USER}", password.file = "smtp.key"'
        with self._space.write_config("node", settings).open("a") as file:
            print(f"cluster.mail.servers = [{{ {server} }}]", file=file)
        return b"".join(re.findall(rb'"(.*?)"', self.run("mail", "key", *key_flags)))

    def run(self, *arguments: str, stdin: str = "", status: int = 0) -> bytes:
        return self._space.run(self._marquee, *arguments, "--config", "node.toml", stdin=stdin.encode(), status=status)

    def buy(self, address: str) -> str:
        """Returns the id of the order."""
        order = {"performance_id": self._performance, "best_available": {"quantity": 1}, "email": address}
        order |= {"name": "Zoë Müller", "payment": {"method": "card_ok"}}
        return str(Client(443, tls=self._tls).post(f"/v1/events/{self._event}/bookings", order).json()["id"])

    def order_page(self, order: str) -> str:
        headers = {"accept": "text/html", "cookie": f"marquee_access={self._organizer}"}
        page = Client(443, tls=self._tls).send("GET", f"/organizer/orders/{order}", headers=headers)
        require(page.status == 200, f"the order's page has the status {page.status}")
        return page.text()

    def email_findings(self) -> list[str]:
        findings = Client(443, self._operator, self._tls).get("/v1/cluster").json()["findings"]
        return [json.dumps(finding) for finding in findings if finding["code"] == "email-down"]

    def _put_on_sale(self) -> None:
        organizer = Client(443, self._organizer, self._tls)

        def create(path: str, **fields: object) -> str:
            return str(organizer.post(path, fields).json()["id"])

        location = {"city": "Denver", "country": "US", "zip": "80204", "time_zone": "America/Denver"}
        venue = create("/v1/venues", name="Small House", kind="theater", **location)
        hall = create(f"/v1/venues/{venue}/halls", name="Main", seat_map=seat_map(1))
        # The subject has to be encoded and folded.
        self._event = create("/v1/events", kind="theatre", title="Die Entführung aus dem Serail, " * 3 + "für Kinder")
        sale = {"starts_at": "2099-06-01T20:00", "currency": "USD", "prices": [{"category": "all", "amount": 6000}]}
        self._performance = create("/v1/performances", event_id=self._event, hall_id=hall, **sale)


class EmptyDns(socketserver.BaseRequestHandler):
    """Responds with NXDOMAIN, so that `marquee mail check` does not wait for its timeouts."""

    def handle(self) -> None:
        query, connection = self.request
        connection.sendto(query[:2] + b"\x81\x83" + query[4:], self.client_address)


def receive(mailbox: Path) -> bytes:
    wait_for(f"an e-mail in {mailbox}", lambda: any(mailbox.glob("*")))
    return next(mailbox.iterdir()).read_bytes()


def check_signature(message: bytes, selector: str, record: bytes) -> None:
    def verify(text: bytes) -> bool:
        records = {f"{selector}._domainkey.example.com.".encode(): record}
        return bool(importlib.import_module("dkim").verify(text, dnsfunc=lambda name, timeout: records.get(name)))

    require(verify(message), f"dkimpy rejects the signature with the {selector} key")
    require(not verify(message.replace(b"\nSubject: ", b"\nSubject: Re: ")), "the signature omits the subject")
    require(not verify(message + b"Appended\n"), "the signature omits a part of the body")


def check_delivery(shop: Shop, postfix: Postfix) -> None:
    mailbox = postfix.add_mailbox("test-buyer")
    shop.buy("test-buyer@example.org")
    raw = receive(mailbox)
    message = email.message_from_bytes(raw, policy=email.policy.strict)
    require("with ESMTPSA" in message["received"], f"the node used no TLS or no AUTH: {message['received']}")
    require("Serail, für Kinder" in message["subject"], f"the subject is {message['subject']}")
    require("application/pdf" in [part.get_content_type() for part in message.walk()], "the tickets are missing")
    check_signature(raw, "rsa", shop.dkim_record)


def check_bounce(shop: Shop) -> None:
    recipe = re.findall(r"(?s)## Bounces.*?```sh\n(.*?)```", MANUAL.read_text())[0]
    subprocess.run(["sh", "-ec", recipe.replace("PASSWORD", WEBHOOK_PASSWORD)], check=True)
    order = shop.buy("unknown@example.org")
    wait_for("the bounce on the order's page", lambda: 'data-status="bounced"' in shop.order_page(order))
    require("unknown user" in shop.order_page(order), "the order's page lacks Postfix's reason")


def check_refusal_to_relay(shop: Shop, postfix: Postfix) -> None:
    require(not shop.email_findings(), "the status reports a mail server that works")
    postfix.set("smtpd_relay_restrictions = reject")
    for number in range(3):
        shop.buy(f"buyer@example-{number}.org")
    wait_for("the status to report the rejections", shop.email_findings)
    require("Access denied" in shop.email_findings()[0], f"the status lacks the reply: {shop.email_findings()}")
    postfix.set("smtpd_relay_restrictions = permit_sasl_authenticated, reject")
    shop.buy("test-buyer@example.org")
    wait_for("the status to recover", lambda: not shop.email_findings())


def check_test_message(shop: Shop, postfix: Postfix) -> None:
    mailbox = postfix.add_mailbox("test-reader")
    record = shop.configure("ed25519", "--ed25519")
    with socketserver.UDPServer(("127.0.0.1", 53), EmptyDns) as dns:
        threading.Thread(target=dns.serve_forever, daemon=True).start()
        shop.run("mail", "check", "--to", "test-reader@example.org", "--dns", "127.0.0.1:53", status=3)
        dns.shutdown()
    check_signature(receive(mailbox), "ed25519", record)


def main(marquee: Path) -> None:
    with workspace() as space, Postfix(space.directory) as postfix:
        shop = Shop(space, marquee, postfix)
        check_delivery(shop, postfix)
        check_bounce(shop)
        check_refusal_to_relay(shop, postfix)
        check_test_message(shop, postfix)
    print("Postfix delivered, bounced and rejected as expected, and dkimpy verified both kinds of signature")


if __name__ == "__main__":
    if sys.argv[2:] != ["--isolated"]:
        os.environ["PATH"] += ":/usr/sbin:/sbin"
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, __file__, sys.argv[1], "--isolated"])
    main(Path(sys.argv[1]).absolute())
