package dev.sluice.diagnose.host;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Real;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks that this host has what a service needs: IP forwarding for NAT and full NAT, and the local
 * addresses of full NAT. The daemon applies these rules to its service table on the core thread,
 * and {@code sluice doctor} applies them to a configuration file.
 *
 * <p>A violation is a host fault, which moves the VIPs to another director, so a doubtful case is
 * not reported. An instance caches sysctls and routes, and is not thread-safe.
 */
public final class HostFaultRules {
  private final MasterRoutePredictor routes;
  private final HostNetworkState kernel;
  private final boolean ipvs;
  private final Map<ReplyPath, ForwardingSettings> forwarding = new HashMap<>();

  private record ReplyPath(boolean ipv6, boolean byKernel) {}

  /**
   * A host fault that affects one service.
   *
   * @param evidence an address whose route shows the fault
   * @param allServers whether no server of the service can be used
   */
  public record Violation(HostFaultCause cause, InetAddress evidence, boolean allServers) {}

  /**
   * Creates the rules for this host, assuming that it is MASTER of all VRRP instances in the
   * configuration.
   */
  public HostFaultRules(Configuration configuration, HostNetworkState kernel, boolean ipvs) {
    this(new MasterRoutePredictor(configuration), kernel, ipvs);
  }

  HostFaultRules(MasterRoutePredictor routes, HostNetworkState kernel, boolean ipvs) {
    this.routes = routes;
    this.kernel = kernel;
    this.ipvs = ipvs;
  }

  /**
   * Returns whether the eBPF data plane gets a service's packets. The plane runs before the
   * firewall sets marks, so a service by firewall mark needs a {@code match} line that sets its
   * mark.
   */
  public static boolean isReachedByMarkRules(VirtualServer.Key service, List<MarkRule> rules) {
    return service.mark() == 0
        || rules.stream()
            .anyMatch(r -> r.mark() == service.mark() && (r.ipVersion() == 6) == service.ipv6());
  }

  /** Checks a service with these servers, and returns the first violation of each rule. */
  public List<Violation> check(VirtualServer.Key service, List<Real> servers) {
    List<Violation> found = new ArrayList<>();
    addFirst(found, servers, server -> forwardingOff(service, server));
    addFirst(found, servers, this::localAddressMissing);
    return found;
  }

  private interface Rule {
    @Nullable HostFaultCause check(Real server);
  }

  private static void addFirst(List<Violation> found, List<Real> servers, Rule rule) {
    for (Real server : servers) {
      HostFaultCause cause = rule.check(server);
      if (cause != null) {
        InetAddress evidence =
            cause instanceof HostFaultCause.LocalAddressMissing missing
                ? missing.address()
                : server.key().address();
        boolean all = servers.stream().allMatch(one -> rule.check(one) != null);
        found.add(new Violation(cause, evidence, all));
        return;
      }
    }
  }

  private @Nullable HostFaultCause forwardingOff(VirtualServer.Key service, Real server) {
    String setting =
        server.method().translates()
            ? settingThatDrops(service, server.method(), server.key().address())
            : null;
    return setting == null ? null : new HostFaultCause.ForwardingOff(setting);
  }

  /**
   * Returns the sysctl that drops a server's replies if they pass this host, or null if none is
   * known to.
   */
  @Nullable String settingThatDrops(
      VirtualServer.Key service, ForwardingMethod method, InetAddress server) {
    ForwardingSettings settings = settings(service, method);
    return settings.dropsAny() ? settings.dropping(routes.cached(server, kernel)) : null;
  }

  /**
   * Returns the interfaces that do not forward, each with the sysctl to turn on. The map is empty
   * unless the routes leave open where this server's replies arrive.
   */
  public Map<String, String> settingsThatMayDrop(VirtualServer.Key service, Real server) {
    ForwardingSettings settings = settings(service, server.method());
    if (!server.method().translates() || settings.everywhere() || !settings.dropsAny()) {
      return Map.of();
    }
    NextHop hop = routes.cached(server.key().address(), kernel);
    return hop instanceof NextHop.Unknown || hop instanceof NextHop.NoRoute
        ? settings.closed()
        : Map.of();
  }

  /**
   * Returns the forwarding settings for a service's replies. A reply is routed after its
   * translation, so the service's IP version applies.
   */
  private ForwardingSettings settings(VirtualServer.Key service, ForwardingMethod method) {
    return forwarding.computeIfAbsent(
        new ReplyPath(service.ipv6(), ipvs || !method.translates()), this::read);
  }

  private ForwardingSettings read(ReplyPath path) {
    return ForwardingSettings.read(kernel, path.ipv6, path.byKernel);
  }

  /** Returns whether a sysctl that earlier results depend on has changed. */
  boolean settingsHaveChanged() {
    return forwarding.entrySet().stream().anyMatch(e -> !e.getValue().equals(read(e.getKey())));
  }

  /**
   * Returns a fault if no local address of full NAT is present on this host, or else null. The
   * plane uses the addresses that are present, so one is enough. An address outside this host's
   * subnets needs no interface, as long as a router sends its packets here.
   */
  private @Nullable HostFaultCause localAddressMissing(Real server) {
    List<InetAddress> named = server.fullNat().localAddresses();
    return server.method() == ForwardingMethod.FULLNAT
            && !named.isEmpty()
            && routes.cached(named.getFirst(), kernel) instanceof NextHop.OnLink(String device)
            && named.stream().allMatch(a -> routes.cached(a, kernel) instanceof NextHop.OnLink)
            && !(routes.cached(server.key().address(), kernel) instanceof NextHop.Local)
        ? new HostFaultCause.LocalAddressMissing(named.getFirst(), device)
        : null;
  }
}
