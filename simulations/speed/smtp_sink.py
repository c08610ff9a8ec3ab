"""The SMTP server of all scripts. They also run old releases, so they cannot use a server inside `marquee`."""

import asyncio
import contextlib
import socket
import threading
from collections.abc import Callable


def start(on_email: Callable[[bytes, bytes], object], port: int = 0) -> int:
    """Accepts every e-mail on a thread, and returns the port. `on_email` gets the `RCPT` line and the message."""

    async def converse(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        recipient = b""
        writer.write(b"220 localhost\r\n")
        with contextlib.closing(writer), contextlib.suppress(ConnectionError, asyncio.IncompleteReadError):
            async for command in reader:
                match command[:4].upper():
                    case b"RCPT":
                        recipient = command
                    case b"DATA":
                        writer.write(b"354 Send the message\r\n")
                        message = await reader.readuntil(b"\r\n.\r\n")
                        on_email(recipient, message.removesuffix(b".\r\n").replace(b"\r\n.", b"\r\n"))
                    case b"QUIT":
                        writer.write(b"221 Closing\r\n")
                        return
                writer.write(b"250 OK\r\n")

    async def serve() -> None:
        server = await asyncio.start_server(converse, sock=listener, limit=16 << 20, backlog=1024)
        await server.serve_forever()

    listener = socket.create_server(("127.0.0.1", port))
    threading.Thread(target=lambda: asyncio.run(serve()), daemon=True).start()
    return int(listener.getsockname()[1])
