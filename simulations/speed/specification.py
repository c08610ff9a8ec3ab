"""The load of the specification: 5,000 requests per second from signed-in users, in an open loop against one node."""

import contextlib
import json
import math
import random
import select
import socket
import time
from collections import deque
from dataclasses import dataclass, field

from api import DEMO_PASSWORD, Client, create_performance, sign_in
from figures import Figures, Row, Run, require, wait_for
from node import Node
from pages import is_complete, is_idle
from processes import workspace

REQUESTS_PER_SECOND = 5_000
SECONDS = 30
USERS = 500
CONNECTIONS = 256
LATENCY_TARGET_MS = 800
KINDS_WITH_TARGET = {"feed", "profile"}
PURCHASE = "purchase"
SUCCEEDED = (b"HTTP/1.1 200", b"HTTP/1.1 201", b"HTTP/1.1 202")
SHED = (b"HTTP/1.1 429", b"HTTP/1.1 503")


@dataclass(frozen=True)
class Kind:
    name: str
    percent: int
    # The requests of this kind use the paths in turn.
    paths: list[str]
    body: str = ""


@dataclass
class Connection:
    sock: socket.socket
    received: bytearray = field(default_factory=bytearray)
    # The index of the request in flight.
    request: int = 0


@dataclass(frozen=True)
class Outcome:
    # The latencies of the successful requests of each kind, from their scheduled times.
    latencies_ms: dict[str, list[float]]
    seconds: float


def measure_specification(run: Run) -> Figures:
    # At least 100 requests, so that every kind occurs.
    rate, seconds = run.scaled(REQUESTS_PER_SECOND, 100), run.scaled(SECONDS)
    with workspace() as space:
        node = Node(space, run, has_catalog=True)
        # One request in a hundred buys a seat.
        performance = create_performance(node.port, max(2_000, rate * seconds // 50))
        event = f"/v1/events/{performance.event_id}"
        order = {"performance_id": performance.id, "best_available": {"quantity": 1}, "payment": {"method": "card_ok"}}
        zips = ["94612", "94610", "80204", "10001", "60601"]
        # The specification lists the endpoints, but not their shares.
        mix = [
            Kind("feed", 25, [f"/v1/feed?zip={code}" for code in zips]),
            Kind("profile", 15, ["/v1/accounts/me"]),
            Kind("search", 15, [f"/v1/search?q={text}" for text in ["jazz", "night", "comedy", "orchestra", "film"]]),
            Kind("event details", 20, [f"{event}/details"]),
            Kind("theaters", 9, [f"/v1/theaters?zip={code}" for code in zips]),
            Kind("seats", 10, [f"{performance.api_path}/seats/status"]),
            Kind("notifications", 5, ["/v1/notifications"]),
            Kind(PURCHASE, 1, [f"{event}/bookings"], json.dumps(order)),
        ]
        tokens = [create_user(node.port, number) for number in range(run.scaled(USERS))]
        requests = build_requests(mix, tokens, rate * seconds)
        wait_for("the node to become idle", lambda: is_idle(node))

        payments_before, cpu_before, own_cpu_before = node.payments(), node.cpu_seconds(), time.process_time()
        outcome = send_at_rate(node.port, requests, rate, run.scaled(CONNECTIONS, 8))
        node_cpu, own_cpu = node.cpu_seconds() - cpu_before, time.process_time() - own_cpu_before

        purchases = len(outcome.latencies_ms[PURCHASE])
        wait_for("the acknowledged purchases to be paid", lambda: node.payments() - payments_before >= purchases)
        wait_for("the last holds to be booked", lambda: node.metric("marquee_group_holds") == 0)
        performance.require_seats(Client(node.port), held=0, booked=node.payments() - payments_before)

    succeeded = sum(map(len, outcome.latencies_ms.values()))
    label = f"Offered {rate:,} requests/s"
    figures: Figures = {
        # The time includes the last response, so the rate stays slightly below the offered one.
        Row(f"{label}: successful per second", at_least=0.99 * REQUESTS_PER_SECOND): succeeded / outcome.seconds,
        Row(f"{label}: rejected with 429 or 503", at_most=0): len(requests) - succeeded,
        Row(f"{label}: node CPU, cores", 2): node_cpu / outcome.seconds,
        Row(f"{label}: node CPU per successful request, µs"): node_cpu / succeeded * 1e6 if succeeded else None,
        # Near 1, the generator is the bottleneck and its delay counts as latency.
        Row(f"{label}: generator CPU, cores", 2): own_cpu / outcome.seconds,
    }
    for kind in mix:
        latencies_ms = sorted(outcome.latencies_ms[kind.name])
        target_ms = LATENCY_TARGET_MS if kind.name in KINDS_WITH_TARGET else math.inf
        name = f"{label}: {kind.name} ({kind.percent} %)"
        figures[Row(f"{name}, p50 ms", 1)] = percentile(latencies_ms, 0.5)
        figures[Row(f"{name}, p99 ms", 1, at_most=target_ms)] = percentile(latencies_ms, 0.99)
    return figures


def create_user(port: int, number: int) -> str:
    """Returns the access token of a new customer."""
    email = f"customer-{number}@example.com"
    Client(port).post("/v1/accounts", {"email": email, "password": DEMO_PASSWORD, "name": f"Customer {number}"}).json()
    return sign_in(port, email)


def build_requests(mix: list[Kind], tokens: list[str], count: int) -> list[tuple[str, bytes]]:
    """Returns the kind and the bytes of each request. Every hundred requests have the exact mix, in random order."""
    chance = random.Random(1)
    hundred = [kind for kind in mix for _ in range(kind.percent)]
    sent = {kind.name: 0 for kind in mix}
    requests: list[tuple[str, bytes]] = []
    while len(requests) < count:
        chance.shuffle(hundred)
        for kind in hundred:
            number = sent[kind.name]
            sent[kind.name] += 1
            head = f"{'POST' if kind.body else 'GET'} {kind.paths[number % len(kind.paths)]} HTTP/1.1\r\n"
            head += "host: 127.0.0.1\r\naccept-encoding: gzip\r\n"
            head += f"authorization: Bearer {tokens[number % len(tokens)]}\r\n"
            if kind.body:
                head += f"content-type: application/json\r\ncontent-length: {len(kind.body)}\r\n"
            requests.append((kind.name, f"{head}\r\n{kind.body}".encode()))
    return requests[:count]


def send_at_rate(port: int, requests: list[tuple[str, bytes]], rate: int, connection_count: int) -> Outcome:
    """Sends each request at its scheduled time. If no connection is free, the wait counts toward its latency."""
    latencies_ms: dict[str, list[float]] = {kind: [] for kind, _request in requests}
    with contextlib.ExitStack() as cleanup:
        poller = cleanup.enter_context(select.epoll())
        connections: dict[int, Connection] = {}
        for _ in range(connection_count):
            sock = cleanup.enter_context(socket.create_connection(("127.0.0.1", port)))
            poller.register(sock, select.EPOLLIN)
            connections[sock.fileno()] = Connection(sock)
        # Connections are used in turn, so that the node closes none as idle.
        free = deque(connections.values())
        start, sent, answered = time.monotonic(), 0, 0
        while answered < len(requests):
            due = min(len(requests), int((time.monotonic() - start) * rate) + 1)
            while free and sent < due:
                connection = free.popleft()
                connection.request = sent
                connection.sock.sendall(requests[sent][1])
                sent += 1
            can_send = bool(free) and sent < len(requests)
            ready = poller.poll(max(0, start + sent / rate - time.monotonic()) if can_send else 60)
            require(ready or can_send, "a request timed out")
            for descriptor, _events in ready:
                connection = connections[descriptor]
                data = connection.sock.recv(1 << 16)
                require(data, "the node closed a connection")
                connection.received += data
                if not is_complete(connection.received, SUCCEEDED + SHED):
                    continue
                if connection.received.startswith(SUCCEEDED):
                    latency = time.monotonic() - start - connection.request / rate
                    latencies_ms[requests[connection.request][0]].append(latency * 1e3)
                connection.received.clear()
                free.append(connection)
                answered += 1
        return Outcome(latencies_ms, time.monotonic() - start)


def percentile(ascending: list[float], share: float) -> float | None:
    return ascending[math.ceil(len(ascending) * share) - 1] if ascending else None
