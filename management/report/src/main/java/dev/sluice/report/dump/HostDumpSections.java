package dev.sluice.report.dump;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Writes the sections of {@code keepalived.data} that describe the host: the static addresses,
 * routes and rules, and the network interfaces. {@link KeepalivedDumpWriter} calls it.
 */
final class HostDumpSections {
  private HostDumpSections() {}

  /**
   * Writes a section each for the static addresses, routes, rules and track groups. Empty sections
   * are left out.
   */
  static void statics(KeepalivedDumpSnapshot input, DumpTextBuilder out) {
    var statics = input.configuration().statics();
    section(
        out,
        "Static Addresses",
        statics.addresses().stream()
            .map(a -> DumpValueFormatter.address(a, a.device(), true))
            .toList());
    section(
        out, "Static Routes", statics.routes().stream().map(DumpValueFormatter::route).toList());
    section(out, "Static Rules", statics.rules().stream().map(DumpValueFormatter::rule).toList());
    var groups = input.configuration().trackers().groups();
    if (!groups.isEmpty()) {
      out.section("Static Track groups");
      groups.forEach(g -> {
        out.topLevel("Static Track Group = " + g.name());
        out.list("VRRP member instances", g.instances());
      });
    }
  }

  private static void section(DumpTextBuilder out, String title, List<String> items) {
    if (!items.isEmpty()) {
      out.section(title);
      items.forEach(out::item);
    }
  }

  static void interfaces(KeepalivedDumpSnapshot input, DumpTextBuilder out) {
    out.section("Interfaces");
    for (Link l : input.links()) {
      out.topLevel("Name = " + l.name());
      out.property("index", l.index());
      out.property("IPv4 address", first(input, l, true));
      out.property("IPv6 address", first(input, l, false));
      if (l.mac() != null && !l.loopback()) {
        out.property("MAC", l.mac());
        out.property("MAC broadcast", "ff:ff:ff:ff:ff:ff");
      }
      out.property(
          "State",
          (l.up() ? "UP" : "DOWN")
              + (l.running() ? ", RUNNING" : ", not RUNNING")
              + (l.loopback() ? ", no broadcast, loopback" : "")
              + (l.multicast() ? "" : ", no multicast"));
      out.property("MTU", l.mtu());
      out.property("HW Type", hardware(l));
      tracking(input, l, out);
    }
  }

  private static String first(KeepalivedDumpSnapshot input, Link link, boolean ipv4) {
    return input.addresses().stream()
        .filter(a -> a.ifindex() == link.index() && a.ipv4() == ipv4)
        .findFirst()
        .map(InterfaceAddress::address)
        .map(Addresses::text)
        .orElse("(none)");
  }

  private static String hardware(Link link) {
    if (link.loopback()) {
      return "LOOPBACK";
    }
    return link.arpType() == Link.ETHERNET ? "ETHERNET" : Integer.toString(link.arpType());
  }

  private static void tracking(KeepalivedDumpSnapshot input, Link link, DumpTextBuilder out) {
    List<String> lines =
        input.configuration().vrrpInstances().stream()
            .filter(i ->
                DumpValueFormatter.device(i).equals(link.name())
                    || link.name().equals(i.interfaceName())
                    || tracks(i, link))
            .map(i -> i.name() + ", weight " + weight(i, link))
            .collect(Collectors.toList());
    out.list("Tracking VRRP instances", lines);
  }

  private static boolean tracks(VrrpInstance i, Link link) {
    return i.tracking().interfaces().stream().anyMatch(t -> t.interfaceName().equals(link.name()));
  }

  private static int weight(VrrpInstance i, Link link) {
    return i.tracking().interfaces().stream()
        .filter(t -> t.interfaceName().equals(link.name()))
        .findFirst()
        .map(t -> t.weight())
        .orElse(0);
  }
}
