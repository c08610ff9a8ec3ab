"""Loopback servers that count what a node sends. Each runs as a process of its own.

    counters.py smtp           accepts every e-mail; counts the recipients that `simulate onsale` made up, and duplicates
    counters.py relay PORT     forwards connections to PORT; counts HTTP/1.1 requests
    counters.py limit PORT N   forwards N requests per second to PORT; rejects and counts the others

The first line of output is the server's port. Each line of input is answered with the counts as JSON.
"""

import asyncio
import contextlib
import json
import sys
import time
from collections import deque
from functools import partial

import smtp_sink
from balancer import read_message

REQUEST_LINE_END = b" HTTP/1.1\r\n"
RATE_LIMITED = b'{"error": {"code": "rate_limited", "message": "Too many requests."}}'
counts = {"buyers": 0, "duplicates": 0, "requests": 0, "rejected": 0}
buyers: set[bytes] = set()


def count_email(recipient: bytes, _message: bytes) -> None:
    if b"<buyer-" in recipient:
        counts["duplicates" if recipient in buyers else "buyers"] += 1
        buyers.add(recipient)


async def relay(port: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    responses, requests = await asyncio.open_connection("127.0.0.1", port)
    await asyncio.gather(copy(reader, requests), copy(responses, writer))


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    tail = b""
    with contextlib.closing(writer), contextlib.suppress(ConnectionError):
        while data := await reader.read(1 << 16):
            writer.write(data)
            # The marker may straddle two reads. A status line does not contain it.
            window = tail + data
            counts["requests"] += window.count(REQUEST_LINE_END)
            tail = window[1 - len(REQUEST_LINE_END) :]


async def limit(port: int, recent: deque[float], reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """`recent` holds the times of the latest forwarded requests, and its capacity is the limit per second."""
    responses, requests = await asyncio.open_connection("127.0.0.1", port)
    closed = contextlib.suppress(ConnectionError, asyncio.IncompleteReadError)
    with contextlib.closing(writer), contextlib.closing(requests), closed:
        while True:
            request = await read_message(reader)
            if len(recent) == recent.maxlen and time.monotonic() - recent[0] < 1:
                counts["rejected"] += 1
                writer.write(b"HTTP/1.1 429 Too Many Requests\r\ncontent-length: %d\r\n\r\n" % len(RATE_LIMITED))
                writer.write(RATE_LIMITED)
            else:
                recent.append(time.monotonic())
                requests.write(request.raw)
                writer.write((await read_message(responses)).raw)


async def main() -> None:
    if sys.argv[1] == "smtp":
        print(smtp_sink.start(count_email), flush=True)
    else:
        handler = partial(relay, int(sys.argv[2]))
        if sys.argv[1] == "limit":
            handler = partial(limit, int(sys.argv[2]), deque(maxlen=int(sys.argv[3])))
        server = await asyncio.start_server(handler, "127.0.0.1", 0, limit=16 << 20, backlog=1024)
        print(server.sockets[0].getsockname()[1], flush=True)
    while await asyncio.to_thread(sys.stdin.readline):
        print(json.dumps(counts), flush=True)


if __name__ == "__main__":
    asyncio.run(main())
