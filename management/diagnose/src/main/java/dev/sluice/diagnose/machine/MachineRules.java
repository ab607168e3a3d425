package dev.sluice.diagnose.machine;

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
 * The settings and addresses that a service needs on this machine. The daemon applies these rules
 * to its table, and {@code doctor} to a file. An obstacle moves addresses, so a doubtful one is not
 * reported.
 */
public final class MachineRules {
  private final MasterRoutes routes;
  private final Kernel kernel;
  private final boolean ipvs;
  private final Map<ReplyPath, ForwardingSettings> forwarding = new HashMap<>();

  private record ReplyPath(boolean ipv6, boolean byKernel) {}

  /**
   * An obstacle of one service.
   *
   * @param evidence an address whose route shows it
   * @param allServers whether no server of the service can be used
   */
  public record Violation(Obstacle obstacle, InetAddress evidence, boolean allServers) {}

  /** The rules for this machine as MASTER of all instances of the configuration. */
  public MachineRules(Configuration configuration, Kernel kernel, boolean ipvs) {
    this(new MasterRoutes(configuration), kernel, ipvs);
  }

  MachineRules(MasterRoutes routes, Kernel kernel, boolean ipvs) {
    this.routes = routes;
    this.kernel = kernel;
    this.ipvs = ipvs;
  }

  /**
   * Whether the eBPF plane, which runs before the firewall sets marks, gets a service's packets.
   */
  public static boolean reached(VirtualServer.Key service, List<MarkRule> rules) {
    return service.mark() == 0
        || rules.stream()
            .anyMatch(r -> r.mark() == service.mark() && (r.ipVersion() == 6) == service.ipv6());
  }

  /** The first violation of each rule by a service with these servers. */
  public List<Violation> check(VirtualServer.Key service, List<Real> servers) {
    List<Violation> found = new ArrayList<>();
    addFirst(found, servers, server -> forwardingOff(service, server));
    addFirst(found, servers, this::localAddressMissing);
    return found;
  }

  private interface Rule {
    @Nullable Obstacle check(Real server);
  }

  private static void addFirst(List<Violation> found, List<Real> servers, Rule rule) {
    for (Real server : servers) {
      Obstacle obstacle = rule.check(server);
      if (obstacle != null) {
        InetAddress evidence =
            obstacle instanceof Obstacle.LocalAddressMissing missing
                ? missing.address()
                : server.key().address();
        boolean all = servers.stream().allMatch(one -> rule.check(one) != null);
        found.add(new Violation(obstacle, evidence, all));
        return;
      }
    }
  }

  private @Nullable Obstacle forwardingOff(VirtualServer.Key service, Real server) {
    String setting =
        server.method().translates()
            ? settingThatDrops(service, server.method(), server.key().address())
            : null;
    return setting == null ? null : new Obstacle.ForwardingOff(setting);
  }

  /** The sysctl that drops a server's replies if they pass this machine; null: none is known to. */
  @Nullable String settingThatDrops(
      VirtualServer.Key service, ForwardingMethod method, InetAddress server) {
    ForwardingSettings settings = settings(service, method);
    return settings.dropsAny() ? settings.dropping(routes.cached(server, kernel)) : null;
  }

  /**
   * The interfaces without forwarding, each with the sysctl to turn on, if the routes do not show
   * where this server's replies arrive.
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

  /** A reply is routed after its translation, so the service's IP version applies. */
  private ForwardingSettings settings(VirtualServer.Key service, ForwardingMethod method) {
    return forwarding.computeIfAbsent(
        new ReplyPath(service.ipv6(), ipvs || !method.translates()), this::read);
  }

  private ForwardingSettings read(ReplyPath path) {
    return ForwardingSettings.read(kernel, path.ipv6, path.byKernel);
  }

  /** Whether a sysctl that the results so far depend on has changed. */
  boolean settingsHaveChanged() {
    return forwarding.entrySet().stream().anyMatch(e -> !e.getValue().equals(read(e.getKey())));
  }

  /**
   * The plane uses the local addresses that are present, so one is enough. One outside our subnets
   * works without an interface if a router sends it here.
   */
  private @Nullable Obstacle localAddressMissing(Real server) {
    List<InetAddress> named = server.fullNat().localAddresses();
    return server.method() == ForwardingMethod.FULLNAT
            && !named.isEmpty()
            && routes.cached(named.getFirst(), kernel) instanceof NextHop.OnLink(String device)
            && named.stream().allMatch(a -> routes.cached(a, kernel) instanceof NextHop.OnLink)
            && !(routes.cached(server.key().address(), kernel) instanceof NextHop.Local)
        ? new Obstacle.LocalAddressMissing(named.getFirst(), device)
        : null;
  }
}
