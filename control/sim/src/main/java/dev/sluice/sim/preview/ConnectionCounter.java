package dev.sluice.sim.preview;

import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.preview.ConnectionCount.Fate;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Loss;
import dev.sluice.sim.world.SteadyClients;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Counts what becomes of established connections, and says why they break. */
final class ConnectionCounter implements Watcher {
  private final World world;
  private final Map<InetAddress, ConnectionCount> counts = new LinkedHashMap<>();
  private final Map<Connection, Course> open = new LinkedHashMap<>();

  /**
   * A connection so far.
   *
   * @param director the last one that forwarded it
   * @param silence why its last segment got no answer; null: it got one
   */
  private record Course(Machine director, boolean moved, @Nullable String silence) {}

  ConnectionCounter(World world) {
    this.world = world;
    world
        .layout()
        .virtualAddresses()
        .forEach(address -> counts.put(address, new ConnectionCount(address)));
  }

  @Override
  public void forwarded(Connection connection, Machine by) {
    Course before = open.get(connection);
    boolean moved = before != null && (before.moved || before.director != by);
    if (connection.isClosing()) {
      open.remove(connection);
      count(connection).kept(moved);
    } else {
      open.put(connection, new Course(by, moved, null));
    }
  }

  @Override
  public void lost(Loss loss) {
    Connection connection = loss.connection();
    Course course = open.get(connection);
    if (course == null) {
      return;
    }
    String why = why(loss, course.director);
    if (!loss.fatal()) {
      open.put(connection, new Course(course.director, course.moved, why));
      return;
    }
    open.remove(connection);
    ConnectionCount count = count(connection);
    switch (loss.cause()) {
      case NOT_FORWARDED, NO_SERVER, RESET, OTHER_SERVER ->
          count.broke(world.now(), Fate.RESET, why);
      case SERVER_STOPPED -> count.broke(world.now(), Fate.LOST, why);
      case NO_DIRECTOR,
          DIRECTOR_UNREACHABLE,
          DROPPED,
          NOT_ROUTED,
          SERVER_UNREACHABLE,
          SERVER_REFUSES,
          REPLY_LOST ->
          count.broke(
              world.now(),
              Fate.LOST,
              "no answer for " + SteadyClients.PATIENCE / Time.SECOND + " s: " + why);
    }
  }

  private static String why(Loss loss, Machine before) {
    Machine to = loss.at();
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

  private static String withoutServer(Machine to, Machine before, @Nullable RealKey known) {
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

  private ConnectionCount count(Connection connection) {
    return Objects.requireNonNull(counts.get(connection.address()));
  }

  /** Ends the run: a connection that waits for an answer counts as lost. */
  List<ConnectionCount> finish() {
    open.forEach((connection, course) -> {
      if (course.silence == null) {
        count(connection).kept(course.moved);
      } else {
        count(connection).broke(world.now(), Fate.LOST, "no answer at the end: " + course.silence);
      }
    });
    open.clear();
    return List.copyOf(counts.values());
  }
}
