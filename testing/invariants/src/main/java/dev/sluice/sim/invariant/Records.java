package dev.sluice.sim.invariant;

import dev.sluice.director.port.Input;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Watcher;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Follows the records of new connections from their arrival at a director into its plane. */
final class Records implements Watcher {
  /** By the client's port, the oldest first. */
  private final Map<Integer, List<Arrival>> arrivals = new HashMap<>();

  /** What has become of a connection's last record for a director. */
  enum Fate {
    /** It was not sent, did not arrive, was discarded, or has gone with the plane. */
    MISSING,
    /** Its daemon has yet to enter it. */
    QUEUED,
    ENTERED
  }

  private static final class Arrival {
    final Machine at;
    final SharedConnection record;
    Fate fate = Fate.QUEUED;
    @Nullable MemoryPlane plane;

    Arrival(Machine at, SharedConnection record) {
      this.at = at;
      this.record = record;
    }
  }

  @Override
  public void recordArrived(Machine at, SharedConnection record) {
    arrivals
        .computeIfAbsent(record.clientPort(), _ -> new ArrayList<>())
        .add(new Arrival(at, record));
  }

  @Override
  public void recordRead(Machine at, SharedConnection record, boolean entered) {
    for (Arrival arrival : arrivals.getOrDefault(record.clientPort(), List.of())) {
      if (arrival.at == at && arrival.fate == Fate.QUEUED && arrival.record.equals(record)) {
        arrival.fate = entered ? Fate.ENTERED : Fate.MISSING;
        arrival.plane = at.plane();
        return;
      }
    }
  }

  /** A new daemon does not have the queue of the last one. */
  @Override
  public void input(Machine machine, Input input) {
    if (input instanceof Input.Restored) {
      arrivals.values().stream()
          .flatMap(List::stream)
          .filter(arrival -> arrival.at == machine && arrival.fate == Fate.QUEUED)
          .forEach(arrival -> arrival.fate = Fate.MISSING);
    }
  }

  /** A record counts only if it names the server that has accepted the connection. */
  Fate of(Connection connection, Machine at) {
    for (Arrival last : arrivals.getOrDefault(connection.clientPort(), List.of()).reversed()) {
      if (last.at == at && connection.is(last.record)) {
        boolean kept = last.fate == Fate.QUEUED ? at.runs() : last.plane == at.plane();
        return kept && last.record.server().real().equals(connection.server())
            ? last.fate
            : Fate.MISSING;
      }
    }
    return Fate.MISSING;
  }

  boolean isMissing(Connection connection, Machine at) {
    return of(connection, at) == Fate.MISSING;
  }
}
