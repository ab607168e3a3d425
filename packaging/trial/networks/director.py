"""A daemon of the checkout in a namespace of the guest."""

import contextlib
import glob
import os
import re
import subprocess
from collections.abc import Callable

from layouts import Layout
from network import inside, ip, read, run, wait_for, write

SLUICE = os.path.normpath(os.path.join(os.path.dirname(__file__), "../kernel-sluice"))
VRRP_NICE = -20


class Director:
    def __init__(self, namespace: str) -> None:
        self.namespace = namespace
        self.runtime = f"/run/{namespace}"
        self.process: subprocess.Popen[bytes] | None = None

    def configure(self, text: str) -> None:
        write(f"{self.runtime}.conf", text)

    def reload_with(self, more: str) -> None:
        self.configure(read(f"{self.runtime}.conf") + more)
        self.ask("reload")

    def start(self) -> None:
        command = [SLUICE, "run", "-f", f"{self.runtime}.conf", "--runtime-dir", self.runtime]
        with inside(self.namespace), open(f"{self.runtime}.log", "w") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)

    def end(self, signal: int) -> None:
        if self.process:
            self.process.send_signal(signal)
            self.process.wait(300)

    def ask(self, *words: str) -> str:
        return run(self.namespace, SLUICE, *words, "--runtime-dir", self.runtime)

    def log(self) -> str:
        return read(f"{self.runtime}.log")

    def wait_for(self, what: str, condition: Callable[[], bool]) -> None:
        def holds() -> bool:
            assert self.process and self.process.poll() is None, "the daemon has ended"
            return condition()

        wait_for(what, holds)

    def await_log(self, *texts: str, since: int = 0) -> None:
        self.wait_for(str(texts), lambda: all(map(self.log()[since:].__contains__, texts)))

    def await_serving(self, layouts: list[Layout]) -> None:
        devices = [device for layout in layouts for device in (layout.front, layout.back)]
        devices += [f"vmac{layout.number}v{family}" for layout in layouts if layout.vmac for family in (4, 6)]
        self.await_log(*(f"forwarding on {device} by" for device in devices))
        vips = {cell.vip for layout in layouts for cell in layout.cells()}
        self.wait_for("the VIPs", lambda: vips <= set(re.split("[ /]", ip(self.namespace, "address show"))))

    def yield_cpu(self) -> None:
        """The daemon raises its priority, and its periodic work would starve the clients of the one CPU."""
        assert self.process
        for thread in os.listdir(f"/proc/{self.process.pid}/task"):
            with contextlib.suppress(ProcessLookupError):
                if os.getpriority(os.PRIO_PROCESS, int(thread)) != VRRP_NICE:
                    os.setpriority(os.PRIO_PROCESS, int(thread), 10)

    def map_sizes(self) -> set[int]:
        assert self.process
        sizes: set[int] = set()
        for path in glob.glob(f"/proc/{self.process.pid}/fdinfo/*"):
            with contextlib.suppress(FileNotFoundError):
                sizes.update(map(int, re.findall(r"value_size:\s*(\d+)", read(path))))
        return sizes

    def counters(self) -> dict[tuple[str, int], list[list[int]]]:
        """The rows of each service's servers, by VIP and port."""
        services: dict[tuple[str, int], list[list[int]]] = {}
        servers: list[list[int]] = []
        for line in self.ask("ipvsadm", "-Ln", "--stats", "--exact").splitlines()[3:]:
            kind, endpoint, *numbers = line.split()
            if kind == "->":
                servers.append([int(number) for number in numbers])
            else:
                vip, port = endpoint.rsplit(":", 1)
                servers = services[vip.strip("[]"), int(port)] = []
        return services
