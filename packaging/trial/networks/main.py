"""Runs in the guest of ../kernel: one daemon serves all layouts, and then devices change under traffic.

With --quick it takes some of the layouts, and leaves out full NAT, native XDP and whatever starts another daemon.
"""

import contextlib
import os
import re
import signal
import sys
import time
from collections.abc import Iterator

import network
import traffic
import vrf
from director import Director
from layouts import DIRECTOR, LAYOUTS, QUICK, STANDBY, Layout, block, checked_service, configuration, named, sync_with
from network import ip

TABLE = [layout for layout in LAYOUTS if layout.quick or not QUICK]
VMXNET3_HAS_XDP = [int(number) for number in re.findall(r"\d+", os.uname().release)] >= [6, 6]
XDP_CARDS: tuple[str, ...] = () if QUICK else ("xigb", "xvmx") if VMXNET3_HAS_XDP else ("xigb",)
COUNTER_ROW_BYTES = 48 * 2048
director = Director("director")
standby = Director("standby")
failures: list[str] = []


@contextlib.contextmanager
def check(what: str) -> Iterator[None]:
    begun = time.monotonic()
    try:
        yield
        print(f"ok  {what} ({time.monotonic() - begun:.0f} s)")
    except (AssertionError, OSError) as error:
        failures.append(what)
        print(f"FAILED  {what}", *str(error).splitlines()[:20], sep="\n  ")


@contextlib.contextmanager
def no_link_reset(but: tuple[str, ...] = ()) -> Iterator[None]:
    before = network.link_resets()
    yield
    reset = [card for card, count in network.link_resets().items() if count != before[card] and card not in but]
    assert not reset, f"these cards lost their link: {reset}"


def has_counters_for(cpus: int) -> bool:
    return (cpus + 1) * COUNTER_ROW_BYTES in director.map_sizes()


def start() -> None:
    with check("a start resets no link, except for native XDP"), no_link_reset(but=XDP_CARDS):
        xdp = "" if QUICK else block("lvs_settings", f"native_xdp {' '.join(XDP_CARDS)} bond0")
        director.configure(xdp + configuration(TABLE))
        director.start()
        director.await_serving(TABLE)
        director.yield_cpu()
        network.await_carriers()
        for card in XDP_CARDS:
            assert f"forwarding on {card} by xdp-native" in director.log(), f"{card} has no native XDP"
        assert QUICK or "arrive on member interfaces" in director.log(), "the bond's fallback is not reported"


def table() -> None:
    with check("the counters' memory goes by the one online CPU of four"):
        assert has_counters_for(1), f"the maps have {sorted(director.map_sizes())} bytes"
    for layout in TABLE:
        with check(layout.name):
            traffic.for_each(layout.cells(), traffic.exercise)
    with check("exact counters"):
        counted = director.counters()
        wrong = [
            f"{cell}, port {port}: {counted[cell.vip, port]} instead of {expected}"
            for layout in TABLE
            for cell in layout.cells()
            for port, expected in traffic.expected_counters(cell).items()
            if port in cell.ports
            and [row[: len(expected)] for row in counted[cell.vip, port]] != [expected] * len(cell.servers(port))
        ]
        assert not wrong, "\n".join(wrong)


def restore_addresses(layouts: list[Layout]) -> None:
    network.await_carriers()
    ip("director", *(line for layout in layouts for line in network.director_addresses(layout)))


def device_changes() -> None:
    [bonded] = named("VLANs on a bond")
    for member in ("member1", "member0"):
        with check(f"a bond changes to {member}"), traffic.flowing([bonded]):
            ip("director", f"link set bond0 type bond active_slave {member}")
    with check("a VLAN is deleted and made again"), traffic.flowing([bonded]):
        since = len(director.log())
        ip("director", f"link delete {bonded.back}", network.add_device(bonded.back))
        director.await_log(f"forwarding on {bonded.back} by", since=since)
        ip("director", f"link set {bonded.back} up")
        restore_addresses([bonded])
    on_cards = named("card and its VLAN", "priority tags")
    with check("the MTU changes"), traffic.flowing(on_cards):
        ip("director", "link set igb mtu 9000", "link set xvmx mtu 9000")
        network.await_carriers()
    with check("a link goes down and up"), traffic.flowing(on_cards):
        ip("director", "link set igb down", "link set igb mtu 1500 up", "link set xvmx mtu 1500")
        restore_addresses(on_cards)


def daemon_changes() -> None:
    layouts = named("card and its VLAN", "VRF", "XDP on two cards")
    checked = [cell for cell in named("VRF")[0].cells() if cell.method == "DR"]
    with check("a reload resets no link"), no_link_reset(), traffic.flowing(layouts):
        director.reload_with("".join(map(checked_service, checked)))
    with check("through_vip checks reach servers in a VRF"):
        traffic.for_each(checked, traffic.await_check)
    with check("a fallback from native XDP resets no link"), no_link_reset(), traffic.flowing(layouts):
        ip("director", network.add_device("xigb.7"))
        director.await_log("XDP stays attached but idle")
    with check("a restart after a crash inherits native XDP"), no_link_reset(), traffic.flowing(layouts):
        director.end(signal.SIGKILL)
        director.configure(configuration(layouts + [layout for layout in TABLE if layout.pair]))
        director.start()
        director.await_log("XDP stays attached but idle", "MASTER (priority 200)")
        ip("director", "link delete xigb.7")
        director.await_log("forwarding on xigb by xdp-native: inherited")


def hot_plug() -> None:
    layouts = named("card and its VLAN", "XDP on two cards")
    with check("a CPU is hot-plugged"), no_link_reset(), traffic.flowing(layouts):
        since = len(director.log())
        network.write("/sys/devices/system/cpu/cpu1/online", 1)
        director.await_log("forwarding on xigb by xdp-native", since=since)
        assert has_counters_for(2), "the plane has not grown"
    network.write("/sys/devices/system/cpu/cpu1/online", 0)


def failover() -> None:
    layouts = [layout for layout in TABLE if layout.pair]
    with check("a pair fails over"):
        standby.configure(configuration(layouts, STANDBY))
        standby.start()
        # Beside the verifier, the one emulated CPU is too slow for the time limit of the TLS handshake.
        standby.await_log(f"forwarding on {layouts[0].back} by")
        director.reload_with(sync_with(STANDBY))
        standby.reload_with(sync_with(DIRECTOR))
        standby.await_log("are in sync")
        director.await_serving(layouts)
        with traffic.flowing(layouts):
            standby.wait_for("the connections", lambda: standby.ask("ipvsadm", "-Lnc").count("ESTABLISHED") >= 8)
            # Not the cards: qemu keeps frames for a dead wire queued, and TCP does not resend what is queued.
            ip("director", f"link set {layouts[0].front} down", f"link set {layouts[0].back} down")
            standby.await_serving(layouts)
    standby.end(signal.SIGTERM)


def main() -> int:
    with check("the network"):
        network.build(TABLE)
        traffic.serve()
    for part in [start, table, device_changes] + ([] if QUICK else [daemon_changes, hot_plug, failover]):
        if not failures:
            part()
    if failures and director.process:
        print("", *director.log().splitlines()[-40:], sep="\n  ")
    with check("a stop resets no link, except for native XDP"), no_link_reset(but=XDP_CARDS):
        director.end(signal.SIGTERM)
    if not QUICK:
        vrf.elections(check)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
