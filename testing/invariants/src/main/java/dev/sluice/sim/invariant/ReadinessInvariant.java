package dev.sluice.sim.invariant;

import dev.sluice.announce.RouteClass;
import dev.sluice.director.port.Effect;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Configurations;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.Action;
import dev.sluice.vrrp.machine.InstanceState;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;

/** Judges each director that takes clients from others of its own accord. */
final class ReadinessInvariant extends Witness implements Watcher {
  /** A director reads its plane's state once a second, and then tells VRRP. */
  private static final long NOTICE = 1_500 * Time.MILLI;

  private final Orders orders;
  private final QuorumInvariant quorums;
  private final ChangeInvariant changes;
  private final KubernetesInvariant kubernetes;
  private final RevisionInvariant revisions;
  private final Findings findings;
  private final Map<Listener, Heard> heard = new HashMap<>();
  private final Set<Integer> announcing = new HashSet<>();

  private record Listener(int director, InetAddress address) {}

  /** {@code first}: from then on it has heard this master without a break. */
  private record Heard(Machine master, long first, long last) {}

  ReadinessInvariant(
      World world,
      Orders orders,
      QuorumInvariant quorums,
      ChangeInvariant changes,
      KubernetesInvariant kubernetes,
      RevisionInvariant revisions,
      Findings findings) {
    super(world);
    this.changes = changes;
    this.orders = orders;
    this.quorums = quorums;
    this.kubernetes = kubernetes;
    this.revisions = revisions;
    this.findings = findings;
  }

  @Override
  public void heard(Machine to, String instance, Machine from, int priority) {
    var listener = new Listener(to.index(), to.addresses(instance).getFirst());
    Heard before = heard.get(listener);
    long now = world.now();
    if (priority == 0) {
      heard.remove(listener);
    } else {
      boolean goesOn = before != null && isRecent(before);
      heard.put(listener, new Heard(from, before != null && goesOn ? before.first : now, now));
    }
  }

  private boolean isRecent(Heard advert) {
    return world.now() - advert.last < layout.advertNanos() * 3 / 2;
  }

  @Override
  public void effect(Machine machine, Effect effect) {
    if (effect instanceof Effect.MoveInstances order
        && order.move() == Effect.MoveInstances.Move.GIVE_WAY) {
      findings.reach(Findings.Landmark.GAVE_WAY);
    }
  }

  @Override
  public void vrrp(Machine machine, String instance, Action action) {
    if (action instanceof Action.Resumed) {
      findings.reach(Findings.Landmark.RESUMED_AFTER_KILL);
    }
    if (action instanceof Action.StateChanged change && change.to() == VrrpState.MASTER) {
      InetAddress address = machine.addresses(instance).getFirst();
      Heard last = heard.get(new Listener(machine.index(), address));
      if (last != null && isRecent(last) && lives(last, machine, address)) {
        findings.reach(Findings.Landmark.PREEMPTION);
        quorums.preempts(machine, last.master);
        kubernetes.preempts(machine, last.master);
        revisions.takesClients(machine, last.master);
        judgePreemption(machine, address, last);
      }
    }
  }

  private boolean lives(Heard last, Machine to, InetAddress address) {
    InstanceState state = last.master.vrrp(address);
    int master = last.master.index();
    return state != null
        && state.kind() == VrrpState.MASTER
        && !state.offering()
        && !story.any(
            world.now() - 2 * layout.advertNanos(),
            world.now(),
            fault ->
                fault.dropsAdverts(master, to.index())
                    || fault.is(Kind.FREEZE, master)
                    || fault.is(Kind.FREEZE, to.index())
                    || (fault.kind().restarts() && fault.director() == master));
  }

  private void judgePreemption(Machine machine, InetAddress address, Heard last) {
    String deed = machine + " takes " + Addresses.text(address) + " from " + last.master;
    requireForwarding(machine, address, deed);
    boolean waited = world.now() - last.first >= Configurations.SYNC_WAIT - Time.SECOND;
    if (!layout.has(Layout.Option.CONNECTION_SYNC) || waited || isStalled(machine)) {
      return;
    }
    // An order is judged by the connections that it moves.
    if (orders.planned() != null || orders.isForcing()) {
      return;
    }
    changes.requireCaughtUp(machine, last.master, deed);
    if (layout.has(Layout.Option.HA_SUSPEND)) {
      return; // the checks begin with the takeover
    }
    MemoryPlane plane = machine.plane();
    ServiceTable.Service service = plane == null ? null : plane.service(layout.serviceAt(address));
    List<InetAddress> servers = layout.servers();
    // Until its own check has ended, it goes by the master's verdict.
    List<InetAddress> due =
        IntStream.range(0, servers.size())
            .filter(
                i -> !mayBeDown(i, machine) && !mayBeDown(i, last.master) && !isDrained(i, machine))
            .mapToObj(servers::get)
            .toList();
    if (service == null || (due.size() < 2 && layout.has(Layout.Option.QUORUM_OF_TWO))) {
      return;
    }
    for (InetAddress server : due) {
      if (service.reals().stream()
          .noneMatch(real -> real.weight() > 0 && real.key().address().equals(server))) {
        throw new Violation(
            Invariant.READINESS,
            deed + ", and still takes " + Addresses.text(server) + " for dead, which answers");
      }
    }
  }

  private boolean mayBeDown(int server, Machine machine) {
    int director = machine.index();
    return story.any(
        story.uncheckedSince(director, world.now()),
        world.now(),
        fault ->
            fault.hides(server, director)
                || (fault.kind() == Kind.SERVER_SHUTS_DOWN && fault.detail() == server)
                || fault.is(Kind.SERVER_REMOVED, director)
                || fault.is(Kind.TABLES_REFUSED, director)
                // Unlike a cable, a port that is blocked for a moment goes unnoticed.
                || fault.is(Kind.ISOLATION, director));
  }

  /** VRRP acts on what the director told it last, which may be long ago. */
  private boolean isStalled(Machine machine) {
    return story.any(
        world.now() - NOTICE,
        world.now(),
        fault ->
            fault.is(Kind.SLOW_DIRECTOR, machine.index())
                || fault.is(Kind.FREEZE, machine.index()));
  }

  private void requireForwarding(Machine machine, InetAddress address, String deed) {
    long now = world.now();
    int director = machine.index();
    findings.apply(Invariant.READINESS);
    boolean justNow =
        story.any(
            now,
            now,
            fault -> fault.is(Kind.HOOKS_REFUSED, director) && fault.from() > now - NOTICE);
    if (!world.forwards(machine, layout.serviceAt(address)) && !justNow && !isStalled(machine)) {
      throw new Violation(Invariant.READINESS, deed + ", although it cannot forward");
    }
  }

  @Override
  public void routesChanged(Machine machine) {
    InetAddress address = layout.virtualAddresses().getFirst();
    RouteClass route = machine.announced().get(address);
    if (route == null) {
      announcing.remove(machine.index());
    } else if (announcing.add(machine.index()) && route.wantsClients() && !isStalled(machine)) {
      String deed = machine + " begins to announce " + Addresses.text(address);
      requireForwarding(machine, address, deed);
      requireServer(machine, deed);
    }
  }

  /** A server must have answered this daemon, and not longer ago than the checks take. */
  private void requireServer(Machine machine, String deed) {
    long now = world.now();
    int director = machine.index();
    long started =
        story.lastChange(now, fault -> fault.kind().restarts() && fault.director() == director);
    long begin =
        Math.max(started == Story.STARTED ? 0 : started, story.uncheckedSince(director, now));
    if (story.throughout(
        begin,
        now,
        fault ->
            (fault.is(Kind.BLIND, director) && fault.detail() == Fault.ALL_SERVERS)
                || (fault.kind().cutsOff() && fault.director() == director))) {
      throw new Violation(Invariant.READINESS, deed + ", although none of its servers answers");
    }
  }

  /**
   * An undrain waits for a check, which may be repeated, and reaches a director late if that was
   * away.
   */
  private boolean isDrained(int server, Machine machine) {
    long since =
        Objects.requireNonNull(machine.view()).overrides().isEmpty()
            ? world.now() - Time.SECOND - 2 * story.answerNanos()
            : 0;
    return story.any(
        since, world.now(), fault -> ServerOrders.isOne(fault) && fault.detail() == server);
  }
}
