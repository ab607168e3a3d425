package dev.sluice.sim.invariant;

import dev.sluice.api.override.PeerResult;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.sync.ChangeSet;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SiteOrders;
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
 * Watches shared changes and site orders. It compares no versions: a change is older than another
 * if some director had it first, and then the other.
 */
final class ChangeInvariant extends Witness implements Watcher {
  /** A link that stalls is given up after 3 s, and the director's thread may be late. */
  private static final long DELIVERY = 5 * Time.SECOND;

  private final Findings findings;
  private final List<Memory> memories = new ArrayList<>();

  /** What one director has had, for as long as its disk keeps that. */
  private static final class Memory {
    /**
     * By item or site, each change that has decided it here, and since when; the active one last.
     */
    final Map<Object, LinkedHashMap<Object, Long>> history = new LinkedHashMap<>();

    ChangeSet known = ChangeSet.EMPTY;
    SiteOrders orders = SiteOrders.NONE;
    Effect.@Nullable ChangeAccepted edited;
    final Map<Long, Map<Item, Object>> commands = new HashMap<>();

    boolean hasHad(Object item, Object change) {
      return history.containsKey(item) && history.get(item).containsKey(change);
    }
  }

  ChangeInvariant(World world, Findings findings) {
    super(world);
    this.findings = findings;
    world.machines().forEach(_ -> memories.add(new Memory()));
  }

  private Memory of(Machine machine) {
    return memories.get(machine.index());
  }

  private String site(Machine machine) {
    return layout.siteOf(machine.index());
  }

  private List<Item> items(Machine machine) {
    List<Item> all = new ArrayList<>();
    for (InetAddress server : layout.servers()) {
      for (Aspect aspect : Aspect.values()) {
        all.add(new Item(site(machine), Layout.MANAGED.toString(), Layout.managed(server), aspect));
      }
    }
    return all;
  }

  @Override
  public void input(Machine machine, Input input) {
    if (input instanceof Input.Restored restored) {
      if (mayHaveForgotten(machine)) {
        memories.set(machine.index(), new Memory());
      }
      follow(machine, restored.siteOrders());
    } else if (input instanceof Input.Configured) {
      follow(machine);
    }
  }

  private boolean mayHaveForgotten(Machine machine) {
    return story.any(
        0,
        world.now(),
        fault ->
            fault.director() == machine.index()
                && (fault.kind() == Kind.DISK_FULL || fault.losesDisk()));
  }

  @Override
  public void effect(Machine machine, Effect effect) {
    Memory memory = of(machine);
    switch (effect) {
      case Effect.StoreOverrides _ -> follow(machine);
      case Effect.StoreSiteOrders(SiteOrders orders) -> follow(machine, orders);
      case Effect.ChangeAccepted accepted ->
          memory.edited =
              accepted.request().staysHere()
                      || !Objects.requireNonNull(machine.view()).changeScope().shared()
                  ? null
                  : accepted;
      case Effect.ChangeAnswered(long number, var answer) when answer.peers() != null ->
          requireConfirmed(
              machine,
              Objects.requireNonNullElse(memory.commands.remove(number), Map.of()),
              Objects.requireNonNull(answer.peers()));
      case Effect.Event(JournalEvent.ChangeLost lost) -> requireCause(machine, lost);
      default -> {}
    }
  }

  private void follow(Machine machine, SiteOrders orders) {
    of(machine).orders = orders;
    orders.bySite().forEach((site, order) -> note(machine, "site " + site, order));
  }

  private void follow(Machine machine) {
    Memory memory = of(machine);
    memory.known = Objects.requireNonNull(machine.view()).changeScope().known();
    Effect.ChangeAccepted edited = memory.edited;
    memory.edited = null;
    Map<Item, Object> made = new HashMap<>();
    // A peer's concurrent change may arrive in the same turn, and win.
    Set<SharedChange> arrived = new HashSet<>();
    for (Item item : items(machine)) {
      SharedChange change = memory.known.decisive(item);
      if (change != null && note(machine, item, change)) {
        if (change.author().endsWith(" " + machine)) {
          made.put(item, change);
        } else {
          arrived.add(change);
        }
      }
    }
    if (edited != null) {
      memory.commands.put(edited.number(), made);
      edited
          .values()
          .forEach((item, value) -> {
            SharedChange change = memory.known.decisive(item);
            boolean raced =
                change != null
                    && !change.author().endsWith(" " + machine)
                    && (made.isEmpty() || arrived.contains(change));
            require(
                change != null && (raced || Objects.equals(change.value(), value)),
                machine + " ignores its own change of " + item);
          });
    }
    // Of each server three items for each site, and two drains for all.
    require(
        memory.known.all().size() <= 8 * layout.servers().size(),
        machine + " keeps " + memory.known.all().size() + " changes");
  }

  /** Returns whether the change is new here. */
  private boolean note(Machine machine, Object item, Object change) {
    LinkedHashMap<Object, Long> had =
        of(machine).history.computeIfAbsent(item, _ -> new LinkedHashMap<>());
    if (!had.isEmpty() && had.lastEntry().getKey().equals(change)) {
      return false;
    }
    findings.apply(Invariant.CHANGES);
    require(
        had.put(change, world.now()) == null,
        machine + " has brought back " + change + ", which it had replaced");
    return true;
  }

  private void requireConfirmed(Machine machine, Map<Item, Object> made, List<PeerResult> peers) {
    for (Machine peer : world.machines()) {
      String address = Addresses.text(layout.address(peer.index()));
      if (peers.stream()
              .anyMatch(p -> p.address().equals(address) && p.state() == PeerResult.State.APPLIED)
          && site(peer).equals(site(machine))
          && !mayHaveForgotten(peer)) {
        findings.reach(Findings.Landmark.CHANGE_CONFIRMED);
        made.forEach((item, change) ->
            require(
                hasOrHasReplaced(peer, item, change),
                machine + " says that " + peer + " has " + change + ", and it has not"));
      }
    }
  }

  /** A director skips a change that another one has replaced before it arrives. */
  private boolean hasOrHasReplaced(Machine machine, Object item, Object change) {
    LinkedHashMap<Object, Long> had = of(machine).history.get(item);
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

  private static boolean isBefore(Memory memory, Object item, Object first, Object second) {
    List<Object> order = List.copyOf(Objects.requireNonNull(memory.history.get(item)).keySet());
    return order.indexOf(first) < order.indexOf(second);
  }

  /** Changes conflict only if they came at one moment, or something kept the directors apart. */
  private void requireCause(Machine machine, JournalEvent.ChangeLost lost) {
    findings.reach(Findings.Landmark.CHANGE_LOST);
    Set<Integer> authors = new HashSet<>();
    story.faults().stream()
        .filter(f -> f.kind().isChange() || f.kind() == Kind.DRAIN_SITE)
        .forEach(f -> authors.add(f.director()));
    require(
        authors.size() > 1
            || story.any(
                0,
                world.now(),
                f ->
                    f.losesDisk()
                        || ServerOrders.isOne(f)
                        || f.kind() == Kind.DISK_FULL
                        || f.kind() == Kind.SERVER_REMOVED),
        machine + " reports a conflict among the changes of one director: " + lost);
  }

  /** A director that preempts must have what the master has had for a while. */
  void requireCaughtUp(Machine machine, Machine master, String deed) {
    long now = world.now();
    boolean hindered =
        story.any(
            now - 2 * DELIVERY,
            now,
            fault ->
                fault.kind() == Kind.SHARING_OFF
                    || fault.is(Kind.SLOW_DIRECTOR, master.index())
                    || (layout.directors() > 2
                        && fault.director() != machine.index()
                        && !fault.kind().isChange())
                    || (layout.directors() > 2
                        && fault.dropsSync(master.index(), machine.index())));
    // Only silence tells that a link is dead, and a daemon that wakes first reads what has waited.
    boolean unaware =
        story.any(now - DELIVERY, now, fault -> fault.is(Kind.FREEZE, machine.index()))
            && story.any(now, now, fault -> fault.dropsSync(master.index(), machine.index()));
    if (hindered || unaware) {
      return;
    }
    of(master)
        .history
        .forEach((item, had) -> {
          var last = had.lastEntry();
          if (last.getValue() < now - DELIVERY) {
            findings.reach(Findings.Landmark.CAUGHT_UP_BEFORE_PREEMPTING);
            require(
                hasOrHasReplaced(machine, item, last.getKey()), deed + " without " + last.getKey());
          }
        });
  }

  /** A difference between two directors that are in sync, in a sentence; null: there is none. */
  @Nullable String unrest() {
    List<Machine> living =
        world.machines().stream()
            .filter(one ->
                one.runs()
                    && !world.has(Kind.CABLE, one)
                    && layout.has(Layout.Option.CONNECTION_SYNC))
            .toList();
    for (Machine one : living) {
      for (Machine other : living) {
        if (!of(one).orders.equals(of(other).orders)) {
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

  private boolean shares(Machine machine) {
    return layout.has(Layout.Option.SHARE_CHANGES) && !world.has(Kind.SHARING_OFF, machine);
  }

  /** By the tables of their planes. */
  private @Nullable String difference(Machine one, Machine other) {
    if (!of(one).known.equals(of(other).known)) {
      return "the changes that they know";
    }
    boolean sameSite = site(one).equals(site(other));
    if (!sameSite && story.any(0, world.now(), fault -> fault.kind() == Kind.SERVER_TAKEN_OUT)) {
      return null; // ends the drain at one site
    }
    // Whether a director borrows another site's servers depends on the servers of its own file.
    boolean samePool =
        sameSite
            && (site(one).isEmpty()
                || !(world.has(Kind.SERVER_REMOVED, one) || world.has(Kind.SERVER_REMOVED, other)));
    for (InetAddress server : layout.servers()) {
      if (isWritten(one, server) && isWritten(other, server)) {
        boolean same =
            samePool
                ? Objects.equals(inPlane(one, server), inPlane(other, server))
                : isDrained(one, server) == isDrained(other, server);
        if (!same) {
          return "the server " + Layout.managed(server);
        }
      }
    }
    return null;
  }

  private static boolean isWritten(Machine machine, InetAddress server) {
    VirtualServer written = machine.setup().plan().pools().get(Layout.MANAGED);
    return written != null
        && written.realServers().stream().anyMatch(r -> r.address().equals(server));
  }

  private static boolean isDrained(Machine machine, InetAddress server) {
    return Objects.requireNonNull(machine.view()).overrides().all().stream()
        .anyMatch(o -> o.admin() != null && Layout.managed(server).equals(o.real()));
  }

  /** Its weight there and whether it is drained; null: it is not there. */
  private static @Nullable String inPlane(Machine machine, InetAddress server) {
    ServiceTable.Service service = Objects.requireNonNull(machine.plane()).service(Layout.MANAGED);
    return Objects.requireNonNull(service).reals().stream()
        .filter(real -> real.key().address().equals(server))
        .map(real -> real.weight() + " " + isDrained(machine, server))
        .findFirst()
        .orElse(null);
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation(Invariant.CHANGES, otherwise);
    }
  }
}
