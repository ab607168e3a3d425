package dev.sluice.daemon.forwarding;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.netlink.TcpSockets;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.StateFile;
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
 * Prepares a director that is also a real server, as {@code sluice realserver add} prepares other
 * servers: the VIPs are on the loopback, and hidden from ARP. Both stay when the daemon stops, so
 * that the server keeps its connections. A file tells the next daemon what to undo when the machine
 * is no longer a server; what somebody else has set up is never undone. On the core thread.
 */
public final class LoopbackVips {
  private static final System.Logger LOG = System.getLogger(LoopbackVips.class.getName());
  private static final int LOOPBACK = 1;
  private static final String TITLE = "sluice loopback 1";

  /** Limits the time for which the resets keep the core thread busy. */
  private static final long RESET_TIMEOUT_NANOS = 500_000_000L;

  /** The values that hide the loopback's addresses; the first one is set if none of them is. */
  private static final Map<String, List<String>> HIDING =
      Map.of(
          "net.ipv4.conf.all.arp_ignore", List.of("1", "2"),
          "net.ipv4.conf.all.arp_announce", List.of("2"));

  private final StateFile file;
  private final Set<InetAddress> added = new HashSet<>();
  private final Map<String, String> formerSettings = new TreeMap<>();

  /** Null: the director has not decided yet, so a predecessor's addresses stay. */
  private @Nullable Set<InetAddress> wanted;

  private @Nullable RouteNetlink socket;
  private @Nullable String lastFailure;

  /** Reads what the previous daemon has changed. */
  public LoopbackVips(Path path) {
    file =
        StateFile.runtime(
            path,
            "records of the VIPs on lo",
            "rw-r--r--",
            Checksum.SECOND_LINE,
            StateFile.thread());
    file.load(text -> text.lines().skip(1).toList()).orElse(List.of()).forEach(this::readLine);
  }

  private void readLine(String line) {
    String[] words = line.split(" ", 2);
    if (words.length == 2) {
      formerSettings.put(words[0], words[1]);
    } else {
      added.add(InetAddress.ofLiteral(line));
    }
  }

  /** Keeps these VIPs on the loopback, and removes the others that a daemon has added. */
  public void keep(Set<InetAddress> vips) {
    wanted = vips;
    tick();
  }

  /** Restores what other programs have removed or reset; once a second. */
  public void tick() {
    file.tick();
    Set<InetAddress> vips = wanted;
    if (vips == null || (vips.isEmpty() && added.isEmpty() && formerSettings.isEmpty())) {
      return;
    }
    String before = text();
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
    if (!text().equals(before)) {
      file.keep(added.isEmpty() && formerSettings.isEmpty() ? null : text());
    }
  }

  /** ARP is silenced first and restored last, as one answer would draw the clients here. */
  private void reconcile(Set<InetAddress> vips) {
    RouteNetlink netlink = socket == null ? RouteNetlink.open() : socket;
    socket = netlink;
    boolean ipv4 = vips.stream().anyMatch(Inet4Address.class::isInstance);
    if (ipv4) {
      HIDING.forEach(this::hide);
    }
    for (InetAddress vip : vips) {
      if (netlink.addAddress(onLoopback(vip))) {
        added.add(vip);
        log("added {0} to lo, hidden from ARP: this director is also a real server of it", vip);
      }
    }
    for (InetAddress vip : List.copyOf(added)) {
      if (!vips.contains(vip)) {
        if (netlink.addresses().stream()
            .noneMatch(a -> a.ifindex() != LOOPBACK && a.address().equals(vip))) {
          resetConnections(vip);
        }
        if (netlink.deleteAddress(onLoopback(vip))) {
          log("removed {0} from lo: this director is no longer a real server of it", vip);
        }
        added.remove(vip);
      }
    }
    if (!ipv4 && !formerSettings.isEmpty()) {
      if (netlink.addresses().stream().noneMatch(LoopbackVips::needsHiding)) {
        formerSettings.forEach(LoopbackVips::restore);
      }
      formerSettings.clear();
    }
  }

  /** Without the address they could send nothing more, and their clients would wait in vain. */
  private static void resetConnections(InetAddress vip) {
    long deadline = System.nanoTime() + RESET_TIMEOUT_NANOS;
    try (TcpSockets sockets = TcpSockets.open()) {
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

  /** Somebody may have added a VIP to the loopback meanwhile, and rely on our settings. */
  private static boolean needsHiding(InterfaceAddress a) {
    return a.ifindex() == LOOPBACK && a.ipv4() && !a.address().isLoopbackAddress();
  }

  private void hide(String setting, List<String> values) {
    String present = Sysctl.read(setting).orElse("");
    if (!values.contains(present)) {
      Sysctl.write(setting, values.getFirst());
      formerSettings.put(setting, present);
    }
  }

  private static void restore(String setting, String former) {
    List<String> ours = HIDING.get(setting);
    if (ours != null && Sysctl.read(setting).filter(ours.getFirst()::equals).isPresent()) {
      Sysctl.write(setting, former);
    }
  }

  /** Host scope, or deprecated, so that the kernel does not choose it as a connection's source. */
  private static InterfaceAddress onLoopback(InetAddress vip) {
    return vip instanceof Inet4Address
        ? new InterfaceAddress(LOOPBACK, vip, 32, null, null, InterfaceAddress.SCOPE_HOST, 0, 0)
        : new InterfaceAddress(
                LOOPBACK,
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

  private String text() {
    var text = new StringBuilder(TITLE).append('\n');
    added.stream().map(Addresses::text).sorted().forEach(vip -> text.append(vip).append('\n'));
    formerSettings.forEach((name, value) -> text.append(name + " " + value + "\n"));
    return text.toString();
  }
}
