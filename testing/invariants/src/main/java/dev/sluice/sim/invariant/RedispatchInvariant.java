package dev.sluice.sim.invariant;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.invariant.RunCoverage.CoveragePoint;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.ClientPacketLoss;
import dev.sluice.sim.world.ClientPacketLoss.Cause;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@link Invariant#REDISPATCH}. With {@code redispatch}, a director retries a failed
 * handshake on another server, and pauses the failing server until its health check decides.
 *
 * <p>Every service table may pause only servers that really fail, and at most half of the servers.
 * If one server's death is the only fault, the server must be paused soon, and no new client may
 * fail, except by a reset that bypasses the director. {@link InvariantChecker} creates one instance
 * per run, which is used only on the simulation's thread.
 */
final class RedispatchInvariant extends AbstractChecker implements SimulationWatcher {
  /** So many SYNs in a row without an answer have triggered a check. */
  private static final int FEW = 3;

  private final HandicapOracle handicaps;
  private final RunCoverage coverage;
  private final Map<Outage, List<Long>> failedSyns = new HashMap<>();

  private record Outage(Fault death, SimulatedHost director, VirtualServer.Key service) {}

  RedispatchInvariant(SimulatedWorld world, HandicapOracle handicaps, RunCoverage coverage) {
    super(world);
    this.handicaps = handicaps;
    this.coverage = coverage;
  }

  @Override
  public void input(SimulatedHost host, DirectorInput input) {
    if (input instanceof DirectorInput.Redispatched) {
      coverage.recordReached(CoveragePoint.CONNECTION_REDISPATCHED);
    }
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    if (effect instanceof DirectorEffect.ApplyTable(ServiceTable table)) {
      table.services().forEach(service -> audit(host, service.reals()));
    }
  }

  private void audit(SimulatedHost host, List<ServiceTable.Real> servers) {
    var paused = servers.stream().filter(real -> real.exclusion() == Exclusion.PAUSED).toList();
    long serving = servers.stream().filter(real -> real.weight() > 0).count();
    for (ServiceTable.Real real : paused) {
      coverage.recordReached(CoveragePoint.SERVER_PAUSED);
      int server = layout.servers().indexOf(real.key().address());
      long since = handicaps.tableSince(host.index(), windows.rise);
      require(paused.size() <= serving, host + " pauses more than half of its servers");
      require(
          scenario.any(since, world.now(), fault -> fault.failsChecks(server, host.index())),
          host + " pauses " + real.key() + ", which is healthy");
    }
  }

  @Override
  public void lost(ClientPacketLoss loss) {
    boolean refused = loss.cause() == Cause.SERVER_REFUSES;
    SimulatedHost at = loss.at();
    Fault death = onlyDeath();
    if (at == null
        || death == null
        || !loss.connection().isNew()
        || !(refused || loss.cause() == Cause.SERVER_UNREACHABLE)) {
      return;
    }
    boolean repliesPass = layout.has(Option.NAT) || layout.has(Option.FULL_NAT);
    require(!loss.fatal() || (refused && !repliesPass), loss.toString());
    List<Long> times =
        failedSyns.computeIfAbsent(
            new Outage(death, at, loss.connection().service()), _ -> new ArrayList<>());
    times.add(world.now());
    // A silent server is compared with another server, whose running check attempt began too early
    // to count.
    long pause = refused ? windows.margin : 2 * windows.margin + 2 * scenario.responseNanos();
    // The dead server's own attempt may also have begun before its death. That attempt passes, and
    // another SYN has to trigger the next one.
    List<Long> triggers =
        times.stream().filter(time -> time > death.from() + scenario.responseNanos()).toList();
    require(
        triggers.size() < FEW || world.now() <= triggers.get(FEW - 1) + pause,
        "the server should be paused by now: " + loss);
  }

  /**
   * Returns the death of a server if it is the only fault so far and hit a settled cluster, and
   * otherwise null.
   */
  private @Nullable Fault onlyDeath() {
    List<Fault> past = scenario.faults().stream().filter(f -> f.from() <= world.now()).toList();
    return past.size() == 1
            && past.getFirst().kind() == Fault.Kind.SERVER_DIES
            && past.getFirst().from() >= 8 * SimulationTime.SECOND
        ? past.getFirst()
        : null;
  }

  private void require(boolean holds, String otherwise) {
    coverage.recordApplied(Invariant.REDISPATCH);
    if (!holds) {
      throw new Violation(Invariant.REDISPATCH, otherwise);
    }
  }
}
