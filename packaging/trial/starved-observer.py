"""Watches the guest of packaging/trial/starved from outside: starved-observer.py FOLDER.

For each row, it slows the guest's disk, and records the adverts, the backup's takeovers and /healthz.
"""

import http.client
import json
import socket
import struct
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path

MASTER = "192.0.2.11"
MASTER_DOWN_SECONDS = 0.9
VRRP = 112
SO_TIMESTAMPNS = 35
base = Path(sys.argv[1])
adverts: list[float] = []
answers: list[float | None] = []
observing = threading.Event()


def record_adverts() -> None:
    wire = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(0x800))
    wire.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
    while True:
        packet, extra, _, _ = wire.recvmsg(64, 64)
        if packet[9] == VRRP and packet[12:16] == socket.inet_aton(MASTER):
            seconds, nanos = struct.unpack("qq", extra[0][2])
            adverts.append(seconds + nanos / 1e9)


def ask_health() -> None:
    while observing.wait():
        began = time.monotonic()
        api = http.client.HTTPConnection(MASTER, 9180, timeout=5)
        try:
            api.request("GET", "/healthz")
            api.getresponse().read()
            answers.append(time.monotonic() - began)
        except (OSError, http.client.HTTPException):
            answers.append(None)
        api.close()
        # Nothing answers for the server, but the director gets a connection to forward.
        with socket.socket() as client:
            client.settimeout(1)
            client.connect_ex(("192.0.2.10", 80))


def throttle(operations: int) -> None:
    """Limits both drives together, as one disk. 0 lifts the limit."""
    with socket.socket(socket.AF_UNIX) as monitor:
        monitor.connect(str(base / "qmp"))
        lines = monitor.makefile("rw")
        unlimited = dict.fromkeys(["bps", "bps_rd", "bps_wr", "iops_rd", "iops_wr"], 0)
        commands: list[dict[str, object]] = [{"execute": "qmp_capabilities"}]
        for drive in ("virtio0", "virtio1"):
            limits = {**unlimited, "device": drive, "iops": operations, "group": "disk"}
            commands.append({"execute": "block_set_io_throttle", "arguments": limits})
        for command in commands:
            print(json.dumps(command), file=lines, flush=True)
            while "return" not in (reply := json.loads(lines.readline())):
                if "error" in reply:
                    sys.exit(f"qemu does not throttle the disk: {reply}")


def console() -> Iterator[str]:
    with (base / "console").open(errors="replace") as log:
        line = ""
        while line.strip() != "finished":
            line = ""
            while not line.endswith("\n"):
                line += log.readline()
                time.sleep(0 if line.endswith("\n") else 0.1)
            yield line.rstrip()


def takeovers() -> int:
    return (base / "backup.log").read_text().count("Entering MASTER STATE")


def main() -> int:
    for task in (record_adverts, ask_health):
        threading.Thread(target=task, daemon=True).start()
    failed, strict, name, before = False, False, "", 0
    for line in console():
        if line.startswith("begin "):
            strict, name, before = line.split()[1] == "must", line.split(" ", 2)[2], takeovers()
            adverts[:], answers[:] = [time.time()], []
            throttle(100)
            if name.startswith("sluice"):
                observing.set()
        elif line.startswith("end "):
            times, got, moves = [*adverts, time.time()], list(answers), takeovers() - before
            observing.clear()
            throttle(0)
            gap = max(b - a for a, b in zip(times, times[1:], strict=False))
            waits = [wait for wait in got if wait is not None]
            bad = strict and (moves > 0 or gap > MASTER_DOWN_SECONDS or not waits or len(waits) < len(got))
            failed |= bad
            print(
                f"{'FAILED' if bad else 'ok    '}  {name}: {line.split()[1]} OOM kills, longest gap {gap:.2f} s,",
                f"{moves} takeovers, /healthz {len(waits)} of {len(got)}, at most {max(waits, default=0):.2f} s",
            )
        elif line.startswith(("FAILED", "  ")):
            failed |= line.startswith("FAILED")
            print(line)
    return int(failed)


sys.exit(main())
