package dev.sluice.daemon.forwarding;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.TcpSocketDiag;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Puts VIPs on the loopback interface of a host that is both a director and a real server, and
 * keeps the host from answering ARP requests for them. The host can then accept the packets that
 * the master forwards to it. {@code sluice realserver add} prepares ordinary servers in the same
 * way.
 *
 * <p>The {@code Director} class decides which VIPs these are, and the daemon passes them to {@link
 * #setVips}. The addresses and the sysctls stay in place when the daemon stops, so that the server
 * keeps its connections. A file records what sluice has changed, so that a later daemon can undo
 * the changes when the host is no longer a real server. Addresses and sysctls that somebody else
 * has set up are never undone. This class runs on the core thread.
 */
public final class LoopbackVipManager {
  private static final System.Logger LOG = System.getLogger(LoopbackVipManager.class.getName());
  private static final int LOOPBACK_IFINDEX = 1;
  private static final String FILE_HEADER = "sluice loopback 1";

  /** Limits how long resetting connections can keep the core thread busy. */
  private static final long RESET_TIMEOUT_NANOS = 500_000_000L;

  /**
   * For each sysctl, the values that hide the loopback's addresses from ARP. If a sysctl has none
   * of its values, the first one is set.
   */
  private static final Map<String, List<String>> ARP_SYSCTLS =
      Map.of(
          "net.ipv4.conf.all.arp_ignore", List.of("1", "2"),
          "net.ipv4.conf.all.arp_announce", List.of("2"));

  private final StateFile file;
  private final Set<InetAddress> addedVips = new HashSet<>();
  private final Map<String, String> originalSysctls = new TreeMap<>();

  /**
   * The VIPs that belong on the loopback. Null until the director has decided; until then the
   * previous daemon's addresses stay.
   */
  private @Nullable Set<InetAddress> desiredVips;

  private @Nullable RtnetlinkClient socket;
  private @Nullable String lastFailure;

  /** Loads the record of the previous daemon's changes. */
  public LoopbackVipManager(Path path) {
    file =
        StateFile.runtime(
            path,
            "records of the VIPs on lo",
            "rw-r--r--",
            StateFileChecksum.SECOND_LINE,
            StateFile.thread("storing the VIPs on lo"));
    file.load(serialize -> serialize.lines().skip(1).toList())
        .orElse(List.of())
        .forEach(this::readLine);
  }

  private void readLine(String line) {
    String[] tokens = line.split(" ", 2);
    if (tokens.length == 2) {
      originalSysctls.put(tokens[0], tokens[1]);
    } else {
      addedVips.add(InetAddress.ofLiteral(line));
    }
  }

  /**
   * Keeps these VIPs on the loopback, and removes all others that this or an earlier daemon has
   * added.
   */
  public void setVips(Set<InetAddress> vips) {
    desiredVips = vips;
    tick();
  }

  /**
   * Restores the addresses and sysctls that other programs have removed or reset. Called once a
   * second.
   */
  public void tick() {
    file.tick();
    Set<InetAddress> vips = desiredVips;
    if (vips == null || (vips.isEmpty() && addedVips.isEmpty() && originalSysctls.isEmpty())) {
      return;
    }
    String before = serialize();
    try {
      reconcile(vips);
      lastFailure = null;
    } catch (SyscallException e) {
      if (!String.valueOf(e.getMessage()).equals(lastFailure)) {
        LOG.log(
            System.Logger.Level.WARNING,
            "this machine cannot serve as a real server while it is backup: {0}. It needs the VIP on"
                + " lo, net.ipv4.conf.all.arp_ignore=1 and net.ipv4.conf.all.arp_announce=2; in a"
                + " container, set the sysctls from outside",
            e.getMessage());
      }
      lastFailure = String.valueOf(e.getMessage());
    }
    if (!serialize().equals(before)) {
      file.save(addedVips.isEmpty() && originalSysctls.isEmpty() ? null : serialize());
    }
  }

  /**
   * Brings the loopback's addresses and the sysctls to the desired state. ARP is suppressed before
   * an address is added, and restored only after the addresses are removed, because a single ARP
   * reply would draw the clients to this host.
   */
  private void reconcile(Set<InetAddress> vips) {
    RtnetlinkClient netlink = socket == null ? RtnetlinkClient.open() : socket;
    socket = netlink;
    boolean ipv4 = vips.stream().anyMatch(Inet4Address.class::isInstance);
    if (ipv4) {
      ARP_SYSCTLS.forEach(this::ensureSysctl);
    }
    for (InetAddress vip : vips) {
      if (netlink.addAddress(toLoopbackAddress(vip))) {
        addedVips.add(vip);
        log("added {0} to lo, hidden from ARP: this director is also a real server of it", vip);
      }
    }
    for (InetAddress vip : List.copyOf(addedVips)) {
      if (!vips.contains(vip)) {
        if (netlink.addresses().stream()
            .noneMatch(a -> a.ifindex() != LOOPBACK_IFINDEX && a.address().equals(vip))) {
          resetConnections(vip);
        }
        if (netlink.deleteAddress(toLoopbackAddress(vip))) {
          log("removed {0} from lo: this director is no longer a real server of it", vip);
        }
        addedVips.remove(vip);
      }
    }
    if (!ipv4 && !originalSysctls.isEmpty()) {
      if (netlink.addresses().stream().noneMatch(LoopbackVipManager::needsArpSuppression)) {
        originalSysctls.forEach(LoopbackVipManager::restoreSysctl);
      }
      originalSysctls.clear();
    }
  }

  /**
   * Resets the local TCP connections of a VIP that is about to be removed. Without the address they
   * could not send anything, and their clients would hang.
   */
  private static void resetConnections(InetAddress vip) {
    long deadline = System.nanoTime() + RESET_TIMEOUT_NANOS;
    try (TcpSocketDiag sockets = TcpSocketDiag.open()) {
      long reset =
          sockets.connections(local -> local.getAddress().equals(vip)).stream()
              .takeWhile(_ -> System.nanoTime() - deadline < 0)
              .filter(sockets::reset)
              .count();
      if (reset > 0) {
        LOG.log(
            System.Logger.Level.WARNING,
            "TCP connections to {0} cannot continue without that address on lo: {1} reset",
            Addresses.text(vip),
            reset);
      }
    } catch (SyscallException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the TCP connections to {0} cannot be reset, and will hang: {1}",
          Addresses.text(vip),
          e.getMessage());
    }
  }

  /**
   * Returns whether an address relies on the ARP sysctls. Somebody else may have added a VIP to the
   * loopback after sluice set them.
   */
  private static boolean needsArpSuppression(InterfaceAddress a) {
    return a.ifindex() == LOOPBACK_IFINDEX && a.ipv4() && !a.address().isLoopbackAddress();
  }

  private void ensureSysctl(String setting, List<String> values) {
    String current = Sysctl.read(setting).orElse("");
    if (!values.contains(current)) {
      Sysctl.write(setting, values.getFirst());
      originalSysctls.put(setting, current);
    }
  }

  private static void restoreSysctl(String setting, String original) {
    List<String> acceptedValues = ARP_SYSCTLS.get(setting);
    if (acceptedValues != null
        && Sysctl.read(setting).filter(acceptedValues.getFirst()::equals).isPresent()) {
      Sysctl.write(setting, original);
    }
  }

  /**
   * Returns the loopback address for a VIP. It has host scope (IPv4) or is deprecated (IPv6), so
   * that the kernel never chooses it as the source address of a connection.
   */
  private static InterfaceAddress toLoopbackAddress(InetAddress vip) {
    return vip instanceof Inet4Address
        ? new InterfaceAddress(
            LOOPBACK_IFINDEX, vip, 32, null, null, InterfaceAddress.SCOPE_HOST, 0, 0)
        : new InterfaceAddress(
                LOOPBACK_IFINDEX,
                vip,
                128,
                null,
                null,
                InterfaceAddress.SCOPE_GLOBAL,
                InterfaceAddress.NODAD,
                0)
            .withLifetime(0, InterfaceAddress.FOREVER);
  }

  private static void log(String format, InetAddress vip) {
    LOG.log(System.Logger.Level.INFO, format, Addresses.text(vip));
  }

  private String serialize() {
    var text = new StringBuilder(FILE_HEADER).append('\n');
    addedVips.stream().map(Addresses::text).sorted().forEach(vip -> text.append(vip).append('\n'));
    originalSysctls.forEach((name, value) -> text.append(name + " " + value + "\n"));
    return text.toString();
  }
}
