"""The table: layouts of devices, by forwarding methods, by address families."""

import sys
from collections.abc import Iterable
from typing import NamedTuple

QUICK = "--quick" in sys.argv
# Full NAT has programs of its own, which take long to verify under emulation.
METHODS = ["DR", "TUN", "NAT"] + ([] if QUICK else ["FNAT"])
WIDE, NARROW, ECHO, ONE_PACKET, CHECKED = 80, 81, 53, 54, 82

# The last part of an address.
DIRECTOR, HOST, NARROW_SERVER, STANDBY, GATEWAY = 1, 2, 3, 4, 254


class Layout(NamedTuple):
    """The director's devices toward clients and servers. DEVICE.N is a VLAN, DEVICE-m a macvlan."""

    name: str
    front: str
    back: str
    quick: bool = False
    priority_tags: bool = False
    vrf: str = ""
    vmac: bool = False
    pair: bool = False

    @property
    def number(self) -> int:
        return LAYOUTS.index(self) + 1

    @property
    def has_vrrp(self) -> bool:
        return self.vmac or self.pair

    def outside(self, family: int, host: int) -> str:
        return address(family, self.number, 1, host)

    def inside(self, family: int, host: int) -> str:
        return address(family, self.number, 2, host)

    def cells(self, families: Iterable[int] = (4, 6)) -> list["Cell"]:
        return [Cell(self, method, family) for family in families for method in METHODS]


LAYOUTS = (
    Layout("two cards", "igb", "vmx"),
    Layout("one card", "vmx", "vmx"),
    Layout("card and its VLAN", "igb", "igb.20", quick=True),
    Layout("two VLANs", "igb.10", "igb.20"),
    Layout("double tags", "igb.100.10", "igb.100.20", quick=True),
    Layout("priority tags", "igb", "xvmx", quick=True, priority_tags=True),
    Layout("VLAN 0 device", "vmx.10", "vmx.0", priority_tags=True, vrf="blue"),
    Layout("bond", "bond0", "vmx"),
    Layout("VLANs on a bond", "bond0.10", "bond0.21", quick=True),
    Layout("bridge", "br0", "br0.20"),
    Layout("filtering bridge", "br1", "br1.20", quick=True),
    Layout("macvlans on a card and a VLAN", "igb-m", "igb.20-m"),
    Layout("macvlans on a bond and a bridge", "bond0-m", "br0-m", quick=True),
    Layout("VRF", "igb.30", "igb.40", vrf="red"),
    Layout("virtual MAC on a card", "igb", "vmx", vmac=True),
    Layout("virtual MAC on double tags", "igb.100.10", "igb.100.20", vmac=True),
    Layout("virtual MAC on a bond", "bond0", "bond0.20", vmac=True),
    Layout("virtual MAC on a bridge", "br0", "br0.20", vmac=True),
    Layout("virtual MAC on a filtering bridge", "br1.10", "br1.20", vmac=True),
    Layout("virtual MAC in a VRF", "igb.30", "igb.40", quick=True, vrf="red", vmac=True),
    Layout("pair on VLANs of a bond", "bond0.50", "bond0.60", pair=True),
    Layout("XDP on two cards", "xigb", "xvmx"),
    Layout("XDP and a VLAN", "xigb", "bond0.20"),
    Layout("XDP with priority tags", "xigb", "igb.20", priority_tags=True),
)


class Cell(NamedTuple):
    """Each has addresses of its own, so that it cannot profit from a path MTU that another has learned."""

    layout: Layout
    method: str
    family: int

    @property
    def vip(self) -> str:
        return self.layout.outside(self.family, 100 + METHODS.index(self.method))

    @property
    def ports(self) -> list[int]:
        """Full NAT cannot have ops."""
        return [WIDE, NARROW, ECHO] + ([] if self.method == "FNAT" else [ONE_PACKET])

    def client(self, port: int) -> str:
        return self.layout.outside(self.family, (20 if port == NARROW else 10) + METHODS.index(self.method))

    def servers(self, port: int) -> list[str]:
        hosts = {NARROW: [NARROW_SERVER], ONE_PACKET: [HOST, NARROW_SERVER]}.get(port, [HOST])
        return [self.layout.inside(self.family, host) for host in hosts]

    def __str__(self) -> str:
        return f"{self.layout.name}, {self.method}, IPv{self.family}"


def address(family: int, number: int, side: int, host: int) -> str:
    return f"10.{number}.{side}.{host}" if family == 4 else f"fd00:{number}:{side}::{host}"


def with_prefix(text: str) -> str:
    return text + ("/64" if ":" in text else "/24")


def named(*names: str) -> list[Layout]:
    return [layout for layout in LAYOUTS if layout.name in names]


def block(head: str, *lines: str) -> str:
    return "\n".join([head + " {", *lines, "}\n"])


def instance(layout: Layout, family: int, priority: int) -> str:
    addresses = [cell.vip for cell in layout.cells([family])]
    if family == 6:
        addresses.insert(0, f"fe80::{layout.number}/64")
    if layout.pair:
        addresses.append(f"{layout.inside(family, GATEWAY)} dev {layout.back}")
    return block(
        f"vrrp_instance i{layout.number}v{family}",
        f"interface {layout.front}",
        f"virtual_router_id {layout.number}",
        f"priority {priority}",
        "advert_int 3",
        f"use_vmac vmac{layout.number}v{family}" if layout.vmac else "",
        block("virtual_ipaddress", *addresses),
    )


def service(cell: Cell, port: int) -> str:
    return block(
        f"virtual_server {cell.vip} {port}",
        "lb_algo rr",
        f"lb_kind {cell.method}",
        "protocol TCP" if port in (WIDE, NARROW) else "protocol UDP",
        "ops" if port == ONE_PACKET else "",
        *(block(f"real_server {server} {port}") for server in cell.servers(port)),
    )


def checked_service(cell: Cell) -> str:
    check = block("TCP_CHECK", "through_vip", f"bind_if {cell.layout.vrf}")
    servers = [block(f"real_server {server} {CHECKED}", check) for server in cell.servers(CHECKED)]
    settings = ["lb_algo rr", "lb_kind DR", "protocol TCP", "delay_loop 5"]
    return block(f"virtual_server {cell.vip} {CHECKED}", *settings, *servers)


def sync_with(host: int) -> str:
    peers = [f"peer {layout.outside(4, host)}" for layout in LAYOUTS if layout.pair]
    return block("connection_sync", "key /run/sync.key", *peers)


def configuration(layouts: list[Layout], host: int = DIRECTOR) -> str:
    blocks = [block("lvs_settings", "connections 65536")]  # less to sweep each second
    for layout in layouts:
        if layout.has_vrrp:
            blocks += [instance(layout, family, 200 if host == DIRECTOR else 100) for family in (4, 6)]
        blocks += [service(cell, port) for cell in layout.cells() for port in cell.ports]
    return "".join(blocks)
