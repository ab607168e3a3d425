"""Builds the guest's network. Starting a program is slow under emulation, so commands go in batches."""

import contextlib
import ctypes
import glob
import os
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator
from typing import TextIO

from layouts import DIRECTOR, GATEWAY, HOST, NARROW, NARROW_SERVER, STANDBY, WIDE, Layout, with_prefix

NAMESPACES = ("director", "standby", "wires", "clients", "servers")
SYSCTLS = {
    "ipv4/conf/all/arp_ignore": 1,
    "ipv4/conf/all/arp_announce": 2,
    "ipv6/conf/default/accept_dad": 0,
    "ipv6/conf/default/router_solicitations": 0,
    "ipv6/conf/all/keep_addr_on_down": 1,
}
FORWARDING = {"ipv4/ip_forward": 1, "ipv6/conf/all/forwarding": 1}
LIBC = ctypes.CDLL(None, use_errno=True)


def read(path: str) -> str:
    with open(path, errors="replace") as file:
        return file.read()


def write(path: str, value: object) -> None:
    with open(path, "w") as file:
        file.write(str(value))


def wait_for(what: str, condition: Callable[[], bool], seconds: int = 900) -> None:
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, f"waited {seconds} s for {what}"
        time.sleep(1)


@contextlib.contextmanager
def inside(namespace: str) -> Iterator[None]:
    """Puts the calling thread into a network namespace."""

    def enter(file: TextIO) -> None:
        if LIBC.setns(file.fileno(), 0):
            raise OSError(ctypes.get_errno(), "setns")

    with open("/proc/thread-self/ns/net") as home, open(f"/run/netns/{namespace}") as there:
        enter(there)
        try:
            yield
        finally:
            enter(home)


def run(namespace: str, *command: str, lines: Iterable[str] = ()) -> str:
    with inside(namespace):
        text = "".join(line + "\n" for line in lines)
        done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=900)
    assert done.returncode == 0, f"{' '.join(command)} in {namespace}: {done.stderr}"
    return done.stdout


def ip(namespace: str, *lines: str) -> str:
    return run(namespace, "ip", "-batch", "-", lines=lines)


def cards() -> dict[str, str]:
    """The director's cards, each with its wire."""
    lines = read(os.path.join(os.path.dirname(__file__), "cards")).splitlines()
    return {name: wire for name, _, wire in (line.split() for line in lines if not line.startswith("#"))}


def plug_cards() -> None:
    """Finds the cards by the MACs that ../kernel has given them."""
    present = {read(path).strip(): path.split("/")[-2] for path in glob.glob("/sys/class/net/*/address")}
    lines = [f"netns add {name}" for name in NAMESPACES]
    subprocess.run(["ip", "-batch", "-"], input="\n".join(lines), text=True, check=True)
    for namespace in NAMESPACES:
        with inside(namespace):
            for name, value in (SYSCTLS | (FORWARDING if namespace in ("director", "standby") else {})).items():
                write(f"/proc/sys/net/{name}", value)
    with inside("wires"):
        write("/proc/sys/net/ipv6/conf/default/disable_ipv6", 1)
    lines = []
    for number, (name, wire) in enumerate(cards().items()):
        lines.append(f"link set {present[f'02:00:00:00:00:0{number}']} netns director name {name}")
        if other_end := present.get(f"02:00:00:00:01:0{number}"):
            lines.append(f"link set {other_end} netns wires name {wire} up")
    subprocess.run(["ip", "-batch", "-"], input="\n".join(lines), text=True, check=True)


def add_device(name: str) -> str:
    if name.endswith("-m"):
        return f"link add {name} link {name[:-2]} type macvlan"
    lower, tag = name.rsplit(".", 1)
    return f"link add {name} link {lower} type vlan id {tag} protocol {'802.1ad' if tag == '100' else '802.1Q'}"


def add_devices(names: Iterable[str]) -> list[str]:
    """Commands for the VLANs and macvlans among these, lower ones first."""
    stack = {name[:end] for name in names for end, letter in enumerate(name + ".") if letter in ".-"}
    stacked = sorted(name for name in stack if "." in name or "-" in name)
    return [line for name in stacked for line in (add_device(name), f"link set {name} up")]


def wire_of(device: str) -> str:
    return device.removesuffix("-m").removesuffix(".0")


def director_addresses(layout: Layout, host: int = DIRECTOR) -> Iterator[str]:
    """Commands for addresses, and for the routes with a smaller MTU. They can be repeated."""
    vrf = f"vrf {layout.vrf}" if layout.vrf else ""
    for family in (4, 6):
        yield f"address replace {with_prefix(layout.outside(family, host))} dev {layout.front}"
        yield f"address replace {with_prefix(layout.inside(family, host))} dev {layout.back}"
        source = f"src {layout.inside(family, host)}" if family == 4 else ""
        yield f"route replace {layout.inside(family, NARROW_SERVER)} dev {layout.back} {vrf} {source} mtu lock 1400"
    for cell in layout.cells():
        yield f"route replace {cell.client(NARROW)} dev {layout.front} {vrf} mtu lock 1300"
        if not layout.has_vrrp:
            yield f"address replace {cell.vip} dev {layout.front}"


def build_director(layouts: list[Layout]) -> None:
    lines = [
        "link add bond0 type bond mode active-backup miimon 500",
        "link add br0 type bridge mcast_snooping 0",
        "link add br1 type bridge mcast_snooping 0 vlan_filtering 1",
        "link add red up type vrf table 10",
        "link add blue up type vrf table 11",
    ]
    lines += [f"link set {card} master {wire}" for card, wire in cards().items() if card != wire]
    lines += [f"link set {name} up" for name in ("lo", *cards(), "bond0", "br0", "br1")]
    lines += add_devices([device for layout in layouts for device in (layout.front, layout.back)])
    for layout in layouts:
        lines += [f"link set {device} master {layout.vrf}" for device in (layout.front, layout.back) if layout.vrf]
        lines += director_addresses(layout)
    ip("director", *lines)
    vlans = [f"vlan add vid {vid} dev {device}" for vid in (10, 20) for device in ("port1", "br1 self")]
    run("director", "bridge", "-batch", "-", lines=vlans)


def build_wires(layouts: list[Layout]) -> None:
    lines = add_devices([wire_of(device) for layout in layouts for device in (layout.front, layout.back)])
    for layout in layouts:
        for device, namespace in ((layout.front, "clients"), (layout.back, "servers")):
            name = f"net{layout.number}"
            lines.append(f"link add {name} link {wire_of(device)} netns {namespace} type macvlan mode bridge")
            if layout.pair:
                lines.append(f"link add spare link {device} type macvlan mode bridge")
                lines.append(f"link set spare netns standby name {device} up")
    ip("wires", *lines, "link add direct netns clients type veth peer name direct netns servers")
    for layout in layouts:
        if layout.pair:
            ip("standby", "link set lo up", *director_addresses(layout, STANDBY))


def build_hosts(layouts: list[Layout]) -> None:
    """Replies from a VIP, with DR and TUN, go to the clients by a link of their own."""
    both = [f"link set {name} up" for name in ("lo", "direct", *(f"net{layout.number}" for layout in layouts))]
    clients = [*both, "address add fe80::c/64 dev direct"]
    servers = [*both, "link set tunl0 up", "link set ip6tnl0 up"]
    servers += [f"route add {net} via inet6 fe80::c dev direct table 100" for net in ("10.0.0.0/8", "fd00::/16")]
    for layout in layouts:
        device = f"dev net{layout.number}"
        for family in (4, 6):
            for host in (HOST, NARROW_SERVER):
                servers.append(f"address add {with_prefix(layout.inside(family, host))} {device}")
            gateway = layout.inside(family, GATEWAY if layout.pair else DIRECTOR)
            servers.append(f"route add {with_prefix(layout.outside(family, 0))} via {gateway}")
            if layout.vrf:  # replies to through_vip checks
                servers.append(f"route add throw {with_prefix(layout.inside(family, 0))} table 100")
        for cell in layout.cells():
            clients += [f"address add {with_prefix(cell.client(port))} {device}" for port in (WIDE, NARROW)]
            if cell.method in ("DR", "TUN"):
                servers.append(f"address add {cell.vip} dev lo")
    ip("clients", *clients)
    ip("servers", *servers)
    for family in (4, 6):
        rules = [f"rule add from {with_prefix(layout.outside(family, 0))} iif lo table 100" for layout in layouts]
        run("servers", "ip", f"-{family}", "-batch", "-", lines=rules)


def tag_priorities(layouts: list[Layout]) -> None:
    for namespace in ("clients", "servers"):
        lines = []
        for layout in layouts:
            if layout.priority_tags:
                lines.append(f"qdisc add dev net{layout.number} clsact")
                lines.append(f"filter add dev net{layout.number} egress matchall action vlan push id 0 priority 3")
        run(namespace, "tc", "-batch", "-", lines=lines)


def build(layouts: list[Layout]) -> None:
    plug_cards()
    build_wires(layouts)
    build_director(layouts)
    build_hosts(layouts)
    tag_priorities(layouts)
    await_carriers()


def await_carriers() -> None:
    wait_for("carriers", lambda: "NO-CARRIER" not in ip("director", "link show"))


def link_resets() -> dict[str, str]:
    """How often each card has lost its carrier."""
    files = [f"/sys/class/net/{card}/carrier_down_count" for card in cards()]
    return dict(zip(cards(), run("director", "ip", "netns", "exec", "director", "cat", *files).split()))
