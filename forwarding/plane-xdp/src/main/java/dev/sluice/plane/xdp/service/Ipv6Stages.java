package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.Trace;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.Programs;
import java.net.Inet6Address;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Has IPv6's stages loaded before the tables get their first IPv6 address. If the kernel refuses
 * them, only a reload tries again: an incomplete table is applied every second, and each attempt
 * would block the plane's owner. See docs/development/plane.md#the-ipv6-stages.
 */
public final class Ipv6Stages {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  private final Programs programs;

  /** Whether the tables can hold IPv6 clients; if not, their services wait for a larger plane. */
  private final boolean room;

  /** Why the last attempt failed; null: it did not. */
  private @Nullable String refusal;

  Ipv6Stages(PlaneMaps maps) {
    programs = maps.programs();
    room = maps.hasIpv6();
  }

  /**
   * Forgets a refusal at a reload, and loads the stages if the file wants them. Not with the table:
   * after a slow one the director rests, and would be late to remove a failed server.
   */
  public void prepareReload(boolean wanted) {
    refusal = null;
    if (wanted) {
      load();
    }
  }

  /** Only the stages record packets, also those for no service. */
  public void prepareTrace(Trace.Filter filter) {
    ServiceTable.Prefix host = filter.host();
    if (refusal == null && (host == null || host.address() instanceof Inet6Address)) {
      load();
    }
  }

  /**
   * Loads the stages for a server that only another plane or director has, if it needs them.
   *
   * @return false: there is no room for its clients
   */
  boolean prepare(VirtualServer.Key service, RealKey server) {
    if (service.ipv6() && !room) {
      return false;
    }
    if (refusal == null && (service.ipv6() || isIpv6(server))) {
      load();
    }
    return true;
  }

  /** Loads the stages if these services need them, or else takes out what needs them. */
  void prepare(Map<VirtualServer.Key, ServiceTable.Service> services, CapacityCheck capacity) {
    if (!room) {
      for (var key : services.keySet().stream().filter(VirtualServer.Key::ipv6).toList()) {
        capacity.noRoomFor(key, CapacityCheck.IPV6);
        services.remove(key);
      }
    }
    if (refusal == null && services.values().stream().anyMatch(Ipv6Stages::hasIpv6)) {
      load();
    }
    String reason = refusal;
    if (reason == null) {
      return;
    }
    for (ServiceTable.Service service : List.copyOf(services.values())) {
      if (service.key().ipv6()) {
        capacity.leaveOut(service.key(), reason);
        services.remove(service.key());
      } else {
        List<RealKey> servers =
            service.reals().stream().map(r -> r.key()).filter(Ipv6Stages::isIpv6).toList();
        services.put(service.key(), capacity.without(service, servers, reason));
      }
    }
  }

  private static boolean hasIpv6(ServiceTable.Service service) {
    return service.key().ipv6() || service.reals().stream().anyMatch(r -> isIpv6(r.key()));
  }

  private static boolean isIpv6(RealKey server) {
    return server.address() instanceof Inet6Address;
  }

  private void load() {
    try {
      programs.needIpv6();
    } catch (BpfException | SyscallException e) {
      LOG.log(System.Logger.Level.WARNING, "cannot load the IPv6 programs: {0}", e.getMessage());
      refusal =
          "the kernel refused the IPv6 programs, and the log says why; 'sluice reload' tries again";
    }
  }
}
