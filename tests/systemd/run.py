#!/usr/bin/env python3
"""Follows docs/deployment.md on Debian virtual machines, with the package and its systemd unit.

The commands and settings come from the manual's code blocks. `tests/prepare systemd` builds the machines' image.
Their logs are in tests/output/systemd.
"""

import argparse
import base64
import contextlib
import hmac
import json
import re
import shlex
import shutil
import subprocess
import sys
import textwrap
import time
import uuid
from pathlib import Path
from typing import Any

from guest import IMAGE, CheckError, Guest, require, wait_for

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
OUTPUT = ROOT / "tests/output/systemd"
PACKAGES = OUTPUT / "packages"
# A debug build reads these folders at run time.
ASSETS = ["node/pages/assets", "node/texts/languages"]
CONFIG = "/etc/marquee/node.toml"
PASSWORD = "row C by the aisle"
SHOP, DOOR = "https://tickets.example.com", "https://door.example.com"
STARTED = time.monotonic()


def report(text: str) -> None:
    print(f"[{time.monotonic() - STARTED:4.0f} s] {text}", flush=True)


class Manual:
    """The code blocks of a part of a page, which the test must take in their order."""

    def __init__(self, page: str, first_heading: str, next_heading: str) -> None:
        self._page = page
        self._taken: dict[str, str] = {}
        text = (ROOT / "docs" / page).read_text().partition(first_heading)[2].partition(next_heading)[0]
        self.blocks = [textwrap.dedent(block) for block in re.findall(r"```\w+\n(.*?) *```", text, re.DOTALL)]

    def take(self, keyword: str) -> str:
        is_next = self.blocks and keyword in self.blocks[0]
        require(is_next, f"docs/{self._page} has changed: expected a block with `{keyword}`, found {self.blocks[:1]}")
        self._taken[keyword] = self.blocks.pop(0)
        return self._taken[keyword]

    def repeat(self, keyword: str) -> str:
        return self._taken[keyword]


def enter(guest: Guest, commands: str, answers: str = "") -> str:
    """Runs commands of the manual in a terminal, and types the answers to their prompts."""
    report(f"{guest.name}# {commands.strip()}")
    output = guest.run(commands, answers.encode(), terminal=True)
    print(textwrap.indent(output.strip(), "    "), flush=True)
    return output


def configure(guest: Guest, sections: str) -> None:
    guest.run(f"cat >>{CONFIG}", f"\n{sections}".encode())


def create_disk(label: str, *options: str) -> Path:
    disk = OUTPUT / f"{label}.img"
    disk.touch()
    subprocess.run(["/sbin/mke2fs", "-q", "-t", "ext4", "-L", label, *options, disk, "2G"], check=True)
    return disk


class Machines:
    def __init__(self, cleanup: contextlib.ExitStack) -> None:
        self._cleanup = cleanup
        self._archive = create_disk("archive")

    def install(self, binary: Path, checkout: Path | None) -> None:
        """Installs the package once, on the disk that all machines start from."""
        report("building and installing the package")
        # Symbols are more than half of a debug build.
        subprocess.run(["strip", "-o", OUTPUT / "marquee", binary], check=True)
        build = [ROOT / "config/package/build", "--quick", "--binary", OUTPUT / "marquee", "--output", PACKAGES]
        subprocess.run([str(word) for word in build], check=True, stdout=subprocess.DEVNULL)
        guest = self._boot("template", IMAGE / "disk.img", [create_disk("packages", "-d", str(PACKAGES))])
        guest.run("mkdir -p target/package && mount LABEL=packages target/package")
        enter(guest, Manual("install.md", "## Debian package", "\n## ").take("apt install").splitlines()[-1])
        for name in ("provision", "smtp-session"):
            guest.write(name, (HERE / name).read_bytes())
        guest.run("bash provision")
        if checkout:
            assets = subprocess.check_output(["tar", "--create", "-P", *(checkout / folder for folder in ASSETS)])
            guest.run("tar --extract -P --no-same-owner && chmod o+x /root", assets)
            # The checkout may be in a home directory or in /tmp, which the sandbox hides.
            exception = f"[Service]\nProtectHome=tmpfs\nBindReadOnlyPaths={checkout}\n"
            guest.write("/usr/lib/systemd/system/marquee.service.d/debug-build.conf", exception)
        guest.shut_down()

    def start(self, name: str, *, is_server: bool) -> Guest:
        report(f"booting {name}")
        guest = self._boot(name, OUTPUT / "template.img", [self._archive] if is_server else [], is_server=is_server)
        # Nothing answers at the gateway's IP address.
        network = f"[Match]\nName=eth1\n[Network]\nAddress=192.0.2.{1 if is_server else 2}/24\nGateway=192.0.2.254\n"
        guest.write("/etc/systemd/network/eth1.network", network)
        guest.run("networkctl reload" + " && systemctl start mnt-archive.mount" * is_server)
        return guest

    def _boot(self, name: str, image: Path, other_disks: list[Path], *, is_server: bool = False) -> Guest:
        disk = OUTPUT / f"{name}.img"
        subprocess.run(["cp", "--sparse=always", image, disk], check=True)
        cable = ("server.socket", "venue.socket") if is_server else ("venue.socket", "server.socket")
        guest = Guest(name, [disk, *other_disks], cable)
        self._cleanup.callback(guest.cut_power)
        self._cleanup.callback(guest.save_journal)
        guest.wait_for_boot()
        return guest


class Api:
    """The organizer's API client, which runs on the node's own machine."""

    def __init__(self, guest: Guest, origin: str, token: str = "") -> None:
        self._guest, self._origin, self.token = guest, origin, token

    def sign_in(self, email: str = "events@example.com") -> "Api":
        credentials = {"email": email, "password": PASSWORD}
        session = Api(self._guest, self._origin).call("/v1/sessions", credentials)
        return Api(self._guest, self._origin, session["access_token"])

    def call(self, path: str, body: object = None, header: str = "", method: str = "") -> Any:
        command = ["curl", "--silent", "--show-error", "--fail-with-body", self._origin + path, "--header", header]
        if method:
            command += ["--request", method]
        if self.token:
            command += ["--header", f"Authorization: Bearer {self.token}"]
        if body is not None:
            command += ["--header", f"Idempotency-Key: {uuid.uuid4()}", "--json", json.dumps(body)]
        return json.loads(self._guest.run(shlex.join(command)))

    def add_second_factor(self) -> None:
        confirmation = {"current_password": PASSWORD}
        secret = base64.b32decode(self.call("/v1/accounts/me/two-factor/key", confirmation)["secret"])
        step = int(self._guest.run("date +%s")) // 30
        mac = hmac.digest(secret, step.to_bytes(8, "big"), "sha1")
        number = int.from_bytes(mac[mac[-1] & 15 :][:4], "big") & 0x7FFFFFFF
        self.call("/v1/accounts/me/two-factor", confirmation | {"code": f"{number % 1_000_000:06}"})

    def create_performance(self, venue_name: str) -> tuple[str, str]:
        """Returns the ids of a new venue and of its performance."""
        location = {"city": "Chicago", "country": "US", "zip": "60601", "time_zone": "America/Chicago"}
        venue = self.call("/v1/venues", {"name": venue_name, "kind": "theater"} | location)["id"]
        block = {"rows": "A-E", "seats": 10, "at": [0, 4]}
        seat_map = {
            "price_categories": [{"key": "all", "name": "All seats", "color": "#2f6fed"}],
            "sections": [{"key": "stalls", "name": "Stalls", "price_category": "all", "blocks": [block]}],
        }
        hall = self.call(f"/v1/venues/{venue}/halls", {"name": "Main", "seat_map": seat_map})["id"]
        event = self.call("/v1/events", {"kind": "theatre", "title": "Hamlet"})["id"]
        sale = {"starts_at": "2099-05-01T19:30", "currency": "USD", "prices": [{"category": "all", "amount": 4500}]}
        return venue, self.call("/v1/performances", {"event_id": event, "hall_id": hall} | sale)["id"]

    def open_box_office(self, venue: str) -> None:
        path = f"/v1/venues/{venue}/box-office-node"
        self.call(path, {"open": True}, method="PUT")
        wait_for("the box office to open", lambda: self.call(path)["state"] == "open")

    def open_till(self, venue: str) -> str:
        till = f"/v1/tills/{self.call(f'/v1/offices/{venue}')['tills'][0]['id']}"
        self.call(f"{till}/opening", {"currency": "USD", "float": 0})
        return till

    def sell(self, till: str, performance: str) -> str:
        """Sells a ticket for cash, and returns its code."""
        sale = {"performance_id": performance, "selection": {"best_available": {"quantity": 1}}}
        return str(self.call(f"{till}/trades", {"sale": sale, "tender": "cash"})["booking"]["tickets"][0]["code"])

    def admits(self, code: str, performance: str) -> bool:
        scan = {"code": code, "gate": uuid.uuid4().hex[:8], "performance_ids": [performance]}
        return bool(self.call("/v1/checkins", scan)["result"] == "admitted")


def wait_until(guest: Guest, command: str) -> None:
    report(f"{guest.name}: waiting for `{command}`")
    try:
        wait_for(command, lambda: guest.attempt(command).returncode == 0)
    except CheckError:
        # Fails with the command's output.
        guest.run(command)


def wait_until_ready(guest: Guest) -> None:
    wait_until(guest, "curl --fail http://127.0.0.1:9464/readyz")


def publish_mail_records(server: Guest, dkim_output: str) -> None:
    records = {
        find(r"(\S+)\. IN TXT", dkim_output): ",".join(re.findall(r'"[^"]*"', dkim_output)),
        "example.com": '"v=spf1 a:smtp.example.com -all"',
        "_dmarc.example.com": '"v=DMARC1; p=reject"',
    }
    server.write("records.conf", "".join(f"txt-record={name},{text}\n" for name, text in records.items()))
    server.run("systemd-run dnsmasq --keep-in-foreground --no-resolv --local=/#/ --conf-file=/root/records.conf")


def use_certificate_files(guest: Guest, commands: str) -> str:
    """Follows the manual's alternative to `--acme`, because the machines reach no CA. tests/acme covers that option."""
    enter(guest, Manual("certificates.md", "## Files", "\n## ").take("fullchain.pem"))
    require("--acme" in commands, f"docs/deployment.md has changed: expected `--acme` in {commands}")
    return commands.replace("--acme", "--tls-cert /etc/marquee/tls/cert.pem --tls-key /etc/marquee/tls/key.pem")


def set_up(server: Guest, guide: Manual) -> None:
    enter(server, use_certificate_files(server, guide.take("marquee init")), f"New York\n{PASSWORD}\n{PASSWORD}\n")
    enter(server, guide.take("smtp.key"))
    configure(server, guide.take("[cluster.mail]"))
    publish_mail_records(server, enter(server, guide.take("mail key")))
    # The machines cannot reach Stripe.
    guide.take('gateway = "stripe"')
    server.run(f"systemd-run --unit=sandbox-gateway {guide.take('marquee gateway')}")
    enter(server, guide.take("archive.key"))
    configure(server, guide.take("[cluster.archive]"))
    enter(server, guide.take("ReadWritePaths"))
    enter(server, guide.take("account create"), f"{PASSWORD}\n")
    started = enter(server, guide.take("systemctl enable"))
    require(not re.search(r"warning +(ports|file-limit|archive) ", started), "doctor ignores the unit's settings")
    enter(server, guide.take("mail check"))
    server.run("grep 'DKIM-Signature' /var/mail/ops@example.com")


def make_test_sale(server: Guest, guide: Manual, performance: str) -> None:
    report("buying and canceling a ticket with a test card")
    server.run(f"curl --fail {SHOP}/performances/{performance} | grep Hamlet")
    buyer = Api(server, SHOP)
    hold = buyer.call(f"/v1/performances/{performance}/holds", {"best_available": {"quantity": 1}})
    order = {"email": "buyer@example.com", "name": "Buyer", "payment": {"method": "card_ok"}}
    booking = buyer.call("/v1/bookings", {"hold_id": hold["id"], "hold_token": hold["token"]} | order)
    wait_until(server, "grep application/pdf /var/mail/buyer@example.com")
    buyer.call(f"/v1/bookings/{booking['id']}/cancellation", {}, f"X-Order-Token: {booking['token']}")
    wait_until(server, "grep '^Subject: Tickets canceled' /var/mail/buyer@example.com")
    enter(server, guide.take("backup verify"))


def go_live(server: Guest, guide: Manual) -> bytes:
    """Returns the saved configuration."""
    enter(server, Manual("backup.md", "## Create a backup", "\n#").take("marquee backup"))
    server.run("runuser -u marquee -- test -r /var/backups/marquee/backup.key")
    server.run("systemctl stop marquee sandbox-gateway")
    configure(server, guide.take('gateway = "none"'))
    enter(server, re.sub(r"--delete-orders \d+", "--delete-orders 1", guide.take("go-live")), "no\n")
    server.run("systemctl start marquee")
    wait_until_ready(server)
    enter(server, guide.take("tar --create"))
    return server.attempt("cat marquee-config.tar").stdout


def find(pattern: str, output: str) -> str:
    found: list[str] = re.findall(pattern, output)
    require(found, f"the output lacks {pattern}")
    return found[0]


def wait_until_archived(server: Guest) -> None:
    now = server.run("date --utc --date='1 second' +%FT%TZ").strip()
    wait_until(server, f"marquee backup verify --config {CONFIG} --until {now}")


def finish_restore(server: Guest, office: Guest, printed: str) -> None:
    """Runs the commands that the restore has printed, and those that they print."""
    token_output = enter(server, find(r"`(marquee cluster token --box-office[^`]*)`", printed))
    office.run("systemctl stop marquee")
    enter(office, find(r"marquee cluster join [^\r]*", token_output))
    office.run("systemctl start marquee")
    wait_until_ready(office)
    steps = enter(server, find(r"`(marquee payments reconcile[^`]*)`", printed))
    enter(server, find(r"`(marquee cluster reopen-sales[^`]*)`", steps))
    wait_until(server, f"marquee cluster status --config {CONFIG}")


def follow_guide(machines: Machines) -> None:
    guide = Manual("deployment.md", "## One node", "## Three regions")
    server = machines.start("server", is_server=True)
    set_up(server, guide)
    shop = Api(server, SHOP).sign_in()
    studio, studio_show = shop.create_performance("Studio")
    globe, globe_show = shop.create_performance("Globe Theatre")
    make_test_sale(server, guide, studio_show)
    Api(server, SHOP).sign_in("ops@example.com").add_second_factor()
    saved_configuration = go_live(server, guide)

    office = machines.start("box-office", is_server=False)
    token = find(r"mqt1\S+", enter(server, guide.take("cluster token")))
    enter(office, use_certificate_files(office, guide.take("marquee join").replace("TOKEN", token)), "New York\n")
    enter(server, guide.take("cluster assign"))
    shop.sign_in().open_box_office(globe)

    report("selling for cash before and after a reboot of the server")
    shop = shop.sign_in()
    studio_till = shop.open_till(studio)
    studio_tickets = [shop.sell(studio_till, studio_show)]
    server.reboot()
    wait_until(server, f"marquee cluster status --config {CONFIG}")
    shop = shop.sign_in()
    studio_tickets.append(shop.sell(studio_till, studio_show))
    wait_until_archived(server)

    report("losing the server, and rebooting the box office while it is offline")
    counter = Api(office, DOOR, shop.sign_in().token)
    globe_till = counter.open_till(globe)
    globe_tickets = [counter.sell(globe_till, globe_show)]
    server.save_journal()
    server.cut_power()
    office.reboot()
    wait_until_ready(office)
    globe_tickets.append(counter.sell(globe_till, globe_show))

    server = machines.start("new-server", is_server=True)
    server.write("marquee-config.tar", saved_configuration)
    enter(server, guide.repeat("ReadWritePaths"))
    finish_restore(server, office, enter(server, guide.take("marquee restore")))
    require(not guide.blocks, f"the test does not run these blocks of docs/deployment.md: {guide.blocks}")

    report("scanning every ticket twice")
    shop = Api(server, SHOP).sign_in()
    doors = ((shop, studio_show, studio_tickets), (Api(office, DOOR, shop.token), globe_show, globe_tickets))
    for door, show, tickets in doors:
        for code in tickets:
            admissions = [door.admits(code, show), door.admits(code, show)]
            require(admissions == [True, False], f"{code} does not admit exactly once")
    wait_until_archived(server)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path, help="the marquee binary to package")
    parser.add_argument("--checkout", type=Path, help="for a debug build: the checkout in which it was built")
    args = parser.parse_args()
    shutil.rmtree(OUTPUT, ignore_errors=True)
    OUTPUT.mkdir(parents=True)
    try:
        with contextlib.ExitStack() as cleanup:
            machines = Machines(cleanup)
            machines.install(args.binary, args.checkout and args.checkout.resolve())
            follow_guide(machines)
    except CheckError as error:
        sys.exit(f"{error}\nThe logs are in {OUTPUT}.")
    finally:
        for large_file in [*OUTPUT.glob("*.img"), *OUTPUT.glob("**/marquee*")]:
            large_file.unlink()
    report("every ticket survived a reboot and the loss of the server")


if __name__ == "__main__":
    main()
