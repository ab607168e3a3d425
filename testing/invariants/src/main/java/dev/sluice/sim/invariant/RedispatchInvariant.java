package dev.sluice.sim.invariant;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Lost;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.invariant.Findings.Landmark;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Loss;
import dev.sluice.sim.world.Loss.Cause;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Judges the pauses in every table, and the new clients of a server that dies alone. */
final class RedispatchInvariant extends Witness implements Watcher {
  /** So many SYNs in a row without an answer have triggered a check. */
  private static final int FEW = 3;

  private final Handicaps handicaps;
  private final Findings findings;
  private final Map<Outage, List<Long>> failedSyns = new HashMap<>();

  private record Outage(Fault death, Machine director, VirtualServer.Key service) {}

  RedispatchInvariant(World world, Handicaps handicaps, Findings findings) {
    super(world);
    this.handicaps = handicaps;
    this.findings = findings;
  }

  @Override
  public void input(Machine machine, Input input) {
    if (input instanceof Input.Redispatched) {
      findings.reach(Landmark.CONNECTION_REDISPATCHED);
    }
  }

  @Override
  public void effect(Machine machine, Effect effect) {
    if (effect instanceof Effect.ApplyTable(ServiceTable table)) {
      table.services().forEach(service -> audit(machine, service.reals()));
    }
  }

  private void audit(Machine machine, List<ServiceTable.Real> servers) {
    var paused = servers.stream().filter(real -> real.lost() == Lost.PAUSED).toList();
    long serving = servers.stream().filter(real -> real.weight() > 0).count();
    for (ServiceTable.Real real : paused) {
      findings.reach(Landmark.SERVER_PAUSED);
      int server = layout.servers().indexOf(real.key().address());
      long since = handicaps.tableSince(machine.index(), windows.rise);
      require(paused.size() <= serving, machine + " pauses more than half of its servers");
      require(
          story.any(since, world.now(), fault -> fault.failsChecks(server, machine.index())),
          machine + " pauses " + real.key() + ", which is healthy");
    }
  }

  @Override
  public void lost(Loss loss) {
    boolean refused = loss.cause() == Cause.SERVER_REFUSES;
    Machine at = loss.at();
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
    // A silent server is compared with another, whose try under way has begun too early.
    long pause = refused ? windows.margin : 2 * windows.margin + 2 * story.answerNanos();
    // So may its own try, which then passes, and it takes another SYN.
    List<Long> triggers =
        times.stream().filter(time -> time > death.from() + story.answerNanos()).toList();
    require(
        triggers.size() < FEW || world.now() <= triggers.get(FEW - 1) + pause,
        "the server should be paused by now: " + loss);
  }

  /** The death of a server in a cluster that has settled and has had no other fault; else null. */
  private @Nullable Fault onlyDeath() {
    List<Fault> past = story.faults().stream().filter(f -> f.from() <= world.now()).toList();
    return past.size() == 1
            && past.getFirst().kind() == Fault.Kind.SERVER_DIES
            && past.getFirst().from() >= 8 * Time.SECOND
        ? past.getFirst()
        : null;
  }

  private void require(boolean holds, String otherwise) {
    findings.apply(Invariant.REDISPATCH);
    if (!holds) {
      throw new Violation(Invariant.REDISPATCH, otherwise);
    }
  }
}
