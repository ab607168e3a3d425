package dev.sluice.director.handover;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.DataPlane;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Warns about full-NAT connections that cannot survive a handover of VRRP groups.
 *
 * <p>With full NAT, a real server replies to a local address of the director. If that address is
 * not a VIP, it stays on this host when the VIPs move, so no successor can continue the connection
 * even though sync has copied it.
 */
final class FullNatWarning {
  private FullNatWarning() {}

  /**
   * Returns a sentence that names the affected services of the leaving groups. Returns null if
   * there are none, or if connection sync is off.
   */
  static @Nullable String describe(List<VrrpFailoverGroup> leaving, HandoverContext context) {
    if (!context.peers().isSyncRunning() || context.localHealth().localPorts().isEmpty()) {
      return null;
    }
    Set<InetAddress> movingAddresses = new HashSet<>();
    leaving.forEach(group -> movingAddresses.addAll(group.addresses()));
    // The routers go on sending the clients of an announced VIP to this director.
    movingAddresses.removeAll(context.announcedAddresses());
    Predicate<VirtualServer.Key> isMoving = context.servicesOf(movingAddresses);
    Set<InetAddress> vips = new VrrpFailoverGroup(context.instances().all()).addresses();
    ServiceNameLookup names = context.sources().names();
    Set<String> services = new TreeSet<>();
    Set<String> fixedAddresses = new TreeSet<>();
    for (DataPlane.LocalPorts ports : context.localHealth().localPorts()) {
      ports
          .sourceAddresses()
          .forEach((service, localAddresses) -> {
            for (InetAddress local : localAddresses) {
              if (!vips.contains(local) && isMoving.test(service)) {
                services.add(names.label(service));
                fixedAddresses.add(Addresses.text(local));
              }
            }
          });
    }
    return services.isEmpty()
        ? null
        : "connections of %s do not survive a takeover: their servers see %s, which only this director has"
            .formatted(
                HandoverMessages.abbreviate(List.copyOf(services), ", "),
                HandoverMessages.abbreviate(List.copyOf(fixedAddresses), ", "));
  }
}
