#!/usr/bin/env python3
"""Resolves the shop's name through Unbound, which follows a delegation to two nodes and sends them client subnets.

    tests/prepare unbound
    PYTHONPATH=simulations/speed tests/counterparts/unbound.py target/debug/marquee

Everything runs in a private network namespace, whose only interface is loopback.
"""

import os
import struct
import subprocess
import sys
from pathlib import Path

from figures import require, wait_for
from processes import Process, Workspace, workspace

UNBOUND = Path(__file__).absolute().parents[1] / "output/tools/unbound/usr/sbin/unbound"
UNSHARE = ("unshare", "--net", *(("--map-root-user",) if os.geteuid() else ()))
ZONE = "tickets.shop.example"
RESOLVER, NEW_YORK, LONDON = "203.0.113.53", "203.0.113.1", "203.0.113.2"
# Clients in the two networks of the GeoIP database.
CHICAGO, PARIS, PARIS_OTHER_SUBNET = "198.18.7.1", "198.19.7.1", "198.19.200.1"
# Unbound holds this root zone itself. The hints replace its built-in list of the real root servers.
ROOT_ZONE = f"""\
. 3600 SOA root.example. hostmaster.example. 1 3600 3600 3600 3600
. 3600 NS root.example.
root.example. 3600 A 127.0.0.1
{ZONE}. 3600 NS new-york.{ZONE}.
{ZONE}. 3600 NS london.{ZONE}.
new-york.{ZONE}. 3600 A {NEW_YORK}
london.{ZONE}. 3600 A {LONDON}
"""
ROOT_HINTS = ". 3600 NS root.example.\nroot.example. 3600 A 127.0.0.1\n"
UNBOUND_CONFIG = f"""\
server:
  username: ""
  directory: ""
  pidfile: ""
  logfile: unbound.log
  verbosity: 2
  interface: {RESOLVER}
  do-ip6: no
  access-control: 0.0.0.0/0 allow
  root-hints: root.hints
  module-config: "subnetcache iterator"
  send-client-subnet: {NEW_YORK}
  send-client-subnet: {LONDON}
  qname-minimisation-strict: yes
  use-caps-for-id: yes
auth-zone:
  name: .
  zonefile: root.zone
  for-downstream: no
"""


def encode_map(**entries: bytes) -> bytes:
    """Encodes an MMDB map. The first byte of a value has its type in three bits, and its size in five."""
    pairs = (bytes([0x40 | len(key)]) + key.encode() + value for key, value in entries.items())
    return bytes([0xE0 | len(entries)]) + b"".join(pairs)


def encode_city(latitude: float, longitude: float) -> bytes:
    double = struct.Struct(">Bd")
    return encode_map(location=encode_map(latitude=double.pack(0x68, latitude), longitude=double.pack(0x68, longitude)))


def geoip_database() -> bytes:
    """Returns an MMDB file that places 198.18.0.0/16 in Chicago and 198.19.0.0/16 in Paris."""
    chicago, paris = encode_city(41.9, -87.6), encode_city(48.9, 2.4)
    separator = bytes(16)
    # The tree has one node for each bit of a network. A record that equals the node count means "not found".
    count = 16
    common_bits = f"{198:08b}{18:08b}"[:-1]
    tree = [(index + 1, count) if bit == "0" else (count, index + 1) for index, bit in enumerate(common_bits)]
    tree.append((count + len(separator), count + len(separator + chicago)))
    metadata = encode_map(
        binary_format_major_version=b"\xa1\x02",
        binary_format_minor_version=b"\xa0",
        build_epoch=b"\x01\x02\x01",
        database_type=b"\x44Test",
        description=encode_map(),
        ip_version=b"\xa1\x04",
        languages=b"\x00\x04",
        node_count=bytes([0xC1, count]),
        record_size=b"\xa1\x20",
    )
    nodes = b"".join(struct.pack(">II", *records) for records in tree)
    return nodes + separator + chicago + paris + b"\xab\xcd\xefMaxMind.com" + metadata


def write_node_config(space: Workspace, name: str, ip: str) -> Path:
    settings: dict[str, object] = {
        "node.name": name,
        "node.region": name,
        "http.listen": f"{ip}:8080",
        "http.public_url": f"http://{ip}:8080",
        "http.public_addresses": [ip],
        "network.listen": f"{ip}:7400",
        "storage.data_dir": name,
        "dns.zone": ZONE,
        "dns.listen": f"{ip}:53",
        "dns.ttl": "10s",
        "dns.name_servers": [f"new-york.{ZONE}", f"london.{ZONE}"],
        "dns.geoip_database": "city.mmdb",
        "cluster.regions.new-york.location.lat": 40.7,
        "cluster.regions.new-york.location.lon": -74.0,
        "cluster.regions.london.location.lat": 51.5,
        "cluster.regions.london.location.lon": -0.1,
    }
    return space.write_config(name, settings)


def resolve(client: str, *, server: str = RESOLVER, name: str = ZONE) -> list[str]:
    """Returns the IP addresses in the answer to a query from the client's IP address."""
    command = ["dig", "-r", "-b", client, f"@{server}", name, "A", "+short", "+tries=1"]
    result = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    return result.stdout.split() if result.returncode == 0 else []


def start_nodes(space: Workspace, marquee: Path) -> Process:
    """Returns the process of the node in London, once both nodes locate clients."""
    (space.directory / "city.mmdb").write_bytes(geoip_database())
    new_york = write_node_config(space, "new-york", NEW_YORK)
    space.run(marquee, "cluster", "init", "--name", "test", "--config", new_york)
    space.start(marquee, "serve", "--config", new_york)
    wait_for("the first node", lambda: resolve(CHICAGO, server=NEW_YORK))
    token = space.run(marquee, "cluster", "token", "--config", new_york, "--node", f"http://{NEW_YORK}:8080")
    london = write_node_config(space, "london", LONDON)
    space.run(marquee, "cluster", "join", f"{NEW_YORK}:7400", "--token", token.split()[0].decode(), "--config", london)
    process = space.start(marquee, "serve", "--config", london)
    wait_for("New York to offer London", lambda: resolve(PARIS, server=NEW_YORK) == [LONDON])
    wait_for("London to offer New York", lambda: resolve(CHICAGO, server=LONDON) == [NEW_YORK])
    return process


def expect(client: str, node: str) -> None:
    answer = resolve(client)
    require(answer == [node], f"Unbound answered {client} with {answer} instead of {node}")


def main(marquee: Path) -> None:
    with workspace() as space:
        space.run("ip", "link", "set", "lo", "up")
        for ip in (RESOLVER, NEW_YORK, LONDON, CHICAGO, PARIS, PARIS_OTHER_SUBNET):
            space.run("ip", "address", "add", ip, "dev", "lo")
        london = start_nodes(space, marquee)
        for name, text in {"root.zone": ROOT_ZONE, "root.hints": ROOT_HINTS, "unbound.conf": UNBOUND_CONFIG}.items():
            (space.directory / name).write_text(text)
        space.start(UNBOUND, "-d", "-c", "unbound.conf")
        wait_for("Unbound to start", lambda: resolve(PARIS, name="localhost"))

        expect(PARIS, LONDON)
        expect(CHICAGO, NEW_YORK)
        expect(PARIS_OTHER_SUBNET, LONDON)
        expect(CHICAGO, NEW_YORK)
        # The scope is the database's /16, not the client's /24, so the last two answers come from the cache.
        log = space.directory / "unbound.log"
        lookups = log.read_text().count(f"response for {ZONE}. A IN")
        require(lookups == 2, f"Unbound asked the nodes {lookups} times for two networks")

        london.kill()
        wait_for("Paris to get New York", lambda: resolve(PARIS) == [NEW_YORK], timeout_s=60)
        # After such a reply, Unbound would have resolved the name by other means.
        require("wrong 0x20-ID" not in log.read_text(), "a node changed the case of a query's name")
    print("Unbound got the nearer node for each subnet, cached it by scope, and followed a failover")


if __name__ == "__main__":
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    if sys.argv[2:] == ["--isolated"]:
        main(Path(sys.argv[1]).absolute())
    elif subprocess.run([*UNSHARE, "true"], check=False).returncode == 0:
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, __file__, sys.argv[1], "--isolated"])
    else:
        # The test runner reads skips from this file.
        with Path(os.environ.get("STEP_SKIPS", "/dev/stdout")).open("a") as skips:
            print("          needs a network namespace", file=skips)
