package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.Unsupported;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the services that the eBPF data plane cannot implement, such as SIP persistence over TCP or
 * full NAT for SCTP, and gives the reason and a fix for each.
 *
 * <p>{@code XdpPlane} checks every service table on the core thread, and leaves the unsupported
 * services out. An instance remembers the previous table, so that unchanged services are not
 * checked again.
 */
public final class ServiceSupportChecker {
  /** The maximum number of servers through which a scheduler in the BPF programs can iterate. */
  private static final int MAX_SERVERS_PER_SERVICE = Layout.MAX_POOL_LINES * Layout.POOL_LINE;

  /**
   * The services of the previous table by position, with null in place of each unsupported service.
   */
  private ServiceTable.@Nullable Service[] lastSupported = new ServiceTable.Service[0];

  /**
   * Returns the unsupported services of a table. A service that was supported in the previous table
   * and has not changed is skipped.
   */
  @SuppressWarnings("ReferenceEquality") // An unchanged service is the same object.
  public List<Unsupported> check(ServiceTable table) {
    List<Unsupported> result = new ArrayList<>();
    ServiceTable.@Nullable Service[] supported =
        table.services().toArray(ServiceTable.Service[]::new);
    for (int i = 0; i < supported.length; i++) {
      ServiceTable.Service service = table.services().get(i);
      Optional<Unsupported> problem =
          i < lastSupported.length && lastSupported[i] == service
              ? Optional.empty()
              : check(service);
      if (problem.isPresent()) {
        result.add(problem.get());
        supported[i] = null;
      }
    }
    lastSupported = supported;
    return List.copyOf(result);
  }

  /** Returns why the service is not supported, or empty if it is supported. */
  public static Optional<Unsupported> check(ServiceTable.Service s) {
    VirtualServer.Key key = s.key();
    String engine = s.features().engine();
    if (engine != null && !engine.equals("sip")) {
      return unsupported(s, "there is no persistence engine " + engine, "sip, or none");
    }
    if (engine != null
        && (key.protocol() != Protocol.UDP || s.persistence().timeoutSeconds() == 0)) {
      return unsupported(
          s,
          "SIP persistence works only with UDP, and needs a timeout",
          "protocol UDP and persistence_timeout SECONDS");
    }
    if (key.mark() == 0 && key.port() == 0 && s.persistence().timeoutSeconds() == 0) {
      return unsupported(
          s, "a service of all ports needs persistence", "persistence_timeout SECONDS");
    }
    if (SchedulerKind.named(s.scheduler()).isEmpty()) {
      return unsupported(
          s, "the scheduler " + s.scheduler() + " is not supported yet", "another lb_algo");
    }
    if (s.reals().size() > MAX_SERVERS_PER_SERVICE) {
      return unsupported(
          s,
          s.reals().size() + " real servers are more than a service can have",
          "at most " + MAX_SERVERS_PER_SERVICE);
    }
    for (ServiceTable.Real r : s.reals()) {
      if (r.method() == ForwardingMethod.FULLNAT && s.features().onePacket()) {
        return unsupported(
            s,
            "ops does not track connections, so replies to a local address cannot be"
                + " matched to a client",
            "lb_kind FNAT without ops, or another lb_kind");
      }
      if (r.method() == ForwardingMethod.FULLNAT && key.protocol() == Protocol.SCTP) {
        return unsupported(
            s, "lb_kind FNAT is for TCP and UDP, not SCTP", "lb_kind DR, NAT or TUN");
      }
      if (!r.method().crossesFamilies()
          && AddressBytes.family(r.key().address()) != AddressBytes.family(key.address())) {
        return unsupported(
            s,
            "the server " + r.key() + " is of another address family than the service",
            "use a server of the same family, or lb_kind TUN or FNAT (" + FullNat.CAVEAT + ")");
      }
    }
    return Optional.empty();
  }

  private static Optional<Unsupported> unsupported(
      ServiceTable.Service s, String reason, String remedy) {
    return Optional.of(new Unsupported(s.key(), reason, remedy));
  }
}
