package dev.sluice.report.dump;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.GarpSettings;
import dev.sluice.config.model.vrrp.NotifyScripts;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VirtualMac;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Writes the section {@code < VRRP Topology >} of {@code keepalived.data}, which lists the state
 * and then the settings of every VRRP instance in keepalived's format. {@link KeepalivedDumpWriter}
 * calls it.
 */
final class VrrpInstanceDumpSection {
  private final KeepalivedDumpSnapshot input;
  private final DumpTextBuilder out;

  private VrrpInstanceDumpSection(KeepalivedDumpSnapshot input, DumpTextBuilder out) {
    this.input = input;
    this.out = out;
  }

  static void write(KeepalivedDumpSnapshot input, DumpTextBuilder out) {
    out.section("VRRP Topology");
    var text = new VrrpInstanceDumpSection(input, out);
    for (VrrpSnapshot.Instance i : input.vrrp().instances()) {
      input.configured(i).ifPresent(config -> text.instance(i, config));
    }
  }

  private void instance(VrrpSnapshot.Instance i, VrrpInstance config) {
    out.topLevel("VRRP Instance = " + i.name());
    out.property("VRRP Version", i.version());
    if (config.transport().ipv6()) {
      out.property("Using Native IPv6");
    }
    if (i.group() != null) {
      out.property("Sync group", i.group());
    }
    state(i, config);
    times(i, config);
    interfaceAndSource(i, config);
    garp(config.held().garp());
    election(i, config);
    authentication(i, config);
    addresses(i, config);
    unicast(config);
    out.list(
        "Virtual Routes", config.held().routes().stream().map(DumpValueFormatter::route).toList());
    out.list(
        "Virtual Rules", config.held().rules().stream().map(DumpValueFormatter::rule).toList());
    trackers(config);
    out.property(
        "Using smtp notification", DumpValueFormatter.yesOrNo(config.notification().smtpAlert()));
    NotifyScripts scripts = config.notification().scripts();
    out.property("Notify deleted", scripts.tellsDeleted() ? "Deleted" : "Fault");
    transitions(out, scripts, input);
    out.property("Notify priority changes", config.notification().priorityChanges());
  }

  private void state(VrrpSnapshot.Instance i, VrrpInstance config) {
    out.property("State", i.state());
    InetAddress master = i.master();
    if (i.state() == VrrpState.BACKUP) {
      out.property("Master router", master == null ? "0.0.0.0" : Addresses.text(master));
      out.property("Master priority", i.masterPriority());
      if (i.version() == 3) {
        double seconds = i.masterInterval().toNanos() / 1e9;
        out.property("Master advert int = " + String.format(Locale.ROOT, "%.2f sec", seconds));
      }
    }
    out.property(config.unicast() ? "Flags:" : "Flags: none");
    if (config.unicast()) {
      out.item("Using unicast");
    }
    out.property("Wantstate", i.state());
    out.property("Number of config faults", 0);
    boolean pending = i.state() == VrrpState.INIT;
    out.property("Number of interface and track script faults", pending ? 0 : i.faults().size());
    out.property("Number of track scripts init", pending ? i.faults().size() : 0);
  }

  private void times(VrrpSnapshot.Instance i, VrrpInstance config) {
    out.property("Last transition", DumpValueFormatter.timestamp(i.since(), input.zone()));
    Duration timer = i.timer();
    out.property(
        "Read timeout",
        timer == null
            ? "DISABLED"
            : DumpValueFormatter.timestamp(input.now().plus(timer), input.zone()));
    out.property("Master down timer", masterDownMicros(i, config) + " usecs");
  }

  private static long masterDownMicros(VrrpSnapshot.Instance i, VrrpInstance config) {
    return VrrpTimers.masterDownNanos(
            i.version(),
            i.effectivePriority(),
            i.masterInterval().toNanos(),
            config.timing().downTimerAdverts())
        / 1000;
  }

  private void interfaceAndSource(VrrpSnapshot.Instance i, VrrpInstance config) {
    VirtualMac vmac = config.link().vmac();
    String device = DumpValueFormatter.device(config);
    if (vmac != null) {
      boolean up = input.links().stream().anyMatch(l -> l.name().equals(device) && l.up());
      out.property(
          "Use "
              + (vmac.ipvlan() ? "IPVLAN" : "VMAC")
              + ", i/f name "
              + device
              + ", is_up = "
              + up
              + ", xmit_base = "
              + vmac.transmitOnBase());
    }
    if (!device.isEmpty()) {
      out.property(
          "Interface",
          vmac == null
              ? device
              : device + (vmac.ipvlan() ? ", ipvlan on " : ", vmac on ") + config.interfaceName());
    }
    if (config.link().vrf() != null) {
      out.property("VRF", config.link().vrf());
    }
    if (config.election().strict()) {
      out.property("Enforcing strict VRRP compliance");
    }
    if (!config.link().trackPrimary()) {
      out.property("VRRP interface tracking disabled");
    }
    if (config.adverts().skipCheckAdvAddr()) {
      out.property("Skip checking advert IP addresses");
    }
    if (i.source() != null) {
      out.property(
          "Using src_ip",
          Addresses.text(i.source()) + (fixedSource(config) ? " (from configuration)" : ""));
    }
    if (!config.unicast()) {
      out.property("Multicast address " + Addresses.text(config.transport().multicastGroup()));
    }
  }

  private static boolean fixedSource(VrrpInstance config) {
    return (config.unicast()
            ? config.transport().unicastSource()
            : config.transport().multicastSource())
        != null;
  }

  private void garp(GarpSettings garp) {
    out.property("Gratuitous ARP delay", garp.delay().toSeconds());
    out.property("Gratuitous ARP repeat", garp.repeat());
    out.property("Gratuitous ARP refresh", garp.refresh().toSeconds());
    out.property("Gratuitous ARP refresh repeat", garp.refreshRepeat());
    out.property("Gratuitous ARP lower priority delay", garp.lowerPrioDelay().toSeconds());
    out.property("Gratuitous ARP lower priority repeat", garp.lowerPrioRepeat());
  }

  private void election(VrrpSnapshot.Instance i, VrrpInstance config) {
    out.property("Down timer adverts", config.timing().downTimerAdverts());
    out.property(
        "Send advert after receive lower priority advert", !config.election().lowerPrioNoAdvert());
    out.property(
        "Send advert after receive higher priority advert",
        config.election().higherPrioSendAdvert());
    out.property("Virtual Router ID", i.virtualRouterId());
    out.property("Priority", i.basePriority());
    out.property("Effective priority", i.effectivePriority());
    out.property("Total priority", i.effectivePriority());
    out.property("Advert interval", interval(i.version(), i.advertInterval()));
    if (i.version() == 3 && !i.masterInterval().equals(i.advertInterval())) {
      out.property("Master advert interval", interval(3, i.masterInterval()));
    }
    out.property("Accept", DumpValueFormatter.enabled(config.held().accept()));
    out.property("Preempt", DumpValueFormatter.enabled(i.preempt()));
    if (config.timing().preemptDelay().isPositive()) {
      out.property("Preempt delay", seconds(config.timing().preemptDelay()) + " secs");
    }
    out.property(
        "Promote_secondaries", DumpValueFormatter.enabled(config.link().promoteSecondaries()));
  }

  private static String interval(int version, Duration interval) {
    return version == 2 ? interval.toSeconds() + " sec" : interval.toMillis() + " milli-sec";
  }

  private static String seconds(Duration span) {
    return span.toNanosPart() == 0
        ? Long.toString(span.toSeconds())
        : DumpValueFormatter.seconds(span);
  }

  private void authentication(VrrpSnapshot.Instance i, VrrpInstance config) {
    if (i.version() != 2) {
      return;
    }
    switch (config.adverts().authentication()) {
      case Authentication.None _ -> out.property("Authentication type", "none");
      case Authentication.Pass _ -> {
        out.property("Authentication type", "SIMPLE_PASSWORD");
        // Masked, as keepalived does since 2.4.
        out.property("Password", "********");
      }
      case Authentication.Ah _ -> out.property("Authentication type", "IPSEC_AH");
    }
  }

  private void addresses(VrrpSnapshot.Instance i, VrrpInstance config) {
    List<String> lines = addressLines(config, config.held().addresses(), i.addresses());
    if (!lines.isEmpty()) {
      out.property("Virtual IP (" + lines.size() + "):");
      lines.forEach(out::item);
    }
    out.list(
        "Virtual IP Excluded",
        addressLines(config, config.held().excludedAddresses(), i.excluded()));
  }

  /**
   * Returns a line for each configured address. The line ends in "set" if the address is on its
   * interface.
   */
  static List<String> addressLines(
      VrrpInstance config, List<VirtualAddress> configured, List<VrrpSnapshot.Address> running) {
    List<String> lines = new ArrayList<>();
    for (VirtualAddress a : configured) {
      boolean present =
          running.stream()
              .anyMatch(r ->
                  r.present()
                      && r.address().equals(a.address())
                      && r.prefixLength() == a.prefixLength());
      lines.add(
          DumpValueFormatter.address(a, DumpValueFormatter.addressDevice(config, a), present));
    }
    return lines;
  }

  private void unicast(VrrpInstance config) {
    if (!config.unicast()) {
      return;
    }
    out.property("Unicast TTL", config.transport().unicastTtl());
    out.property(
        "Check unicast src : "
            + DumpValueFormatter.yesOrNo(config.transport().checkUnicastSource()));
    out.list(
        "Unicast Peer",
        config.transport().unicastPeers().stream().map(VrrpInstanceDumpSection::peer).toList());
    out.property("Unicast checksum compatibility", "no");
  }

  private static String peer(UnicastPeer p) {
    return Addresses.text(p.address()) + " min_ttl " + p.minTtl() + " max_ttl " + p.maxTtl();
  }

  private void trackers(VrrpInstance config) {
    out.list(
        "Tracked interfaces",
        config.tracking().interfaces().stream()
            .map(t -> t.interfaceName() + weight(" weight ", t.weight(), t.reverse()))
            .toList());
    out.list(
        "Tracked scripts",
        config.tracking().scripts().stream()
            .map(t -> t.script() + weight(" weight ", t.weight(), t.reverse()))
            .toList());
    out.list("Tracked files", objects(config.tracking().files()));
    out.list("Tracked processes", objects(config.tracking().processes()));
    out.list(
        "Tracked BFDs",
        config.tracking().bfds().stream()
            .map(t -> t.name() + weight(": weight ", t.weight(), t.reverse()))
            .toList());
  }

  private static List<String> objects(List<TrackedObject> tracked) {
    return tracked.stream()
        .map(t -> t.name() + weight(", weight ", t.weight(), t.reverse()))
        .toList();
  }

  static String weight(String before, int weight, boolean reverse) {
    return before + weight + (reverse ? " reverse" : "");
  }

  /** Writes the {@code notify*} commands of an instance or a sync group. */
  static void transitions(
      DumpTextBuilder out, NotifyScripts scripts, KeepalivedDumpSnapshot input) {
    transition(out, "Backup", scripts.backup(), input);
    transition(out, "Master", scripts.master(), input);
    transition(out, "Fault", scripts.fault(), input);
    transition(out, "Stop", scripts.stop(), input);
    transition(out, "Deleted", scripts.deleted(), input);
    transition(out, "Master rx lower pri", scripts.masterRxLowerPri(), input);
    transition(out, "Generic", scripts.any(), input);
  }

  private static void transition(
      DumpTextBuilder out, String which, @Nullable Script script, KeepalivedDumpSnapshot input) {
    if (script != null) {
      out.property(
          which + " state transition script",
          script.quoted()
              + ", uid:gid "
              + DumpValueFormatter.uidAndGid(
                  script.user(), input.configuration().global().scripts().user()));
    }
  }
}
