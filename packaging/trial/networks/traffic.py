"""Clients and servers, as threads of this process."""

import collections
import contextlib
import os
import socket
import threading
from collections.abc import Callable, Iterator

from layouts import CHECKED, ECHO, NARROW, ONE_PACKET, WIDE, Cell, Layout
from network import inside, wait_for

PATIENCE = 120
DATAGRAMS = 6
DATAGRAM_BYTES = 600
DATA = os.urandom(200_000)

one_packet_arrivals: collections.Counter[bytes] = collections.Counter()


def spawn(work: Callable[..., None], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=work, args=arguments, daemon=True)
    thread.start()
    return thread


def receive(connection: socket.socket, size: int) -> bytearray:
    data = bytearray()
    while len(data) < size:
        part = connection.recv(size - len(data))
        if not part:
            raise ConnectionError("closed early")
        data += part
    return data


def echo_messages(connection: socket.socket) -> None:
    with connection, contextlib.suppress(OSError):
        while True:
            connection.sendall(receive(connection, int.from_bytes(receive(connection, 4), "big")))


def accept(listener: socket.socket) -> None:
    while True:
        spawn(echo_messages, listener.accept()[0])


def echo_datagrams(server: socket.socket) -> None:
    while True:
        data, [(level, kind, destination)], _, sender = server.recvmsg(2000, 100)
        server.sendmsg([data], [(level, kind, destination[:16] + bytes(4))], 0, sender)


def count_datagrams(server: socket.socket) -> None:
    while True:
        one_packet_arrivals[server.recv(2000)] += 1


def serve() -> None:
    with inside("servers"):
        for port in (WIDE, NARROW):
            spawn(accept, socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True))
        for port, work in ((ECHO, echo_datagrams), (ONE_PACKET, count_datagrams)):
            server = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
            server.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_RECVPKTINFO, 1)
            server.bind(("::", port))
            spawn(work, server)


def connect(cell: Cell, port: int) -> socket.socket:
    with inside("clients"):
        client = socket.socket(
            socket.AF_INET if cell.family == 4 else socket.AF_INET6,
            socket.SOCK_STREAM if port in (WIDE, NARROW) else socket.SOCK_DGRAM,
        )
    client.settimeout(PATIENCE)
    client.bind((cell.client(port), 0))
    client.connect((cell.vip, port))
    return client


def exchange(connection: socket.socket, size: int) -> None:
    connection.sendall(size.to_bytes(4, "big") + DATA[:size])
    assert receive(connection, size) == DATA[:size], "other bytes came back"


@contextlib.contextmanager
def step(what: str) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise AssertionError(f"{what}: {error}") from error


def transfer(cell: Cell, port: int = WIDE, size: int = len(DATA)) -> None:
    with step("TCP" if port == WIDE else "TCP with a smaller MTU"), connect(cell, port) as connection:
        exchange(connection, size)


def exercise(cell: Cell) -> None:
    """The traffic of a cell, which expected_counters describes."""
    transfer(cell, WIDE)
    transfer(cell, NARROW, 30_000)
    datagram = str(cell).encode().ljust(DATAGRAM_BYTES)
    singles = DATAGRAMS if ONE_PACKET in cell.ports else 0
    with step("UDP"), connect(cell, ECHO) as echoed, connect(cell, ONE_PACKET) as single:
        for _ in range(DATAGRAMS):
            if singles:
                single.send(datagram)
            echoed.send(datagram)
            assert echoed.recv(2000) == datagram, "another datagram came back"
    wait_for("each datagram to arrive once", lambda: one_packet_arrivals[datagram] == singles, PATIENCE)


def await_check(cell: Cell) -> None:
    """Listens only on the VIP, so a check of the server's own address does not count."""
    family = socket.AF_INET if cell.family == 4 else socket.AF_INET6
    with inside("servers"), socket.create_server((cell.vip, CHECKED), family=family) as listener:
        listener.settimeout(PATIENCE)
        listener.accept()[0].close()


def expected_counters(cell: Cell) -> dict[int, list[int]]:
    """For each server of a port: connections, and for UDP packets in and out, and bytes in and out."""
    size = DATAGRAM_BYTES + (28 if cell.family == 4 else 48)
    replies = DATAGRAMS if cell.method in ("NAT", "FNAT") else 0
    half = DATAGRAMS // 2
    return {
        WIDE: [1],
        NARROW: [1],
        ECHO: [1, DATAGRAMS, replies, DATAGRAMS * size, replies * size],
        ONE_PACKET: [half, half, 0, half * size, 0],
    }


@contextlib.contextmanager
def each(cells: list[Cell], work: Callable[[Cell], None]) -> Iterator[None]:
    """Runs the work for all cells beside the block, and fails with all that went wrong."""
    failures = []

    def attempt(cell: Cell) -> None:
        try:
            work(cell)
        except Exception as error:
            failures.append(f"{cell}: {error}")

    threads = [spawn(attempt, cell) for cell in cells]
    yield
    for thread in threads:
        thread.join()
    assert not failures, "\n".join(sorted(failures))


def for_each(cells: list[Cell], work: Callable[[Cell], None]) -> None:
    with each(cells, work):
        pass


@contextlib.contextmanager
def flowing(layouts: list[Layout]) -> Iterator[None]:
    """A connection of each cell talks during the block and has to survive it; then a new one has to work."""
    cells = [cell for layout in layouts for cell in layout.cells()]
    connections = {cell: connect(cell, WIDE) for cell in cells}
    for_each(cells, lambda cell: exchange(connections[cell], 100))
    over = threading.Event()

    def talk(cell: Cell) -> None:
        with step("the open connection"), connections[cell] as connection:
            while not over.is_set():
                exchange(connection, 2000)
                over.wait(len(cells) / 16)
            exchange(connection, 20_000)
        transfer(cell, WIDE, 20_000)

    with each(cells, talk):
        try:
            yield
        finally:
            over.set()
