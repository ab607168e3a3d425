package dev.sluice.director.handover;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.Plane;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Finds the services with full NAT whose local addresses no other director can take over. */
final class StayingAddresses {
  private StayingAddresses() {}

  /** Names those of these instances in a sentence; null: there is none, or nothing is shared. */
  static @Nullable String of(List<Group> leaving, Situation now) {
    if (!now.peers().runs() || now.survey().localPorts().isEmpty()) {
      return null;
    }
    Set<InetAddress> moving = new HashSet<>();
    leaving.forEach(group -> moving.addAll(group.addresses()));
    Predicate<VirtualServer.Key> moves = now.servicesOf(moving);
    Set<InetAddress> virtual = new Group(now.instances().all()).addresses();
    NameLookup names = now.sources().names();
    Set<String> services = new TreeSet<>();
    Set<String> staying = new TreeSet<>();
    for (Plane.LocalPorts ports : now.survey().localPorts()) {
      ports
          .seen()
          .forEach((service, locals) -> {
            for (InetAddress local : locals) {
              if (!virtual.contains(local) && moves.test(service)) {
                services.add(names.label(service));
                staying.add(Addresses.text(local));
              }
            }
          });
    }
    return services.isEmpty()
        ? null
        : "connections of %s do not survive a takeover: their servers see %s, which only this director has"
            .formatted(
                Objections.some(List.copyOf(services), ", "),
                Objections.some(List.copyOf(staying), ", "));
  }
}
