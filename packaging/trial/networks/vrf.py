"""VRRP through VRFs: sluice and a second router, which is keepalived once tools/keepalived-13 has fetched it.

The VRF red has an instance of each kind. In blue, the source addresses are red's again, but on the VRF device.
"""

import os
import re
import signal
import socket
import subprocess
from collections.abc import Callable
from contextlib import AbstractContextManager

from director import Director
from network import inside, ip, wait_for, write

# That of Debian 12 refuses every instance without an interface.
KEEPALIVED = os.path.normpath(os.path.join(os.path.dirname(__file__), "../../../.build/keepalived-13/keepalived"))
NETWORKS = {4: "192.0.2.", 6: "2001:db8::"}
# The line that places an instance, whether it is unicast, and the interface of its address.
KINDS = [("vrf red", True, "eth0"), ("vrf blue", True, "eth1"), ("interface eth0", True, "eth0"),
         ("interface eth0", False, "eth0")]
VIPS = {f"{network}{101 + number}": kind[2] for network in NETWORKS.values() for number, kind in enumerate(KINDS)}
BLUE = {vip for vip, device in VIPS.items() if device == "eth1"}


class Keepalived(Director):
    def start(self) -> None:
        files = ["-f", f"{self.runtime}.conf", "-p", f"{self.runtime}.pid", "-r", f"{self.runtime}-vrrp.pid"]
        with inside(self.namespace), open(f"{self.runtime}.log", "w") as log:
            self.process = subprocess.Popen([KEEPALIVED, "-n", "-l", "-P", *files], stdout=log, stderr=log)


def configuration(host: int, priority: int) -> str:
    text = ""
    for family, network in NETWORKS.items():
        for number, (place, unicast, device) in enumerate(KINDS):
            lines = [place, "version 3", f"virtual_router_id {number + 1}", f"priority {priority}", "advert_int 2"]
            if unicast:
                lines += [f"unicast_src_ip {network}{host}", "unicast_peer {", f"{network}{3 - host}", "}"]
            lines += ["virtual_ipaddress {", f"{network}{101 + number} dev {device}", "}"]
            if (place, family) == ("vrf red", 4):
                lines += ["virtual_routes {", "198.51.100.0/24 dev eth0 vrf red", "}"]
            text += "\n".join([f"vrrp_instance v{family}_{number} {{", *lines, "}\n"])
    return text


def build(routers: list[Director]) -> None:
    first, second = (router.namespace for router in routers)
    lines = [f"netns add {first}", f"netns add {second}"]
    lines += [f"link add eth{n} netns {first} type veth peer name eth{n} netns {second}" for n in (0, 1)]
    subprocess.run(["ip", "-batch", "-"], input="\n".join(lines), text=True, check=True)
    for host, router in enumerate(routers, 1):
        with inside(router.namespace):
            for device in ("default", "eth0", "eth1"):
                write(f"/proc/sys/net/ipv6/conf/{device}/accept_dad", 0)
        ip(
            router.namespace,
            "link set lo up",
            "link add red up type vrf table 10",
            "link add blue up type vrf table 11",
            "link set eth0 master red up",
            "link set eth1 master blue up",
            f"address add {NETWORKS[4]}{host}/24 dev eth0",
            f"address add {NETWORKS[6]}{host}/64 dev eth0",
            f"address add 203.0.113.{host}/24 dev eth1",
            f"address add 2001:db8:1::{host}/64 dev eth1",
            *(f"address add {network}{host} dev blue" for network in NETWORKS.values()),
            f"route add {NETWORKS[4]}0/24 via 203.0.113.{3 - host} vrf blue",
            f"route add {NETWORKS[6]}/64 via 2001:db8:1::{3 - host} vrf blue",
        )


def held(router: Director) -> set[str]:
    return VIPS.keys() & re.split("[ /]", ip(router.namespace, "address show"))


def await_vips(router: Director, vips: set[str], other: Director) -> None:
    """The router has these addresses, and the other one the rest."""

    def settled() -> bool:
        for one in (router, other):
            assert not one.process or one.process.poll() is None, f"{one.namespace} has ended: {one.log()[-500:]}"
        return (held(router), held(other)) == (vips, VIPS.keys() - vips)

    try:
        wait_for("one master each", settled, 300)
    except AssertionError as error:
        state = [f"{one.namespace} has {sorted(held(one))}" for one in (router, other)]
        raise AssertionError("\n".join([str(error), *state, *router.log().splitlines()[-15:]])) from None


def assert_answers(client: Director) -> None:
    """The master's kernel refuses a connection to each address."""
    for vip in VIPS:
        with inside(client.namespace), socket.socket(socket.AF_INET6 if ":" in vip else socket.AF_INET) as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"blue" if vip in BLUE else b"red")
            probe.settimeout(60)
            try:
                probe.connect((vip, 9))
            except ConnectionRefusedError:
                continue
            except OSError as error:
                raise AssertionError(f"{vip}: {error}") from None


def elections(check: Callable[[str], AbstractContextManager[None]]) -> None:
    ours = Director("vrf1")
    peer = Keepalived("vrf2") if os.path.exists(KEEPALIVED) else Director("vrf2")
    name = "keepalived" if isinstance(peer, Keepalived) else "a second director"
    with check(f"VRRP in VRFs gives way to {name}"):
        build([ours, peer])
        ours.configure(configuration(1, 100))
        ours.start()
        await_vips(ours, set(VIPS), peer)
        assert "198.51.100.0/24" in ip(ours.namespace, "route show vrf red"), "the route is not in its VRF"
        peer.configure(configuration(2, 150))
        peer.start()
        await_vips(ours, set(), peer)
    with check(f"VRRP in VRFs preempts {name}"):
        ours.configure(configuration(1, 200))
        ours.ask("reload")
        await_vips(ours, set(VIPS), peer)
        assert_answers(peer)
    with check("only the instances of a VRF that is down fail over"):
        ip(ours.namespace, "link set blue down")
        await_vips(ours, VIPS.keys() - BLUE, peer)
    with check("VRRP in VRFs takes over from a master that stops"):
        ip(ours.namespace, "link set blue up", f"address replace {NETWORKS[6]}1 dev blue")
        await_vips(ours, set(VIPS), peer)
        ours.configure(configuration(1, 100))
        ours.ask("reload")
        await_vips(ours, set(), peer)
        peer.end(signal.SIGTERM)
        peer.process = None
        await_vips(ours, set(VIPS), peer)
    peer.end(signal.SIGTERM)
    ours.end(signal.SIGTERM)
