package dev.sluice.sim.invariant;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.Serving;
import dev.sluice.api.status.SiteReport;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.world.World;
import java.net.InetAddress;
import java.util.Objects;

/** Compares what each director reports with its plane, once it has had the time to notice. */
final class TruthInvariant extends Witness {
  private final Handicaps handicaps;
  private final Findings findings;

  TruthInvariant(World world, Handicaps handicaps, Findings findings) {
    super(world);
    this.handicaps = handicaps;
    this.findings = findings;
  }

  /** To be called when no address has moved for a second. */
  void audit() {
    for (Machine machine : world.machines()) {
      DirectorView view = machine.view();
      if (view != null && hadTime(machine)) {
        findings.apply(Invariant.TRUTH);
        layout.virtualAddresses().forEach(address -> audit(machine, view, address));
      }
    }
  }

  private boolean hadTime(Machine machine) {
    long now = world.now();
    long changed =
        story.lastChange(
            now,
            fault ->
                fault.director() == machine.index()
                    || fault.kind() == Kind.SERVER_DIES
                    || fault.kind() == Kind.SERVER_SHUTS_DOWN
                    || ServerOrders.isOne(fault));
    return now - changed > story.checksNanos()
        && !machine.frozen()
        && !machine.stopping()
        && !world.has(Kind.SLOW_DIRECTOR, machine);
  }

  private void audit(Machine machine, DirectorView view, InetAddress address) {
    VirtualServer.Key service = layout.serviceAt(address);
    boolean forwards = world.forwards(machine, service) && machine.routes();
    String unforwarded = view.unforwarded(service);
    // An old table, or the plane of a killed daemon, forwards although the director cannot change
    // it.
    boolean outdated =
        world.has(Kind.TABLES_REFUSED, machine)
            || contact.awaitsPlane(machine.index(), world.now(), world.now());
    require(machine, forwards || unforwarded != null, "that it forwards, and it does not");
    require(machine, !forwards || outdated || unforwarded == null, "that it cannot forward");
    require(
        machine,
        forwards
            || outdated
            || !layout.usesVrrp()
            || !machine.routes()
            || view.problems().stream().anyMatch(p -> p.is(ProblemCode.CANNOT_FORWARD)),
        "no trouble, and cannot forward");
    require(
        machine,
        (view.serving(service) == Serving.MASTER) == world.isMaster(machine, address),
        "another role than VRRP has");
    auditSite(machine, view, address, forwards);
    if (!forwards) {
      require(machine, view.healthHold(service) != null, "that it is healthy, and cannot forward");
    } else if (!outdated) {
      auditServers(machine, view, address);
    }
  }

  /** Name servers send clients by this. */
  private void auditSite(
      Machine machine, DirectorView view, InetAddress address, boolean forwards) {
    SiteReport site = view.site();
    if (site != null
        && site.addresses().stream()
            .anyMatch(one -> one.healthy() && one.address().equals(Addresses.text(address)))) {
      require(machine, forwards, "a healthy site, and cannot forward");
      require(machine, !view.drainedSites().containsKey(site.name()), "a drained site as healthy");
      require(
          machine,
          layout.has(Option.HA_SUSPEND)
              || layout.servers().stream()
                  .anyMatch(server -> world.network().server(machine, server)),
          "a healthy site, and reaches no server");
    }
  }

  private void auditServers(Machine machine, DirectorView view, InetAddress address) {
    MemoryPlane plane = Objects.requireNonNull(machine.plane());
    require(machine, view.inForce().equals(plane.table()), "another table than its plane has");
    ServiceTable.Service service = Objects.requireNonNull(plane.service(layout.serviceAt(address)));
    ServicePool pool = Objects.requireNonNull(view.pool(service.key()));
    if (pool.config().pool().haSuspend() && !machine.holds(address)) {
      return;
    }
    for (RealServer server : pool.config().realServers()) {
      int index = layout.servers().indexOf(server.address());
      if (handicaps.mayBeMisled(index)
          || story.lastChange(world.now(), _ -> true) > world.now() - windows.fall) {
        continue;
      }
      boolean answers =
          world.network().server(machine, server.address())
              && world.network().isHealthy(server.address());
      boolean used =
          service.reals().stream()
              .anyMatch(real -> real.weight() > 0 && real.key().address().equals(server.address()));
      // The servers of another site are only borrowed, and none is used without a quorum.
      boolean spare =
          answers && (layout.kind() == Layout.Kind.SITES || layout.has(Option.QUORUM_OF_TWO));
      require(
          machine,
          used == (answers && server.admin() == null && server.weight() > 0) || spare,
          "a wrong state of a server");
    }
    boolean here = machine.holds(address) || machine.announced().containsKey(address);
    // A probe would count as a client of a drained site.
    if (here
        && view.healthHold(service.key()) == null
        && !world.clients().haveLeft()
        && story.lastChange(world.now(), _ -> true) < world.now() - windows.fall) {
      require(
          machine,
          world.clients().areServed(address, machine),
          "that it is healthy, and serves nobody");
    }
  }

  private static void require(Machine machine, boolean holds, String report) {
    if (!holds) {
      throw new Violation(Invariant.TRUTH, machine + " reports " + report);
    }
  }
}
