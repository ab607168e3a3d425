package dev.sluice.linux.testing;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes what the drivers change in a network namespace, in a form that two runs can compare.
 */
public final class KernelState {
  private static final String IP =
      "printf 'link\\naddress\\nroute show table all\\nrule\\nmaddress\\n' | ip -o -batch -";

  private static final List<String> DEVICE_SYSCTLS =
      List.of(
          "accept_local",
          "arp_announce",
          "arp_filter",
          "arp_ignore",
          "promote_secondaries",
          "rp_filter");

  private KernelState() {}

  /** Joins two namespaces by eth0, with addresses that are usable at once. */
  public static void connect(String host, String peer) {
    for (String namespace : List.of(host, peer)) {
      TestNet.in(
          namespace,
          () -> {
            Sysctl.write("net.ipv6.conf.default.accept_dad", "0");
            return namespace;
          });
    }
    // The kernel reports the carrier of a veth up to a second late if both ends have the same
    // index.
    TestNet.all(
        host,
        "link add eth0 index 50 address 02:00:00:00:00:01 type veth peer name eth0 index 51 address 02:00:00:00:00:02 netns "
            + peer,
        "address add 10.77.0.1/24 dev eth0",
        "address add fd77::1/64 dev eth0",
        "link set eth0 up");
    TestNet.all(
        peer,
        "address add 10.77.0.2/24 dev eth0",
        "address add fd77::2/64 dev eth0",
        "link set eth0 up");
  }

  /** Returns the devices, addresses, routes, rules, groups, sockets and sysctls of this thread. */
  public static String network() {
    return describe(IP);
  }

  /** Returns the same as {@link #network}, and the nftables rules. */
  public static String networkAndFirewall() {
    return describe(IP + "; nft list ruleset");
  }

  private static String describe(String command) {
    List<String> lines = new ArrayList<>();
    TestNet.run(List.of("sh", "-c", command))
        .lines()
        .map(line ->
            line.replaceAll(
                "^\\d+:\\s*|(valid|preferred)_lft \\d+sec|expires \\d+sec|link-netns\\S* \\S+", ""))
        .flatMap(line -> Stream.of(line.split("\\\\(?=\\s+(link|inet6?) )", -1)))
        .map(line -> line.strip().replaceAll("\\s+", " "))
        .forEach(lines::add);
    try {
      for (String protocol : List.of("raw", "raw6", "udp", "udp6")) {
        Files.readAllLines(Path.of("/proc/thread-self/net", protocol)).stream()
            .skip(1)
            // Ports from 0xC000 on are chosen at random.
            .map(line ->
                protocol + " " + line.strip().split("\\s+", -1)[1].replaceAll(":[C-F]...$", ""))
            .forEach(lines::add);
      }
      try (var devices = Files.newDirectoryStream(Path.of("/proc/sys/net/ipv4/conf"))) {
        for (Path device : devices) {
          for (String name : DEVICE_SYSCTLS) {
            lines.add(sysctl(Sysctl.of("ipv4", device.getFileName().toString(), name)));
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    lines.add(sysctl("net.ipv4.igmp_link_local_mcast_reports"));
    return lines.stream().sorted().collect(Collectors.joining("\n"));
  }

  private static String sysctl(String name) {
    try {
      return name + "=" + Sysctl.read(name).orElse("");
    } catch (SyscallException e) {
      return e.getMessage(); // The device is being removed.
    }
  }

  /** Returns the lines that only one of two descriptions has, or the empty string. */
  public static String difference(String expected, String actual) {
    List<String> missing = new ArrayList<>(expected.lines().toList());
    List<String> surplus = new ArrayList<>();
    for (String line : actual.lines().toList()) {
      if (!missing.remove(line)) {
        surplus.add(line);
      }
    }
    return missing.isEmpty() && surplus.isEmpty()
        ? ""
        : "missing " + missing + ", surplus " + surplus;
  }
}
