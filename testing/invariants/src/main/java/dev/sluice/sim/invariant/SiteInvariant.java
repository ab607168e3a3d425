package dev.sluice.sim.invariant;

import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.SiteCondition;
import dev.sluice.api.status.SiteReport;
import dev.sluice.director.DirectorView;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.invariant.Findings.Landmark;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Judges what follows from the orders about sites that a director knows. That all know the same
 * ones is a part of {@link Invariant#CHANGES}.
 */
final class SiteInvariant extends Witness implements Watcher {
  /** For so long before its last count, an empty site has had no packet. */
  private static final long QUIET = 2_900 * Time.MILLI;

  private final Findings findings;
  private final CountableConnections connections;
  private final InetAddress address;

  /** By director, when it has forwarded packets. */
  private final Map<Integer, NavigableSet<Long>> packets = new HashMap<>();

  SiteInvariant(World world, Findings findings) {
    super(world);
    this.findings = findings;
    this.connections = new CountableConnections(world);
    this.address = layout.virtualAddresses().getFirst();
  }

  /** In other layouts a site borrows only when it has no server left, and nobody waits for it. */
  static boolean judges(Layout layout) {
    return layout.has(Option.EAGER_BORROWING) || layout.has(Option.SITE_BY_DNS);
  }

  private NavigableSet<Long> packets(Machine machine) {
    return packets.computeIfAbsent(machine.index(), _ -> new TreeSet<>());
  }

  @Override
  public void forwarded(Connection connection, Machine by) {
    packets(by).add(world.now());
  }

  @Override
  public void settled(Machine machine) {
    DirectorView view = Objects.requireNonNull(machine.view());
    Set<String> drained = view.drainedSites().keySet();
    if (machine.stopping()) {
      return;
    }
    if (layout.has(Option.EAGER_BORROWING)) {
      judgeBorrowing(machine, view, drained.contains(Layout.site(machine.index() + 1)));
    }
    if (!drained.isEmpty()) {
      findings.apply(Invariant.SITES);
      if (drained.size() == 2) {
        findings.reach(Landmark.EVERY_SITE_DRAINED);
      }
      boolean warns = view.problems().stream().anyMatch(p -> p.is(ProblemCode.ALL_SITES_DRAINED));
      require(
          warns == (drained.size() == 2 || showsLostSite(view, drained)),
          machine + (warns ? " reports" : " does not report") + " that no site serves");
    }
    // Those of an announced address go on through the other site.
    List<Connection> open = layout.usesVrrp() ? connections.now() : List.of();
    for (String site : drained) {
      if (view.awaitedSite(site).done()) {
        findings.reach(Landmark.SITE_EMPTY);
        requireEmpty(machine, site, open);
      }
    }
  }

  /** Whether the status shows the site that is not drained as down or unreachable. */
  private static boolean showsLostSite(DirectorView view, Set<String> drained) {
    SiteReport report = view.site();
    return report != null
        && report.sites().stream()
            .filter(site -> !drained.contains(site.name()))
            .anyMatch(site ->
                site.state() == SiteCondition.DOWN || site.state() == SiteCondition.UNREACHABLE);
  }

  private void judgeBorrowing(Machine machine, DirectorView view, boolean lenderIsDrained) {
    MemoryPlane plane = machine.plane();
    ServiceTable.Service service = plane == null ? null : plane.service(layout.serviceAt(address));
    if (plane == null || service == null || !view.inForce().equals(plane.table())) {
      return;
    }
    // A paused server counts until its verdict.
    List<Integer> used =
        service.reals().stream()
            .filter(real -> real.weight() > 0 || real.lost() == ServiceTable.Lost.PAUSED)
            .map(real -> layout.servers().indexOf(real.key().address()))
            .toList();
    long own = used.stream().filter(server -> isOwn(server, machine)).count();
    boolean borrows = own < used.size();
    require(
        !(borrows && lenderIsDrained && own > 0),
        machine + " borrows from a drained site, although it has servers of its own");

    List<Integer> written =
        machine.setup().configuration().virtualServers().getFirst().realServers().stream()
            .map(real -> layout.servers().indexOf(real.address()))
            .toList();
    boolean needs =
        own
            < (lenderIsDrained
                ? 1
                : written.stream().filter(server -> isOwn(server, machine)).count());
    require(
        borrows
            || !needs
            || story.any(
                0,
                world.now(),
                fault -> fault.kind() == Kind.REMOVE_REAL || fault.kind() == Kind.WEIGHT_ZERO)
            || written.stream()
                .noneMatch(server -> !isOwn(server, machine) && isSurelyUp(server, machine)),
        machine + " lacks servers, and borrows none");
  }

  /** Servers stand in the two sites in turn, as directors do. */
  private static boolean isOwn(int server, Machine machine) {
    return Layout.site(server).equals(Layout.site(machine.index()));
  }

  private boolean isSurelyUp(int server, Machine machine) {
    int director = machine.index();
    long since = story.uncheckedSince(director, world.now());
    return since > Story.STARTED
        && !story.any(
            since,
            world.now(),
            fault ->
                fault.failsChecks(server, director)
                    || (fault.director() == director && fault.kind() != Kind.DRAIN_SITE))
        && !story.any(
            0, world.now(), fault -> ServerOrders.isOne(fault) && fault.detail() == server);
  }

  private void requireEmpty(Machine machine, String site, List<Connection> open) {
    long counted = world.now() - CountableConnections.COUNTED;
    for (Machine other : world.machines()) {
      if (!layout.siteOf(other.index()).equals(site) || !mustKnow(machine, other)) {
        continue;
      }
      String deed = machine + " says that the clients have left site " + site + ", and " + other;
      Long packet = packets(other).floor(counted);
      require(packet == null || packet < world.now() - QUIET, deed + " has just forwarded packets");
      for (Connection connection : open) {
        require(connection.via() != other, deed + " has " + connection);
      }
    }
  }

  /** A master that is cut off cannot tell its peer from a dead one; a backup has to wait. */
  private boolean mustKnow(Machine machine, Machine other) {
    long now = world.now();
    if (!layout.has(Option.CONNECTION_SYNC)) {
      return other == machine && (!layout.usesVrrp() || world.isMaster(machine, address));
    }
    return other == machine
        || (layout.usesVrrp() && connections.isOnlyMaster(other, address, machine))
        || contact.unbroken(other.index(), machine.index(), now - Contact.RECONNECT, now);
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    long since = world.now() - DrainInvariant.EMPTY_AFTER;
    if (begins
        || fault.kind() != Kind.CLIENTS_LEAVE
        || fault.from() > since
        || story.any(
            since,
            world.now(),
            other ->
                !other.equals(fault)
                    && (other.kind() != Kind.DRAIN_SITE || other.from() > since))) {
      return;
    }
    for (Machine machine : world.machines()) {
      DirectorView view = Objects.requireNonNull(machine.view());
      for (String site : view.drainedSites().keySet()) {
        ServerWaitAnswer answer = view.awaitedSite(site);
        require(answer.done(), machine + " still waits: " + answer.waitingFor());
      }
    }
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation(Invariant.SITES, otherwise);
    }
  }
}
