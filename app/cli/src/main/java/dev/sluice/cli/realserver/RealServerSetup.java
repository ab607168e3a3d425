package dev.sluice.cli.realserver;

import dev.sluice.api.command.CommandException;
import dev.sluice.cli.realserver.KernelSettings.AssignedAddress;
import dev.sluice.cli.realserver.RealServerUndoLog.Change;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Sets up this host as a real server for direct routing or tunneling, or undoes that. Such a server
 * must accept packets for the VIP without answering ARP requests for it, so the VIP goes on lo, and
 * sysctls hide it. Both operations are idempotent. {@link RealServerCommand} calls them on the main
 * thread.
 *
 * <p>The order matters. The ARP sysctls are set before the first VIP is added, and restored only
 * after the last VIP is removed; otherwise a single ARP reply would take the VIP's traffic from the
 * director. Each change is recorded in {@link RealServerUndoLog} before it is made, so that an
 * interrupted run can still be undone.
 */
public final class RealServerSetup {
  private static final String LOOPBACK = "lo";
  private static final String IPIP_DEVICE = "tunl0";

  /**
   * Even the loose reverse-path filter drops a packet whose route back uses another interface if
   * the receiving interface has no IPv4 address (Linux, __fib_validate_source). The tunnel device
   * therefore gets this address from the loopback range, which no other host can see.
   */
  private static final AssignedAddress IPIP_PLACEHOLDER =
      new AssignedAddress(IPIP_DEVICE, InetAddress.ofLiteral("127.0.0.4"), 32);

  private final KernelSettings kernel;
  private final Path stateDirectory;
  private final Consumer<String> report;

  /**
   * Creates a setup without changing anything.
   *
   * @param stateDirectory the directory of the undo log, which stores the original sysctl values
   * @param report receives a message about each step
   */
  public RealServerSetup(KernelSettings kernel, Path stateDirectory, Consumer<String> report) {
    this.kernel = kernel;
    this.stateDirectory = stateDirectory;
    this.report = report;
  }

  /**
   * Hides the VIPs from ARP and adds them to lo.
   *
   * @param tunnel whether to also set up the interfaces that receive tunneled packets
   */
  public void add(List<InetAddress> vips, boolean tunnel) {
    requirePermission();
    List<AssignedAddress> assigned = kernel.addresses();
    vips.forEach(vip -> refuseMisplacedVip(vip, assigned));
    RealServerUndoLogFile file = new RealServerUndoLogFile(stateDirectory, kernel.namespace());
    RealServerUndoLog changes = loadChanges(file, assigned);
    if (!kernel.linkUp(LOOPBACK).orElse(false)) {
      kernel.setLink(LOOPBACK, true);
      report.accept("lo: set up");
    }
    if (vips.stream().anyMatch(Inet4Address.class::isInstance)) {
      hideFromArp(changes, file);
    }
    if (tunnel) {
      openTunnels(vips, changes, file);
    }
    for (InetAddress vip : vips) {
      boolean present = onLoopback(vip, assigned);
      changes.vips().add(vip);
      file.write(changes);
      if (!present) {
        kernel.addAddress(LOOPBACK, vip);
      }
      report.accept(hostPrefix(vip) + " on lo: " + (present ? "was there" : "added"));
    }
  }

  /**
   * Removes the VIPs from lo. When the last VIP is gone, it also undoes the other changes of {@link
   * #add}.
   */
  public void remove(List<InetAddress> vips) {
    requirePermission();
    List<AssignedAddress> assigned = kernel.addresses();
    RealServerUndoLogFile file = new RealServerUndoLogFile(stateDirectory, kernel.namespace());
    RealServerUndoLog changes = loadChanges(file, assigned);
    for (InetAddress vip : vips) {
      boolean present = onLoopback(vip, assigned);
      if (present) {
        kernel.removeAddress(LOOPBACK, vip);
      }
      changes.vips().remove(vip);
      report.accept(hostPrefix(vip) + " on lo: " + (present ? "removed" : "already absent"));
    }
    if (changes.vips().isEmpty()) {
      if (assigned.contains(IPIP_PLACEHOLDER)) {
        kernel.removeAddress(IPIP_DEVICE, IPIP_PLACEHOLDER.address());
        report.accept(hostPrefix(IPIP_PLACEHOLDER.address()) + " on tunl0: removed");
      }
      restore(changes);
      changes.sysctls().clear();
      changes.links().clear();
    } else {
      List<String> left = changes.vips().stream().map(Addresses::text).toList();
      report.accept(
          "sysctls: unchanged, because they are still needed for " + String.join(", ", left));
    }
    file.write(changes);
  }

  private void requirePermission() {
    if (!kernel.mayConfigure()) {
      throw CommandException.failed(
          "realserver: no permission to change addresses and sysctls (CAP_NET_ADMIN); run as root");
    }
  }

  /**
   * Fails if the VIP is assigned to an interface other than lo, or to lo with a network prefix. The
   * host would then answer ARP for the VIP, or treat the whole network as local.
   */
  private static void refuseMisplacedVip(InetAddress vip, List<AssignedAddress> assigned) {
    for (AssignedAddress h : assigned) {
      if (!h.address().equals(vip)) {
        continue;
      }
      String has = Addresses.text(vip) + "/" + h.prefixLength();
      String remedy = "; first 'ip addr del " + has + " dev " + h.device() + "'";
      if (!h.device().equals(LOOPBACK)) {
        throw CommandException.failed(
            "realserver: this machine holds "
                + has
                + " on "
                + h.device()
                + " and answers ARP for it: a director holds a VIP there, a real server hides it on"
                + " lo"
                + remedy);
      }
      if (h.prefixLength() != fullLength(vip)) {
        throw CommandException.failed(
            "realserver: lo holds " + has + ", which makes that whole network local" + remedy);
      }
    }
  }

  /**
   * Loads the recorded changes. They are discarded if none of their VIPs and settings is present,
   * because they then belong to a deleted namespace whose inode number was reused.
   */
  private RealServerUndoLog loadChanges(
      RealServerUndoLogFile file, List<AssignedAddress> assigned) {
    RealServerUndoLog changes = file.read(kernel.bootId());
    boolean vipSeen = changes.vips().stream().anyMatch(vip -> onLoopback(vip, assigned));
    boolean settingSeen =
        changes.sysctls().entrySet().stream()
            .anyMatch(e -> kernel.sysctl(e.getKey()).orElse("").equals(e.getValue().applied()));
    return vipSeen || settingSeen ? changes : RealServerUndoLog.empty(kernel.bootId());
  }

  /**
   * Sets the sysctls that hide the VIPs from ARP. The kernel applies the greater of the values for
   * "all" and for the receiving interface. With arp_ignore 1 or 2, it answers only for addresses of
   * the interface on which the request arrived. With arp_announce 2, it never uses an address of
   * another interface as the sender of a request.
   */
  private void hideFromArp(RealServerUndoLog changes, RealServerUndoLogFile file) {
    for (String scope : List.of("all", LOOPBACK)) {
      ensureSysctl("net.ipv4.conf." + scope + ".arp_ignore", List.of("1", "2"), changes, file);
      ensureSysctl("net.ipv4.conf." + scope + ".arp_announce", List.of("2"), changes, file);
    }
  }

  private void openTunnels(
      List<InetAddress> vips, RealServerUndoLog changes, RealServerUndoLogFile file) {
    if (vips.stream().anyMatch(Inet4Address.class::isInstance)) {
      openTunnel(IPIP_DEVICE, "ipip", changes, file);
      // The route back to a tunneled packet's source uses another interface, so strict reverse-path
      // filtering drops the packet. The kernel applies the greater of the values for "all" and for
      // the interface, so if "all" is strict (1), only loose mode (2) overrides it.
      boolean strict = !kernel.sysctl("net.ipv4.conf.all.rp_filter").orElse("0").equals("0");
      List<String> acceptable = strict ? List.of("2") : List.of("0", "2");
      ensureSysctl("net.ipv4.conf.tunl0.rp_filter", acceptable, changes, file);
      if (kernel.addresses().stream()
          .noneMatch(a -> a.device().equals(IPIP_DEVICE) && a.address() instanceof Inet4Address)) {
        kernel.addAddress(IPIP_DEVICE, IPIP_PLACEHOLDER.address());
        report.accept(
            hostPrefix(IPIP_PLACEHOLDER.address())
                + " on tunl0: added, because rp_filter needs an address there");
      }
    }
    if (!vips.stream().allMatch(Inet4Address.class::isInstance)) {
      openTunnel("ip6tnl0", "ip6_tunnel", changes, file);
    }
  }

  private void openTunnel(
      String link, String module, RealServerUndoLog changes, RealServerUndoLogFile file) {
    if (kernel.linkUp(link).isEmpty()) {
      kernel.loadModule(module);
    }
    boolean up =
        kernel
            .linkUp(link)
            .orElseThrow(() ->
                CommandException.failed(
                    "realserver --tunnel: there is no "
                        + link
                        + " here: this kernel has no "
                        + module
                        + " module, or it may not be loaded from here; try 'modprobe "
                        + module
                        + "', or leave out --tunnel and let the directors use DR in this network, and 'lvs_method FNAT' from others ("
                        + FullNat.CAVEAT
                        + ")"));
    if (!up) {
      changes.links().add(link);
      file.write(changes);
      kernel.setLink(link, true);
    }
    report.accept(link + ": " + (up ? "was up" : "set up"));
  }

  /** Sets the sysctl to the first acceptable value, unless it already has an acceptable value. */
  private void ensureSysctl(
      String name, List<String> acceptable, RealServerUndoLog changes, RealServerUndoLogFile file) {
    String current =
        kernel
            .sysctl(name)
            .orElseThrow(
                () -> CommandException.failed("realserver: this kernel has no sysctl " + name));
    if (acceptable.contains(current)) {
      return;
    }
    String wanted = acceptable.getFirst();
    Change before = changes.sysctls().get(name);
    changes.sysctls().put(name, new Change(before == null ? current : before.former(), wanted));
    file.write(changes);
    kernel.setSysctl(name, wanted);
    report.accept(name + ": " + wanted + " (was " + current + ")");
  }

  private void restore(RealServerUndoLog changes) {
    for (Map.Entry<String, Change> e : changes.sysctls().entrySet()) {
      String name = e.getKey();
      String former = e.getValue().former();
      String current = kernel.sysctl(name).orElse("");
      if (current.equals(e.getValue().applied())) {
        kernel.setSysctl(name, former);
        report.accept(name + ": " + former + " again");
      } else if (!current.equals(former)) {
        report.accept(name + ": stays " + current + ", which someone else set; it was " + former);
      }
    }
    for (String link : changes.links()) {
      if (kernel.linkUp(link).orElse(false)) {
        kernel.setLink(link, false);
        report.accept(link + ": set down");
      }
    }
  }

  private static boolean onLoopback(InetAddress vip, List<AssignedAddress> assigned) {
    return assigned.contains(new AssignedAddress(LOOPBACK, vip, fullLength(vip)));
  }

  private static int fullLength(InetAddress vip) {
    return vip.getAddress().length * 8;
  }

  private static String hostPrefix(InetAddress vip) {
    return Addresses.text(vip) + "/" + fullLength(vip);
  }
}
