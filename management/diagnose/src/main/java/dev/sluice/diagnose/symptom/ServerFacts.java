package dev.sluice.diagnose.symptom;

import dev.sluice.config.model.check.Checker;
import dev.sluice.director.DirectorView;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.RealState;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;

/**
 * What the director knows about the servers of a symptom. An explanation must not contradict it.
 *
 * @param down whether all of them fail their checks, and get clients only by {@code fail_open}
 * @param passesCheck whether the first server passes a check that connects to the clients' port
 * @param director whether the first server is also a director of the cluster
 * @param localAddresses the source addresses that the servers see with full NAT; empty: not known
 */
public record ServerFacts(
    boolean down, boolean passesCheck, boolean director, List<InetAddress> localAddresses) {
  /** Servers of which nothing is known. */
  public static final ServerFacts UNKNOWN = new ServerFacts(false, false, false, List.of());

  public ServerFacts {
    localAddresses = List.copyOf(localAddresses);
  }

  /** Reads the facts from the director, on the core thread. */
  public static ServerFacts of(
      DirectorView view, Symptom.Scope scope, List<InetAddress> localAddresses) {
    RealKey server = scope.servers().getFirst();
    int port = server.port() == 0 ? scope.service().port() : server.port();
    ServicePool pool = view.poolOf(scope.service());
    var cluster = view.configuration().cluster();
    return new ServerFacts(
        view.failedOpen(scope.service()).containsAll(scope.servers()),
        pool != null && isUp(pool, server) && hasCheck(pool, server.address(), port),
        cluster != null && cluster.entryOf(server.address(), null).isPresent(),
        localAddresses);
  }

  private static boolean isUp(ServicePool pool, RealKey server) {
    return pool.status().reals().stream()
        .anyMatch(real -> real.key().equals(server) && real.state() == RealState.UP);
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
