#!/usr/bin/env python3
"""Follows docs/deployment.md on Debian virtual machines, with the package and its systemd unit.

The commands come from the manual's code blocks. `tests/prepare systemd` builds the machines' image.
Their logs are in tests/output/systemd.
"""

import argparse
import contextlib
import html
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

from browser import Authenticator, Browser
from guest import IMAGE, CheckError, Guest, require, wait_for

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
OUTPUT = ROOT / "tests/output/systemd"
PACKAGES = OUTPUT / "packages"
# A debug build reads these folders at run time.
ASSETS = ["node/pages/assets", "node/texts/languages"]
COMMANDS_MAX = 7
OPERATOR, PASSWORD = "ops@example.com", "row C by the aisle"
S3 = "http://s3.example.com:9000"
SHOP, DOOR = "https://tickets.example.com", "https://door.example.com"
STARTED = time.monotonic()


def report(text: str) -> None:
    print(f"[{time.monotonic() - STARTED:4.0f} s] {text}", flush=True)


class Manual:
    """The code blocks of a part of a page, which the test must take in their order."""

    def __init__(self, page: str, first_heading: str, next_heading: str) -> None:
        self._page = page
        text = (ROOT / "docs" / page).read_text().partition(first_heading)[2].partition(next_heading)[0]
        self.blocks = [textwrap.dedent(block) for block in re.findall(r"```\w+\n(.*?) *```", text, re.DOTALL)]

    def take(self, keyword: str) -> str:
        is_next = self.blocks and keyword in self.blocks[0]
        require(is_next, f"docs/{self._page} has changed: expected a block with `{keyword}`, found {self.blocks[:1]}")
        return self.blocks.pop(0)


def enter(guest: Guest, commands: str, answers: str = "") -> str:
    """Runs commands of the manual in a terminal, and types the answers to their prompts."""
    report(f"{guest.name}# {commands.strip()}")
    output = guest.run(commands, answers.encode(), terminal=True)
    print(textwrap.indent(output.strip(), "    "), flush=True)
    return output


def create_disk(label: str, *options: str) -> Path:
    disk = OUTPUT / f"{label}.img"
    disk.touch()
    subprocess.run(["/sbin/mke2fs", "-q", "-t", "ext4", "-L", label, *options, disk, "2G"], check=True)
    return disk


class Machines:
    def __init__(self, cleanup: contextlib.ExitStack) -> None:
        self._cleanup = cleanup
        self._archive = create_disk("archive")

    def install(self, guide: Manual, binary: Path, checkout: Path | None) -> None:
        """Installs the package once, on the disk that all machines start from."""
        report("building and installing the package")
        build_command, install_command = guide.take("apt install").splitlines()
        # Symbols are more than half of a debug build.
        subprocess.run(["strip", "-o", OUTPUT / "marquee", binary], check=True)
        build = [ROOT / build_command, "--quick", "--binary", OUTPUT / "marquee", "--output", PACKAGES]
        subprocess.run([str(word) for word in build], check=True, stdout=subprocess.DEVNULL)
        guest = self._boot("template", IMAGE / "disk.img", [create_disk("packages", "-d", str(PACKAGES))])
        guest.run("mkdir -p target/package && mount LABEL=packages target/package")
        enter(guest, install_command)
        for name in ("provision", "smtp-session", "s3_server.py"):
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
        if is_server:
            wait_until(guest, f"curl {S3}")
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
    """An API client, which runs on the node's own machine."""

    def __init__(self, guest: Guest, origin: str, token: str = "") -> None:
        self._guest, self._origin, self.token = guest, origin, token

    def sign_in(self, authenticator: Authenticator | None) -> "Api":
        credentials = {"email": OPERATOR, "password": PASSWORD}
        if authenticator:
            credentials["code"] = authenticator.next_code(self._guest)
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

    def add_second_factor(self) -> Authenticator:
        confirmation = {"current_password": PASSWORD}
        authenticator = Authenticator(self.call("/v1/accounts/me/two-factor/key", confirmation)["secret"])
        self.call("/v1/accounts/me/two-factor", confirmation | {"code": authenticator.next_code(self._guest)})
        return authenticator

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


def check_command_count() -> None:
    """Also counts the lines of any block of settings."""
    lines = "".join(Manual("deployment.md", "## One node", "## Add a box office").blocks).splitlines()
    commands = [command for line in lines for command in re.split(r"&&|[;|]", line)]
    require(0 < len(commands) <= COMMANDS_MAX, f"going live must take at most {COMMANDS_MAX} commands: {commands}")


def publish_mail_records(server: Guest, page: str) -> None:
    name = "marquee._domainkey.example.com"
    key = html.unescape(find(rf"<code>{name}</code></p>\s*<p[^>]*><code>([^<]+)", page))
    records = {
        # A string in a TXT record has at most 255 bytes.
        name: ",".join(f'"{part}"' for part in re.findall(r".{1,255}", key)),
        "example.com": '"v=spf1 a:smtp.example.com -all"',
        "_dmarc.example.com": '"v=DMARC1; p=reject"',
    }
    server.write("records.conf", "".join(f"txt-record={host},{text}\n" for host, text in records.items()))
    server.run("systemd-run dnsmasq --keep-in-foreground --no-resolv --local=/#/ --conf-file=/root/records.conf")


def use_certificate_files(guest: Guest, commands: str) -> str:
    """Uses certificate files in place of Let's Encrypt, because the machines reach no CA. tests/acme covers ACME."""
    enter(guest, Manual("certificates.md", "## Files", "\n## ").take("fullchain.pem"))
    require("--acme" in commands, f"docs/deployment.md has changed: expected `--acme` in {commands}")
    return commands.replace("--acme", "--tls-cert /etc/marquee/tls/cert.pem --tls-key /etc/marquee/tls/key.pem")


def open_browser(server: Guest, authenticator: Authenticator) -> Browser:
    browser = Browser(server, SHOP)
    page = browser.submit(browser.get("/sign-in"), "/sign-in", {"email": OPERATOR, "password": PASSWORD})
    browser.submit(page, "/sign-in/code", {"code": authenticator.next_code(server)})
    return browser


def fill_in_setup_page(server: Guest, authenticator: Authenticator) -> None:
    browser = open_browser(server, authenticator)

    def save(step: str, fields: dict[str, str], *, needs_code: bool = False) -> str:
        path = f"/cluster/setup/{step}"
        report(f"posting {path}")
        page = browser.get(path)
        code = {"code": authenticator.next_code(server)} if needs_code else {}
        return browser.submit(page, path, fields | code)

    company = {"name": "Example Tickets Ltd", "address": "1 High Street, London", "email": "help@example.com"}
    save("company", company | dict.fromkeys(("terms", "privacy", "imprint"), "You buy from [SELLER NAME]."))
    require("You buy from Example Tickets Ltd." in browser.get("/terms"), "the shop does not show the saved terms")

    smtp = {"url": "smtps://smtp.example.com", "user": "marquee", "password": "smtp secret"}
    page = save("email", {"from": "Example Tickets <tickets@example.com>"} | smtp, needs_code=True)
    publish_mail_records(server, page)
    browser.submit(page, "/cluster/setup/email/test", {"to": OPERATOR})
    server.run(f"grep 'DKIM-Signature' /var/mail/{OPERATOR}")
    enter(server, "marquee mail check")

    save("seller", {"name": "Example Tickets"})
    bucket = {"location": "s3://backups/marquee", "endpoint": S3}
    save("archive", bucket | {"access_key_id": "marquee", "secret_access_key": "s3 secret"}, needs_code=True)

    checklist = browser.get("/cluster/setup")
    for step in ("second-factor", "legal", "mail", "seller", "backup"):
        require(f'data-step="launch-{step}" data-done="true"' in checklist, f"the setup step {step} is not done")


def set_up(server: Guest, guide: Manual) -> Authenticator:
    # `--acme` is the same as answering yes to Let's Encrypt.
    commands = use_certificate_files(server, guide.take("marquee init").replace("marquee init", "marquee init --acme"))
    # The sandbox stands in for Stripe, and needs no form.
    server.run(f"systemd-run --unit=sandbox-gateway marquee gateway --node {SHOP}")
    enter(server, commands, f"{SHOP}\nParis\n{OPERATOR}\n{PASSWORD}\n{PASSWORD}\n")
    wait_until_ready(server)
    authenticator = Api(server, SHOP).sign_in(None).add_second_factor()
    fill_in_setup_page(server, authenticator)
    findings = enter(server, "runuser -u marquee -- marquee doctor")
    require(not re.search(r"warning +(ports|file-limit|archive) ", findings), "doctor ignores the unit's settings")
    return authenticator


def make_test_sale(server: Guest, performance: str) -> None:
    report("buying and canceling a ticket with a test card")
    server.run(f"curl --fail --location {SHOP}/performances/{performance} | grep Hamlet")
    buyer = Api(server, SHOP)
    hold = buyer.call(f"/v1/performances/{performance}/holds", {"best_available": {"quantity": 1}})
    order = {"email": "buyer@example.com", "name": "Buyer", "payment": {"method": "card_ok"}}
    booking = buyer.call("/v1/bookings", {"hold_id": hold["id"], "hold_token": hold["token"]} | order)
    wait_until(server, "grep application/pdf /var/mail/buyer@example.com")
    buyer.call(f"/v1/bookings/{booking['id']}/cancellation", {}, f"X-Order-Token: {booking['token']}")
    wait_until(server, "grep '^Subject: Tickets canceled' /var/mail/buyer@example.com")
    wait_until_archived(server)
    enter(server, "marquee payments reconcile --plan")


def go_live(server: Guest, guide: Manual, authenticator: Authenticator) -> str:
    """Returns the recovery file."""
    enter(server, Manual("backup.md", "## Create a backup", "\n#").take("marquee backup"))
    server.run("runuser -u marquee -- test -r /var/backups/marquee/backup.key")
    server.run("systemctl stop sandbox-gateway")
    # Declines Stripe, and confirms the deletion.
    find("The installation is live", enter(server, guide.take("marquee go-live"), "no\nyes\n"))
    wait_until_ready(server)
    report("downloading the recovery file")
    browser = open_browser(server, authenticator)
    checklist = browser.get("/cluster/setup")
    fields = {"current_password": PASSWORD, "code": authenticator.next_code(server)}
    return browser.submit(checklist, "/operator/recovery-file", fields)


def find(pattern: str, output: str) -> str:
    found: list[str] = re.findall(pattern, output)
    require(found, f"the output lacks {pattern}")
    return found[0]


def wait_until_archived(server: Guest) -> None:
    now = server.run("date --utc --date='1 second' +%FT%TZ").strip()
    wait_until(server, f"marquee backup verify --until {now}")


def finish_restore(server: Guest, office: Guest, printed: str) -> None:
    """Runs the commands that the restore has printed, and those that they print."""
    wait_until_ready(server)
    token_output = enter(server, find(r"`(marquee cluster token --box-office[^`]*)`", printed))
    office.run("systemctl stop marquee")
    enter(office, find(r"marquee cluster join [^\r]*", token_output))
    office.run("systemctl start marquee")
    wait_until_ready(office)
    steps = enter(server, find(r"`(marquee payments reconcile[^`]*)`", printed))
    enter(server, find(r"`(marquee cluster reopen-sales[^`]*)`", steps))
    wait_until(server, "marquee cluster status")


def follow_guide(machines: Machines, guide: Manual) -> None:
    server = machines.start("server", is_server=True)
    authenticator = set_up(server, guide)
    shop = Api(server, SHOP).sign_in(authenticator)
    studio, studio_show = shop.create_performance("Studio")
    globe, globe_show = shop.create_performance("Globe Theatre")
    make_test_sale(server, studio_show)
    recovery_file = go_live(server, guide, authenticator)

    office = machines.start("box-office", is_server=False)
    token = find(r"mqt1\S+", enter(server, guide.take("cluster token")))
    join = guide.take("marquee join").replace("TOKEN", token)
    enter(office, use_certificate_files(office, join), "Paris\n")
    wait_until_ready(office)
    enter(server, guide.take("cluster assign"))
    shop.sign_in(authenticator).open_box_office(globe)

    report("selling for cash before and after a reboot of the server")
    shop = shop.sign_in(authenticator)
    studio_till = shop.open_till(studio)
    studio_tickets = [shop.sell(studio_till, studio_show)]
    server.reboot()
    wait_until(server, "marquee cluster status")
    shop = shop.sign_in(authenticator)
    studio_tickets.append(shop.sell(studio_till, studio_show))
    wait_until_archived(server)

    report("losing the server, and rebooting the box office while it is offline")
    counter = Api(office, DOOR, shop.sign_in(authenticator).token)
    globe_till = counter.open_till(globe)
    globe_tickets = [counter.sell(globe_till, globe_show)]
    server.save_journal()
    server.cut_power()
    office.reboot()
    wait_until_ready(office)
    globe_tickets.append(counter.sell(globe_till, globe_show))

    server = machines.start("new-server", is_server=True)
    server.write("marquee-recovery.toml", recovery_file)
    finish_restore(server, office, enter(server, guide.take("marquee restore"), "yes\n"))
    require(not guide.blocks, f"the test does not run these blocks of docs/deployment.md: {guide.blocks}")

    report("scanning every ticket twice")
    shop = Api(server, SHOP).sign_in(authenticator)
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
    guide = Manual("deployment.md", "## One node", "## Three regions")
    try:
        check_command_count()
        with contextlib.ExitStack() as cleanup:
            machines = Machines(cleanup)
            machines.install(guide, args.binary, args.checkout and args.checkout.resolve())
            follow_guide(machines, guide)
    except CheckError as error:
        sys.exit(f"{error}\nThe logs are in {OUTPUT}.")
    finally:
        for large_file in [*OUTPUT.glob("*.img"), *OUTPUT.glob("**/marquee*")]:
            large_file.unlink()
    report("every ticket survived a reboot and the loss of the server")


if __name__ == "__main__":
    main()
