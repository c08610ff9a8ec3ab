"""PostgreSQL and etcd on the same machine, for comparison."""

import contextlib
import json
import os
import re
import shutil
import signal
from pathlib import Path

from figures import Figures, Row, Run, Unavailable, require, wait_for
from processes import cpu_seconds, workspace

POSTGRES_BIN = Path("/usr/lib/postgresql/15/bin")
POSTGRES_CLIENTS = 64
SCHEMA = """
CREATE TABLE seats (id integer PRIMARY KEY, is_booked boolean NOT NULL DEFAULT false);
CREATE TABLE orders (id bigserial PRIMARY KEY, email text NOT NULL, amount integer NOT NULL, placed_at timestamptz);
CREATE INDEX ON orders (email);
CREATE TABLE tickets (seat_id integer PRIMARY KEY REFERENCES seats, order_id bigint NOT NULL REFERENCES orders);
CREATE SEQUENCE next_seat;
INSERT INTO seats SELECT generate_series(1, {seats});
ANALYZE;
"""
# A sequence hands out the seats, so buyers never contend for a row. There is no hold, payment, signature or HTTP.
BOOKING = r"""
BEGIN;
UPDATE seats SET is_booked = true WHERE id = (SELECT nextval('next_seat')) AND NOT is_booked RETURNING id AS seat \gset
INSERT INTO orders (email, amount, placed_at) VALUES (:seat || '@example.org', 6000, now()) RETURNING id AS sale \gset
INSERT INTO tickets VALUES (:seat, :sale);
COMMIT;
"""
POSTGRES_CPU = Row("PostgreSQL 15: server CPU per booking transaction, µs")
CONSENSUS_CALLERS = 64


def measure_postgres(run: Run) -> Figures:
    if not all((POSTGRES_BIN / name).exists() for name in ("initdb", "pgbench", "psql")):
        raise Unavailable("it needs the package postgresql-15")
    per_client = run.scaled(400)
    bookings = per_client * POSTGRES_CLIENTS
    with workspace() as space:
        # PostgreSQL refuses to run as root. Only the owner can enter the directory, and so reach the socket.
        as_user = []
        if os.geteuid() == 0:
            shutil.chown(space.directory, "postgres")
            as_user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "--"]
        data, script = space.directory / "data", space.directory / "booking.sql"
        script.write_text(BOOKING)
        space.run(*as_user, POSTGRES_BIN / "initdb", "--auth=trust", "--username=benchmark", "--no-sync", data)
        listen = ["-k", space.directory, "-p", 5432, "-c", "listen_addresses="]
        server = space.start(*as_user, POSTGRES_BIN / "postgres", "-D", data, *listen)
        connect = ["--host", space.directory, "--port", 5432, "--username", "benchmark"]

        def query(sql: str) -> bytes:
            return space.run(POSTGRES_BIN / "psql", *connect, "--no-psqlrc", "-At", "-c", sql, "postgres")

        try:
            wait_for("PostgreSQL to start", lambda: space.start(POSTGRES_BIN / "pg_isready", *connect).wait() == 0)
            query(SCHEMA.format(seats=bookings))
            load = ["--no-vacuum", "--protocol=prepared", "--client", POSTGRES_CLIENTS, "--transactions", per_client]
            cpu_before = server_cpu_seconds(server.pid)
            output = space.run(POSTGRES_BIN / "pgbench", *connect, *load, "--file", script, "postgres").decode()
            sold = int(query("SELECT count(*) FROM tickets JOIN seats ON id = seat_id WHERE is_booked"))
            cpu = server_cpu_seconds(server.pid) - cpu_before
        finally:
            # Unlike SIGKILL, a fast shutdown releases the shared memory.
            server.send_signal(signal.SIGINT)
            server.wait()
    require(sold == bookings, f"PostgreSQL sold {sold} of {bookings} seats")
    [rate] = re.findall(r"^tps = ([\d.]+)", output, re.MULTILINE)
    return {
        POSTGRES_CPU: cpu / bookings * 1e6,
        Row("PostgreSQL 15: booking transactions per second"): float(rate),
    }


def server_cpu_seconds(pid: int) -> float:
    """Returns the CPU time of the server and its child processes, whether they are running or have exited."""
    while True:
        children = child_ids(pid)
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            seconds = sum(map(cpu_seconds, [pid, *children]))
            # A child that exited meanwhile may have been counted twice, or not at all.
            if child_ids(pid) == children:
                return seconds


def child_ids(parent: int) -> set[int]:
    children = set()
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if int(stat.read_bytes().rpartition(b")")[2].split()[1]) == parent:
                children.add(int(stat.parent.name))
    return children


def measure_etcd(run: Run) -> Figures:
    if not shutil.which("etcd"):
        raise Unavailable("it needs the package etcd-server")
    # Each hold takes a seat, so the number of stadiums grows with the duration.
    seconds = run.scaled(3)
    flags = [
        "--json",
        "--work",
        "hold",
        "--callers",
        CONSENSUS_CALLERS,
        "--seconds",
        seconds,
        "--stadiums",
        3 * seconds,
    ]
    with workspace() as space:
        results = json.loads(space.run(*run.simulate("consensus"), *flags))
    return {
        Row(f"Three replicas, {CONSENSUS_CALLERS} callers, commits per second ({result['what']})"): result["per_second"]
        for result in results
    }
