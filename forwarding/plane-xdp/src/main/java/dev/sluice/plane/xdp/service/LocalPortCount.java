package dev.sluice.plane.xdp.service;

import dev.sluice.config.PortRange;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;

/**
 * Counts the ports that connections with full NAT have, as {@code datapath/fnat/lport_assign.h}
 * gives them: a server of several services has one set of ports for all.
 */
final class LocalPortCount {
  private LocalPortCount() {}

  private record Place(RealKey server, Protocol protocol) {}

  static List<Plane.LocalPorts> of(
      List<Service> services,
      LocalAddresses locals,
      Function<Set<VirtualServer.Key>, List<Plane.ServiceCounters>> counters,
      IntUnaryOperator halfClosed) {
    Map<VirtualServer.Key, Service> full =
        services.stream()
            .filter(s -> s.fullNat && !s.removed)
            .collect(Collectors.toMap(s -> s.key, s -> s));
    Map<Place, Long> used = new LinkedHashMap<>();
    Map<Place, Map<VirtualServer.Key, List<InetAddress>>> seen = new LinkedHashMap<>();
    for (Plane.ServiceCounters c :
        full.isEmpty() ? List.<Plane.ServiceCounters>of() : counters.apply(full.keySet())) {
      Service service = full.get(c.key());
      if (service == null) {
        continue;
      }
      for (Plane.RealCounters r : c.reals()) {
        Service.Real real = service.reals.get(r.key());
        if (real != null
            && real.method == ForwardingMethod.FULLNAT
            && !ProxiedNat.is(real.fullNat)) {
          Place place = new Place(r.key(), c.key().protocol());
          // A closed connection of TCP leaves its port to others; a half-closed one does not.
          long inactive =
              c.key().protocol() == Protocol.TCP
                  ? halfClosed.applyAsInt(real.number)
                  : r.inactive();
          used.merge(place, r.active() + inactive, Long::sum);
          seen.computeIfAbsent(place, _ -> new HashMap<>())
              .put(service.key, locals.of(real.number));
        }
      }
    }
    int each = used.isEmpty() ? 0 : PortRange.here().count();
    List<Plane.LocalPorts> all = new ArrayList<>();
    used.forEach((place, count) -> {
      Map<VirtualServer.Key, List<InetAddress>> rows = seen.getOrDefault(place, Map.of());
      long addresses = rows.values().stream().flatMap(List::stream).distinct().count();
      long ports = each * addresses;
      // Connections that got no port have entries, too.
      long inUse = Math.min(count, ports);
      all.add(new Plane.LocalPorts(place.server, place.protocol, rows, inUse, ports));
    });
    return all;
  }
}
