package dev.sluice.sim.invariant;

import dev.sluice.api.override.PeerResult;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChangeSet;
import dev.sluice.sync.SiteDrainCommands;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@link Invariant#CHANGES}: shared runtime overrides, such as a server's drain or weight,
 * and site drains reach every director, and a change that was replaced never returns.
 *
 * <p>The class does not trust the directors' version numbers. It records the order in which each
 * director applied the changes, and treats a change as older than another if some director had it
 * first. {@link InvariantChecker} creates one instance per run, which is used only on the
 * simulation's thread.
 */
final class ChangeInvariant extends AbstractChecker implements SimulationWatcher {
  /** A link that stalls is given up after 3 s, and the director's thread may be late. */
  private static final long DELIVERY = 5 * SimulationTime.SECOND;

  private final RunCoverage coverage;
  private final List<DirectorHistory> memories = new ArrayList<>();

  /**
   * The changes that one director has applied. The history is reset when the director may have lost
   * its stored state.
   */
  private static final class DirectorHistory {
    /**
     * For each item or site, every change that was active on this director, with the time at which
     * it became active. The last entry is the active change.
     */
    final Map<Object, LinkedHashMap<Object, Long>> history = new LinkedHashMap<>();

    SharedChangeSet known = SharedChangeSet.EMPTY;
    SiteDrainCommands siteCommands = SiteDrainCommands.NONE;
    DirectorEffect.@Nullable ChangeAccepted edited;
    final Map<Long, Map<Item, Object>> commands = new HashMap<>();

    boolean hasHad(Object item, Object change) {
      return history.containsKey(item) && history.get(item).containsKey(change);
    }
  }

  ChangeInvariant(SimulatedWorld world, RunCoverage coverage) {
    super(world);
    this.coverage = coverage;
    world.hosts().forEach(_ -> memories.add(new DirectorHistory()));
  }

  private DirectorHistory of(SimulatedHost host) {
    return memories.get(host.index());
  }

  private String site(SimulatedHost host) {
    return layout.siteOf(host.index());
  }

  private List<Item> items(SimulatedHost host) {
    List<Item> all = new ArrayList<>();
    for (InetAddress server : layout.servers()) {
      for (Aspect aspect : Aspect.values()) {
        all.add(
            new Item(
                site(host),
                ClusterLayout.MANAGED.toString(),
                ClusterLayout.managed(server),
                aspect));
      }
    }
    return all;
  }

  @Override
  public void input(SimulatedHost host, DirectorInput input) {
    if (input instanceof DirectorInput.Restored restored) {
      if (mayHaveForgotten(host)) {
        memories.set(host.index(), new DirectorHistory());
      }
      follow(host, restored.siteOrders());
    } else if (input instanceof DirectorInput.Configured) {
      follow(host);
    }
  }

  private boolean mayHaveForgotten(SimulatedHost host) {
    return scenario.any(
        0,
        world.now(),
        fault ->
            fault.director() == host.index()
                && (fault.kind() == Kind.DISK_FULL || fault.losesDisk()));
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    DirectorHistory memory = of(host);
    switch (effect) {
      case DirectorEffect.StoreOverrides _ -> follow(host);
      case DirectorEffect.StoreSiteCommands(SiteDrainCommands siteCommands) ->
          follow(host, siteCommands);
      case DirectorEffect.ChangeAccepted accepted ->
          memory.edited =
              accepted.request().staysHere()
                      || !Objects.requireNonNull(host.view()).changeScope().shared()
                  ? null
                  : accepted;
      case DirectorEffect.RespondToChange(long number, var answer) when answer.peers() != null ->
          requireConfirmed(
              host,
              Objects.requireNonNullElse(memory.commands.remove(number), Map.of()),
              Objects.requireNonNull(answer.peers()));
      case DirectorEffect.Event(JournalEvent.ChangeLost lost) -> requireCause(host, lost);
      default -> {}
    }
  }

  private void follow(SimulatedHost host, SiteDrainCommands siteCommands) {
    of(host).siteCommands = siteCommands;
    siteCommands.bySite().forEach((site, order) -> note(host, "site " + site, order));
  }

  private void follow(SimulatedHost host) {
    DirectorHistory memory = of(host);
    memory.known = Objects.requireNonNull(host.view()).changeScope().known();
    DirectorEffect.ChangeAccepted edited = memory.edited;
    memory.edited = null;
    Map<Item, Object> made = new HashMap<>();
    // A peer's concurrent change may arrive in the same turn, and win.
    Set<SharedChange> arrived = new HashSet<>();
    for (Item item : items(host)) {
      SharedChange change = memory.known.effectiveChange(item);
      if (change != null && note(host, item, change)) {
        if (change.author().endsWith(" " + host)) {
          made.put(item, change);
        } else {
          arrived.add(change);
        }
      }
    }
    if (edited != null) {
      memory.commands.put(edited.commandId(), made);
      edited
          .values()
          .forEach((item, value) -> {
            SharedChange change = memory.known.effectiveChange(item);
            boolean raced =
                change != null
                    && !change.author().endsWith(" " + host)
                    && (made.isEmpty() || arrived.contains(change));
            require(
                change != null && (raced || Objects.equals(change.value(), value)),
                host + " ignores its own change of " + item);
          });
    }
    // Each server has three items in each of the two sites, and two drains that apply to all sites.
    require(
        memory.known.all().size() <= 8 * layout.servers().size(),
        host + " keeps " + memory.known.all().size() + " changes");
  }

  /** Returns whether the change is new here. */
  private boolean note(SimulatedHost host, Object item, Object change) {
    LinkedHashMap<Object, Long> had =
        of(host).history.computeIfAbsent(item, _ -> new LinkedHashMap<>());
    if (!had.isEmpty() && had.lastEntry().getKey().equals(change)) {
      return false;
    }
    coverage.recordApplied(Invariant.CHANGES);
    require(
        had.put(change, world.now()) == null,
        host + " has brought back " + change + ", which it had replaced");
    return true;
  }

  private void requireConfirmed(
      SimulatedHost host, Map<Item, Object> made, List<PeerResult> peers) {
    for (SimulatedHost peer : world.hosts()) {
      String address = Addresses.text(layout.address(peer.index()));
      if (peers.stream()
              .anyMatch(p -> p.address().equals(address) && p.state() == PeerResult.State.APPLIED)
          && site(peer).equals(site(host))
          && !mayHaveForgotten(peer)) {
        coverage.recordReached(RunCoverage.CoveragePoint.CHANGE_CONFIRMED);
        made.forEach((item, change) ->
            require(
                hasOrHasReplaced(peer, item, change),
                host + " says that " + peer + " has " + change + ", and it has not"));
      }
    }
  }

  /** A director skips a change that another one has replaced before it arrives. */
  private boolean hasOrHasReplaced(SimulatedHost host, Object item, Object change) {
    LinkedHashMap<Object, Long> had = of(host).history.get(item);
    if (had == null) {
      return false;
    }
    Object active = had.lastEntry().getKey();
    // Unless a director has gone from its active change to this one, that may be the newer one.
    return had.containsKey(change)
        || memories.stream()
            .noneMatch(other ->
                other.hasHad(item, active)
                    && other.hasHad(item, change)
                    && isBefore(other, item, active, change));
  }

  private static boolean isBefore(
      DirectorHistory memory, Object item, Object first, Object second) {
    List<Object> order = List.copyOf(Objects.requireNonNull(memory.history.get(item)).keySet());
    return order.indexOf(first) < order.indexOf(second);
  }

  /** Changes conflict only if they came at one moment, or something kept the directors apart. */
  private void requireCause(SimulatedHost host, JournalEvent.ChangeLost lost) {
    coverage.recordReached(RunCoverage.CoveragePoint.CHANGE_LOST);
    Set<Integer> authors = new HashSet<>();
    scenario.faults().stream()
        .filter(f -> f.kind().isChange() || f.kind() == Kind.DRAIN_SITE)
        .forEach(f -> authors.add(f.director()));
    require(
        authors.size() > 1
            || scenario.any(
                0,
                world.now(),
                f ->
                    f.losesDisk()
                        || ServerCommandLog.isServerCommand(f)
                        || f.kind() == Kind.DISK_FULL
                        || f.kind() == Kind.SERVER_REMOVED),
        host + " reports a conflict among the changes of one director: " + lost);
  }

  /** A director that preempts must have what the master has had for a while. */
  void requireCaughtUp(SimulatedHost host, SimulatedHost master, String description) {
    long now = world.now();
    boolean hindered =
        scenario.any(
            now - 2 * DELIVERY,
            now,
            fault ->
                fault.kind() == Kind.SHARING_OFF
                    || fault.is(Kind.SLOW_DIRECTOR, master.index())
                    || (layout.directors() > 2
                        && fault.director() != host.index()
                        && !fault.kind().isChange())
                    || (layout.directors() > 2 && fault.dropsSync(master.index(), host.index())));
    // Only silence tells that a link is dead, and a daemon that wakes first reads what has waited.
    boolean unaware =
        scenario.any(now - DELIVERY, now, fault -> fault.is(Kind.FREEZE, host.index()))
            && scenario.any(now, now, fault -> fault.dropsSync(master.index(), host.index()));
    if (hindered || unaware) {
      return;
    }
    of(master)
        .history
        .forEach((item, had) -> {
          var last = had.lastEntry();
          if (last.getValue() < now - DELIVERY) {
            coverage.recordReached(RunCoverage.CoveragePoint.CAUGHT_UP_BEFORE_PREEMPTING);
            require(
                hasOrHasReplaced(host, item, last.getKey()),
                description + " without " + last.getKey());
          }
        });
  }

  /**
   * Describes a difference between two directors that should be in sync, or returns null if there
   * is none.
   */
  @Nullable String findDivergence() {
    List<SimulatedHost> living =
        world.hosts().stream()
            .filter(one ->
                one.runs()
                    && !world.has(Kind.CABLE, one)
                    && layout.has(ClusterLayout.Option.CONNECTION_SYNC))
            .toList();
    for (SimulatedHost one : living) {
      for (SimulatedHost other : living) {
        if (!of(one).siteCommands.equals(of(other).siteCommands)) {
          return one + " and " + other + " have different site orders";
        }
        String difference = shares(one) && shares(other) ? difference(one, other) : null;
        if (difference != null) {
          return one + " and " + other + " differ in " + difference;
        }
      }
    }
    return null;
  }

  private boolean shares(SimulatedHost host) {
    return layout.has(ClusterLayout.Option.SHARE_CHANGES) && !world.has(Kind.SHARING_OFF, host);
  }

  /**
   * Names what differs in the shared changes or the service tables of two directors, or returns
   * null.
   */
  private @Nullable String difference(SimulatedHost one, SimulatedHost other) {
    if (!of(one).known.equals(of(other).known)) {
      return "the changes that they know";
    }
    boolean sameSite = site(one).equals(site(other));
    if (!sameSite && scenario.any(0, world.now(), fault -> fault.kind() == Kind.SERVER_TAKEN_OUT)) {
      return null; // ends the drain at one site
    }
    // Whether a director borrows another site's servers depends on the servers of its own file.
    boolean samePool =
        sameSite
            && (site(one).isEmpty()
                || !(world.has(Kind.SERVER_REMOVED, one) || world.has(Kind.SERVER_REMOVED, other)));
    for (InetAddress server : layout.servers()) {
      if (isConfigured(one, server) && isConfigured(other, server)) {
        boolean same =
            samePool
                ? Objects.equals(inPlane(one, server), inPlane(other, server))
                : isDrained(one, server) == isDrained(other, server);
        if (!same) {
          return "the server " + ClusterLayout.managed(server);
        }
      }
    }
    return null;
  }

  private static boolean isConfigured(SimulatedHost host, InetAddress server) {
    VirtualServer written = host.setup().plan().pools().get(ClusterLayout.MANAGED);
    return written != null
        && written.realServers().stream().anyMatch(r -> r.address().equals(server));
  }

  private static boolean isDrained(SimulatedHost host, InetAddress server) {
    return Objects.requireNonNull(host.view()).overrides().all().stream()
        .anyMatch(o -> o.admin() != null && ClusterLayout.managed(server).equals(o.real()));
  }

  /**
   * Returns a server's weight in the data plane and whether the server is drained, or null if the
   * data plane lacks the server.
   */
  private static @Nullable String inPlane(SimulatedHost host, InetAddress server) {
    ServiceTable.Service service =
        Objects.requireNonNull(host.plane()).service(ClusterLayout.MANAGED);
    return Objects.requireNonNull(service).reals().stream()
        .filter(real -> real.key().address().equals(server))
        .map(real -> real.weight() + " " + isDrained(host, server))
        .findFirst()
        .orElse(null);
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation(Invariant.CHANGES, otherwise);
    }
  }
}
