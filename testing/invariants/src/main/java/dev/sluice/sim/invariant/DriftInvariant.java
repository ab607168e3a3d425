package dev.sluice.sim.invariant;

import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.Effect;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Compares the drift that directors report with the services that they really run. */
final class DriftInvariant extends Witness implements Watcher {
  /** A director sees its peer's digests once a second, and late by as much as a link may stall. */
  private static final long WINDOW = 15 * Time.SECOND;

  private static final long LEAST_LASTING = 7 * Time.SECOND;

  private final Findings findings;
  private final Map<Integer, ServicePlan> plans = new HashMap<>();

  /** For each director, the servers that it has had from each moment on. */
  private final Map<Integer, TreeMap<Long, Set<String>>> servers = new HashMap<>();

  DriftInvariant(World world, Findings findings) {
    super(world);
    this.findings = findings;
  }

  @SuppressWarnings("ReferenceEquality") // a plan is the same object until it changes
  private void notePlan(Machine machine) {
    DirectorView view = machine.view();
    if (view != null && plans.put(machine.index(), view.plan()) != view.plan()) {
      Set<String> all = new HashSet<>();
      for (VirtualServer service : view.plan().pools().values()) {
        for (RealServer real : service.realServers()) {
          all.add(service.key() + " " + real.address() + " " + real.weight() + " " + real.admin());
        }
      }
      servers.computeIfAbsent(machine.index(), _ -> new TreeMap<>()).put(world.now(), all);
    }
  }

  private Set<String> servers(Machine machine, long at) {
    var entry = servers.getOrDefault(machine.index(), new TreeMap<>()).floorEntry(at);
    return entry == null ? Set.of() : entry.getValue();
  }

  private boolean isSameSite(Machine one, Machine other) {
    return layout.kind() != Layout.Kind.SITES
        || Layout.site(one.index()).equals(Layout.site(other.index()));
  }

  private boolean differ(Machine one, Machine other, long at) {
    Predicate<String> counts = server -> isSameSite(one, other) || !server.endsWith(" null");
    return !servers(one, at).stream()
        .filter(counts)
        .collect(Collectors.toSet())
        .equals(servers(other, at).stream().filter(counts).collect(Collectors.toSet()));
  }

  @Override
  public void effect(Machine machine, Effect effect) {
    notePlan(machine);
    if (effect
        instanceof Effect.Event(JournalEvent.Sync(SyncEvent.ServicesDiffer(var address, var _)))) {
      findings.reach(Findings.Landmark.DRIFT_REPORTED);
      findings.apply(Invariant.DRIFT);
      Machine peer = at(address);
      long now = world.now();
      long lasted = 0;
      for (long at = now - WINDOW; at < now; at += Time.SECOND / 4) {
        lasted += differ(machine, peer, at) ? Time.SECOND / 4 : 0;
      }
      // A director that stands still goes on showing its last digests.
      Predicate<Fault> stalls =
          fault ->
              (fault.kind() == Fault.Kind.SLOW_DIRECTOR || fault.kind() == Fault.Kind.FREEZE)
                  && (fault.director() == machine.index() || fault.director() == peer.index());
      if (lasted < LEAST_LASTING && !story.any(now - WINDOW, now, stalls)) {
        throw new Violation(
            Invariant.DRIFT,
            machine
                + " reports drift from "
                + peer
                + " after "
                + Time.text(lasted)
                + " of difference");
      }
    }
  }

  private Machine at(InetAddress address) {
    return world.machines().stream()
        .filter(machine -> layout.address(machine.index()).equals(address))
        .findFirst()
        .orElseThrow();
  }

  /** A report that does not fit the services yet, in a sentence; null: all do. */
  @Nullable String unrest() {
    for (Machine machine : world.machines()) {
      DirectorView view = machine.view();
      for (SyncSnapshot.Peer link : view == null ? List.<SyncSnapshot.Peer>of() : machine.peers()) {
        if (view == null || link.taking().stage() != SyncSnapshot.Stage.IN_STEP) {
          continue;
        }
        Machine peer = at(link.address());
        List<String> drifted = view.drifted(link.address());
        boolean reported = drifted != null && !drifted.isEmpty();
        boolean differs = differ(machine, peer, world.now());
        // Another site may lack the server that is drained here.
        if (reported != differs && (reported || isSameSite(machine, peer))) {
          return machine
              + (reported ? " still reports" : " does not report")
              + " drift from "
              + peer;
        }
      }
    }
    return null;
  }
}
