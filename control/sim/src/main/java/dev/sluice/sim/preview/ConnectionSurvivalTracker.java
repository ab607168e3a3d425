package dev.sluice.sim.preview;

import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.preview.VipConnectionTally.EndState;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.ClientPacketLoss;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.sim.world.SteadyClients;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Follows every established connection in a run of {@code sluice simulate}, and counts it as kept,
 * reset or lost in the {@link VipConnectionTally} of its VIP. For a broken connection, it turns the
 * cause of the packet loss into an explanation for the user. The simulated world calls it for each
 * forwarded or lost packet.
 */
final class ConnectionSurvivalTracker implements SimulationWatcher {
  private final SimulatedWorld world;
  private final Map<InetAddress, VipConnectionTally> counts = new LinkedHashMap<>();
  private final Map<SimulatedClientConnection, OpenConnection> open = new LinkedHashMap<>();

  /**
   * The state of a connection that is still open.
   *
   * @param director the last director that forwarded it
   * @param silence why its last segment got no reply, or null if it got one
   */
  private record OpenConnection(SimulatedHost director, boolean moved, @Nullable String silence) {}

  ConnectionSurvivalTracker(SimulatedWorld world) {
    this.world = world;
    world
        .layout()
        .virtualAddresses()
        .forEach(address -> counts.put(address, new VipConnectionTally(address)));
  }

  @Override
  public void forwarded(SimulatedClientConnection connection, SimulatedHost by) {
    OpenConnection before = open.get(connection);
    boolean moved = before != null && (before.moved || before.director != by);
    if (connection.isClosing()) {
      open.remove(connection);
      count(connection).kept(moved);
    } else {
      open.put(connection, new OpenConnection(by, moved, null));
    }
  }

  @Override
  public void lost(ClientPacketLoss loss) {
    SimulatedClientConnection connection = loss.connection();
    OpenConnection course = open.get(connection);
    if (course == null) {
      return;
    }
    String why = why(loss, course.director);
    if (!loss.fatal()) {
      open.put(connection, new OpenConnection(course.director, course.moved, why));
      return;
    }
    open.remove(connection);
    VipConnectionTally count = count(connection);
    switch (loss.cause()) {
      case NOT_FORWARDED, NO_SERVER, RESET, OTHER_SERVER ->
          count.broke(world.now(), EndState.RESET, why);
      case SERVER_STOPPED -> count.broke(world.now(), EndState.LOST, why);
      case NO_DIRECTOR,
          DIRECTOR_UNREACHABLE,
          DROPPED,
          NOT_ROUTED,
          SERVER_UNREACHABLE,
          SERVER_REFUSES,
          REPLY_LOST ->
          count.broke(
              world.now(),
              EndState.LOST,
              "no answer for "
                  + SteadyClients.GIVE_UP_TIMEOUT_NANOS / SimulationTime.SECOND
                  + " s: "
                  + why);
    }
  }

  private static String why(ClientPacketLoss loss, SimulatedHost before) {
    SimulatedHost to = loss.at();
    String server = Addresses.text(Objects.requireNonNull(loss.server()).address());
    return switch (loss.cause()) {
      case NO_DIRECTOR ->
          to == null
              ? "no director has the address"
              : "their packets go to " + to + ", which no longer has the address";
      case DIRECTOR_UNREACHABLE -> "their packets go to " + to + ", which is down or cut off";
      case NOT_FORWARDED ->
          to + " has the address, but does not forward " + loss.connection().service();
      case NO_SERVER, RESET, DROPPED ->
          withoutServer(Objects.requireNonNull(to), before, loss.connection().entry());
      case OTHER_SERVER -> to + " sends them to another server";
      case SERVER_UNREACHABLE, SERVER_REFUSES -> to + " does not reach " + server;
      case SERVER_STOPPED -> "their server " + server + " lost power";
      case NOT_ROUTED, REPLY_LOST -> loss.cause().text();
    };
  }

  private static String withoutServer(
      SimulatedHost to, SimulatedHost before, @Nullable RealKey known) {
    if (known != null) {
      return "their server " + known + " is down or missing on " + to;
    }
    if (to == before) {
      return to + " lost them when it restarted";
    }
    return to.setup().configuration().connectionSync() == null
        ? to + " does not have them: it has no connection_sync"
        : to + " has not received them from " + before;
  }

  private VipConnectionTally count(SimulatedClientConnection connection) {
    return Objects.requireNonNull(counts.get(connection.address()));
  }

  /**
   * Ends the run and returns the counts. A connection that is still waiting for a reply counts as
   * lost.
   */
  List<VipConnectionTally> finish() {
    open.forEach((connection, course) -> {
      if (course.silence == null) {
        count(connection).kept(course.moved);
      } else {
        count(connection)
            .broke(world.now(), EndState.LOST, "no answer at the end: " + course.silence);
      }
    });
    open.clear();
    return List.copyOf(counts.values());
  }
}
