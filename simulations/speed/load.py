"""Sends prepared requests over many connections. `http.client` would be too slow to keep a node busy."""

import contextlib
import json
import math
import select
import socket
import time
from collections import deque
from dataclasses import dataclass, field

from figures import require
from node import Node
from pages import CONNECTIONS, is_complete

SUCCEEDED = (b"HTTP/1.1 200", b"HTTP/1.1 201", b"HTTP/1.1 202", b"HTTP/1.1 204")
SHED = (b"HTTP/1.1 429", b"HTTP/1.1 503")
# At this rate, every request is due at once.
CLOSED_LOOP = 1e12


@dataclass
class Connection:
    sock: socket.socket
    received: bytearray = field(default_factory=bytearray)
    # The index of the request in flight.
    request: int = 0


@dataclass(frozen=True)
class Outcome:
    # The latency of each successful request from its scheduled time, by its index.
    latencies_ms: dict[int, float]
    seconds: float
    node_cpu_seconds: float


def encode_request(method: str, path: str, headers: dict[str, str], body: object = None) -> bytes:
    text = "" if body is None else json.dumps(body)
    headers = {"host": "127.0.0.1", "accept-encoding": "gzip"} | headers
    if text:
        headers |= {"content-type": "application/json", "content-length": str(len(text))}
    lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    return f"{method} {path} HTTP/1.1\r\n{lines}\r\n{text}".encode()


def cost_us(node: Node, requests: list[bytes], connection_count: int = CONNECTIONS) -> float:
    """Sends the requests in a closed loop, and returns the node's CPU time for each. All must succeed."""
    outcome = send_at_rate(node, requests, CLOSED_LOOP, min(connection_count, len(requests)))
    require(len(outcome.latencies_ms) == len(requests), "the node rejected requests in a closed loop")
    return outcome.node_cpu_seconds / len(requests) * 1e6


def send_at_rate(node: Node, requests: list[bytes], rate: float, connection_count: int) -> Outcome:
    """Sends each request at its scheduled time. If no connection is free, the wait counts toward its latency."""
    latencies_ms: dict[int, float] = {}
    with contextlib.ExitStack() as cleanup:
        poller = cleanup.enter_context(select.epoll())
        connections: dict[int, Connection] = {}
        for _ in range(connection_count):
            sock = cleanup.enter_context(socket.create_connection(("127.0.0.1", node.port)))
            poller.register(sock, select.EPOLLIN)
            connections[sock.fileno()] = Connection(sock)
        # Accepting the connections must not count toward the requests.
        time.sleep(0.05)
        # Connections are used in turn, so that the node closes none as idle.
        free = deque(connections.values())
        cpu_before, start, sent, answered = node.exact_cpu_seconds(), time.monotonic(), 0, 0
        while answered < len(requests):
            due = min(len(requests), int((time.monotonic() - start) * rate) + 1)
            while free and sent < due:
                connection = free.popleft()
                connection.request = sent
                connection.sock.sendall(requests[sent])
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
                    latencies_ms[connection.request] = (time.monotonic() - start - connection.request / rate) * 1e3
                connection.received.clear()
                free.append(connection)
                answered += 1
        return Outcome(latencies_ms, time.monotonic() - start, node.exact_cpu_seconds() - cpu_before)


def percentile(ascending: list[float], share: float) -> float | None:
    return ascending[math.ceil(len(ascending) * share) - 1] if ascending else None
