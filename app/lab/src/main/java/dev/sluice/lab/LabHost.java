package dev.sluice.lab;

import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;

/**
 * A host of the {@link Lab}, which is a network namespace. Its methods run programs in the
 * namespace, and read or change its addresses, devices and sysctls. They block the calling thread.
 *
 * <p>Programs enter the namespace with {@code nsenter --net=…}, which leaves the mount namespace
 * alone. {@code ip netns exec} would hide the BPF file system in which the data plane is pinned.
 */
public final class LabHost {
  private static final Duration DEADLINE = Duration.ofSeconds(60);

  private static final int LOOPBACK_IFINDEX = 1;

  private final Lab lab;
  private final String name;
  private final String namespace;

  LabHost(Lab lab, String name, String namespace) {
    this.lab = lab;
    this.name = name;
    this.namespace = namespace;
    // A new namespace inherits sysctls from the real host. Reset them to the kernel's defaults, so
    // that scenarios do not depend on that host.
    inside(() -> {
      try (RtnetlinkClient kernel = RtnetlinkClient.open()) {
        kernel.setUp(LOOPBACK_IFINDEX, true);
      }
      for (String where : List.of("all", "default")) {
        for (String setting : List.of("rp_filter", "arp_ignore", "arp_announce")) {
          writeSysctl("net.ipv4.conf." + where + "." + setting, "0");
        }
      }
      return writeSysctl("net.ipv4.ip_forward", "0");
    });
  }

  public Lab lab() {
    return lab;
  }

  /** Returns the host's name in the lab, such as {@code director1}. */
  public String name() {
    return name;
  }

  /** Returns the name of the network namespace, as {@code ip netns} lists it. */
  public String namespace() {
    return namespace;
  }

  /** Returns the namespace's file, for {@code nsenter --net} and {@code setns}. */
  public Path namespaceFile() {
    return Path.of("/run/netns", namespace);
  }

  /** Runs a command on this host and returns its output. Throws unless the exit status is 0. */
  public String exec(String... command) {
    return run(command).orThrow();
  }

  /** Runs a command on this host, and returns its result regardless of the exit status. */
  public ExternalCommand.Result run(String... command) {
    return run(List.of(command), DEADLINE);
  }

  ExternalCommand.Result run(List<String> command, Duration deadline) {
    return ExternalCommand.run(inside(command), "", deadline);
  }

  /** Runs {@code ip} in this host's namespace and returns its output. Throws if it fails. */
  public String ip(String... arguments) {
    List<String> command = new ArrayList<>(List.of("ip", "-n", namespace));
    command.addAll(List.of(arguments));
    return ExternalCommand.run(command).orThrow();
  }

  /** Starts a long-lived process on this host. Its output goes to a log file of the lab. */
  public LabProcess start(String processName, List<String> command) {
    return start(processName, command, Map.of());
  }

  /** Starts a long-lived process on this host, with additional environment variables. */
  public LabProcess start(
      String processName, List<String> command, Map<String, String> environment) {
    return lab.start(name + "-" + processName, withNsenter(command), environment);
  }

  /** Creates an empty thread pool in this host's namespace, for a test client or server. */
  LabThreads threads(String purpose) {
    return lab.register(new LabThreads(this, name + "-" + purpose));
  }

  /** Adds an address, such as {@code 172.29.88.224/24}, to a device. */
  public LabHost address(String device, String addressAndLength) {
    if (addressAndLength.contains(":")) {
      ip("addr", "add", addressAndLength, "dev", device, "nodad");
    } else {
      ip("addr", "add", addressAndLength, "dev", device, "brd", "+");
    }
    return this;
  }

  /** Returns all IPv4 addresses of a device, without their prefix lengths. */
  public List<String> addresses(String device) {
    return ip("-4", "-o", "addr", "show", "dev", device)
        .lines()
        .map(line -> line.replaceFirst("^.* inet ([0-9.]+).*$", "$1"))
        .toList();
  }

  /** Returns whether a device currently has this IPv4 address. */
  public boolean hasAddress(String device, String address) {
    return addresses(device).contains(address);
  }

  /**
   * Returns whether the address is on a device that is up and has a carrier. The device's state
   * matters because FRR puts VIPs on a macvlan in advance, and keeps that device down until it is
   * MASTER.
   */
  public boolean holds(String address) {
    InetAddress wanted = InetAddress.ofLiteral(address);
    // Scenarios poll this constantly, so use netlink instead of starting a process each time.
    return inside(() -> {
      try (RtnetlinkClient kernel = RtnetlinkClient.open()) {
        Set<Integer> live =
            kernel.links().stream()
                .filter(link -> link.up() && link.hasCarrier())
                .map(Link::index)
                .collect(Collectors.toSet());
        return kernel.addresses().stream()
            .anyMatch(each -> each.address().equals(wanted) && live.contains(each.ifindex()));
      }
    });
  }

  /** Returns the interface index of a device. */
  public int ifindex(String device) {
    return (int)
        LenientJson.parse(ip("-j", "link", "show", "dev", device))
            .items()
            .getFirst()
            .get("ifindex")
            .number();
  }

  /**
   * Sets a sysctl of this namespace by its dotted name; a dot inside a device name is not
   * supported.
   */
  public void sysctl(String dotted, String value) {
    inside(() -> writeSysctl(dotted, value));
  }

  private static Path writeSysctl(String dotted, String value) throws IOException {
    return Files.writeString(Path.of("/proc/sys", dotted.replace('.', '/')), value);
  }

  private <T> T inside(Callable<T> task) {
    try {
      return NetworkNamespace.in(namespaceFile(), task);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LabException("interrupted while asking " + name);
    } catch (Exception e) {
      throw new LabException("%s (%s): %s".formatted(name, namespace, e));
    }
  }

  /** Returns a device's traffic since its creation. */
  public DeviceCounters counters(String device) {
    return DeviceCounters.of(
        LenientJson.parse(ip("-s", "-j", "link", "show", "dev", device)).items().getFirst());
  }

  /**
   * Puts a VIP on {@code lo} and hides it from ARP, as a real server needs for direct routing. The
   * sysctls are set first, so that no ARP request for the VIP is ever answered.
   */
  public LabHost hideVip(String vip) {
    sysctl("net.ipv4.conf.all.arp_ignore", "1");
    sysctl("net.ipv4.conf.all.arp_announce", "2");
    ip("addr", "add", vip + "/32", "dev", "lo", "scope", "host");
    return this;
  }

  /**
   * Returns whether a TCP socket on this host listens on the port, at this IPv4 address or at a
   * wildcard address.
   */
  public boolean isListening(String address, int port) {
    try {
      byte[] b = InetAddress.getByName(address).getAddress();
      // The kernel prints an IPv4 address as one little-endian word.
      String hex = "%02X%02X%02X%02X:%04X".formatted(b[3], b[2], b[1], b[0], port);
      String any4 = "00000000:%04X".formatted(port);
      String any6 = "0".repeat(32) + ":%04X".formatted(port);
      return inside(() ->
              Files.readString(Path.of("/proc/thread-self/net/tcp"))
                  + Files.readString(Path.of("/proc/thread-self/net/tcp6")))
          .lines()
          .map(line -> line.strip().split("\\s+", -1))
          // State 0A is TCP_LISTEN.
          .filter(field -> field.length > 3 && field[3].equals("0A"))
          .anyMatch(
              field -> field[1].equals(hex) || field[1].equals(any4) || field[1].equals(any6));
    } catch (UnknownHostException e) {
      throw new LabException("not an address: " + e.getMessage());
    }
  }

  /** Wraps a command so that it runs in this host's namespace. */
  List<String> inside(List<String> command) {
    return lab.withFairShare(withNsenter(command));
  }

  private List<String> withNsenter(List<String> command) {
    List<String> full = new ArrayList<>(List.of("nsenter", "--net=" + namespaceFile()));
    String program = command.getFirst();
    full.add(
        program.contains("/")
            ? program
            : ExternalCommand.find(program).map(Object::toString).orElse(program));
    full.addAll(command.subList(1, command.size()));
    return full;
  }

  @Override
  public String toString() {
    return name;
  }
}
