package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Plane.Unsupported;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Collects the services that the plane cannot carry, with reason and remedy. */
public final class UnsupportedServices {
  /** Schedulers walk through at most so many servers. */
  private static final int MOST_SERVERS = Layout.MAX_POOL_LINES * Layout.POOL_LINE;

  /** By position, the services of the last table that the plane carries; null: it does not. */
  private ServiceTable.@Nullable Service[] carried = new ServiceTable.Service[0];

  /** Those of a table. A service that was carried in the last one is not looked at again. */
  @SuppressWarnings("ReferenceEquality") // an unchanged service is the same object
  public List<Unsupported> of(ServiceTable table) {
    List<Unsupported> all = new ArrayList<>();
    ServiceTable.@Nullable Service[] next = table.services().toArray(ServiceTable.Service[]::new);
    for (int i = 0; i < next.length; i++) {
      ServiceTable.Service service = table.services().get(i);
      Optional<Unsupported> fault =
          i < carried.length && carried[i] == service ? Optional.empty() : of(service);
      if (fault.isPresent()) {
        all.add(fault.get());
        next[i] = null;
      }
    }
    carried = next;
    return List.copyOf(all);
  }

  /** Empty: the plane carries it. */
  public static Optional<Unsupported> of(ServiceTable.Service s) {
    VirtualServer.Key key = s.key();
    String engine = s.features().engine();
    if (engine != null && !engine.equals("sip")) {
      return no(s, "there is no persistence engine " + engine, "sip, or none");
    }
    if (engine != null
        && (key.protocol() != Protocol.UDP || s.persistence().timeoutSeconds() == 0)) {
      return no(
          s,
          "SIP persistence works only with UDP, and needs a timeout",
          "protocol UDP and persistence_timeout SECONDS");
    }
    if (key.mark() == 0 && key.port() == 0 && s.persistence().timeoutSeconds() == 0) {
      return no(s, "a service of all ports needs persistence", "persistence_timeout SECONDS");
    }
    if (SchedulerKind.named(s.scheduler()).isEmpty()) {
      return no(s, "the scheduler " + s.scheduler() + " is not supported yet", "another lb_algo");
    }
    if (s.reals().size() > MOST_SERVERS) {
      return no(
          s,
          s.reals().size() + " real servers are more than a service can have",
          "at most " + MOST_SERVERS);
    }
    for (ServiceTable.Real r : s.reals()) {
      if (r.method() == ForwardingMethod.FULLNAT && s.features().onePacket()) {
        return no(
            s,
            "ops does not track connections, so replies to a local address cannot be"
                + " matched to a client",
            "lb_kind FNAT without ops, or another lb_kind");
      }
      if (r.method() == ForwardingMethod.FULLNAT && key.protocol() == Protocol.SCTP) {
        return no(s, "lb_kind FNAT is for TCP and UDP, not SCTP", "lb_kind DR, NAT or TUN");
      }
      if (!r.method().crossesFamilies()
          && AddressBytes.family(r.key().address()) != AddressBytes.family(key.address())) {
        return no(
            s,
            "the server " + r.key() + " is of another address family than the service",
            "use a server of the same family, or lb_kind TUN or FNAT (" + FullNat.CAVEAT + ")");
      }
    }
    return Optional.empty();
  }

  private static Optional<Unsupported> no(ServiceTable.Service s, String reason, String remedy) {
    return Optional.of(new Unsupported(s.key(), reason, remedy));
  }
}
