package dev.sluice.sim.invariant;

import dev.sluice.api.ServerDrain;
import dev.sluice.config.model.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;

/**
 * Compares what directors say of a drained server with its clients. That a failing check breaks
 * none of its connections is a part of {@link Invariant#CONNECTIONS}.
 */
final class DrainInvariant implements Watcher {
  /** The longest connection, {@code drain_idle}, and the time for a failover between the two. */
  private static final long EMPTY_AFTER = 110 * Time.SECOND;

  private final World world;
  private final Story story;
  private final Contact contact;
  private final boolean drains;

  DrainInvariant(World world) {
    this.world = world;
    this.story = world.story();
    this.contact = new Contact(story);
    this.drains =
        story.faults().stream().anyMatch(fault -> fault.kind() == Fault.Kind.DRAIN_SERVER);
  }

  @Override
  public void settled(Machine machine) {
    if (!drains) {
      return;
    }
    for (Connection connection : world.clients().open()) {
      Machine via = connection.via();
      RealKey server = connection.server();
      if (via != null
          && server != null
          && connection.establishedAt() != Time.NEVER
          && connection.isKnownAt(via)
          && isDrained(machine, connection.service(), server)
          && mustKnow(machine, via, connection)) {
        throw new Violation(
            Invariant.DRAINS,
            machine
                + " says that "
                + server
                + " is drained, which has "
                + connection
                + " by "
                + via);
      }
    }
  }

  /** A master that is cut off cannot tell its peer from a dead one; a backup has to wait. */
  private boolean mustKnow(Machine machine, Machine via, Connection connection) {
    long now = world.now();
    return via == machine
        || (story.layout().usesVrrp() && !world.isMaster(machine, connection.service().address()))
        || contact.unbroken(via.index(), machine.index(), now - Contact.RECONNECT, now);
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    if (begins
        || fault.kind() != Fault.Kind.DRAIN_SERVER
        || fault.until() - fault.from() < EMPTY_AFTER) {
      return;
    }
    var server = new RealKey(story.layout().servers().get(fault.detail()), 80);
    for (Machine machine : world.machines()) {
      if (machine.runs()
          && !isDrained(
              machine, Layout.service(story.layout().virtualAddresses().getFirst()), server)) {
        throw new Violation(Invariant.DRAINS, machine + " still waits for " + server);
      }
    }
  }

  private static boolean isDrained(Machine machine, VirtualServer.Key service, RealKey server) {
    DirectorView view = machine.view();
    ServerDrain drain = view == null ? null : view.drain(service, server);
    return drain != null && drain.state().equals("drained");
  }
}
