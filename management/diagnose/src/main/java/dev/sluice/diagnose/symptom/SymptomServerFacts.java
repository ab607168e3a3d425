package dev.sluice.diagnose.symptom;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.director.DirectorView;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.RealServerHealthState;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the director knows about the real servers that a symptom concerns. {@link SymptomExplainer}
 * consults these facts so that its explanation does not contradict them; for example, it does not
 * guess at routes when the servers fail their health checks.
 *
 * @param down whether all of the servers fail their checks, and get clients only because of {@code
 *     fail_open}
 * @param passesCheck whether the first server passes a check that connects to the clients' port
 * @param director whether the first server is also a director of the cluster
 * @param amongDirectors whether the service uses NAT, and its servers include this director or a
 *     VRRP peer
 * @param localAddresses the source addresses that the servers see with full NAT; empty if they are
 *     not known
 * @param gateway the gateway that the first server needs; null without NAT, or if VRRP does not
 *     move the VIP
 */
public record SymptomServerFacts(
    boolean down,
    boolean passesCheck,
    boolean director,
    boolean amongDirectors,
    List<InetAddress> localAddresses,
    @Nullable ServerGateway gateway) {
  /** The value for servers about which nothing is known. */
  public static final SymptomServerFacts UNKNOWN =
      new SymptomServerFacts(false, false, false, false, List.of(), null);

  public SymptomServerFacts {
    localAddresses = List.copyOf(localAddresses);
  }

  /** Reads the facts from the director, on the core thread. */
  public static SymptomServerFacts of(
      DirectorView view, Symptom.Scope scope, List<InetAddress> localAddresses) {
    RealKey server = scope.servers().getFirst();
    int port = server.port() == 0 ? scope.service().port() : server.port();
    ServicePool pool = view.poolOf(scope.service());
    var cluster = view.configuration().cluster();
    return new SymptomServerFacts(
        view.failOpenServers(scope.service()).containsAll(scope.servers()),
        pool != null && isUp(pool, server) && hasCheck(pool, server.address(), port),
        cluster != null && cluster.entryOf(server.address(), null).isPresent(),
        pool != null && scope.method() == ForwardingMethod.NAT && hasDirector(pool, view),
        localAddresses,
        scope.method() == ForwardingMethod.NAT
            ? ServerGateway.of(view, scope.service(), server.address())
            : null);
  }

  private static boolean hasDirector(ServicePool pool, DirectorView view) {
    Set<InetAddress> directors = new HashSet<>();
    view.configuration().vrrpInstances().stream()
        .flatMap(instance -> instance.transport().unicastPeers().stream())
        .forEach(peer -> directors.add(peer.address()));
    return pool.config().realServers().stream()
        .map(RealServer::address)
        .anyMatch(server -> view.isOwned(server) || directors.contains(server));
  }

  private static boolean isUp(ServicePool pool, RealKey server) {
    return pool.status().reals().stream()
        .anyMatch(real -> real.key().equals(server) && real.state() == RealServerHealthState.UP);
  }

  private static boolean hasCheck(ServicePool pool, InetAddress address, int port) {
    return pool.config().realServers().stream()
        .filter(real -> real.address().equals(address))
        .flatMap(real -> real.healthChecks().stream())
        .map(Checker::tcpTarget)
        .filter(Objects::nonNull)
        .anyMatch(target -> target.address().equals(address) && target.port() == port);
  }
}
