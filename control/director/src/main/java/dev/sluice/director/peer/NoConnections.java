package dev.sluice.director.peer;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import java.util.List;

/**
 * The connections of a director without services: there are none. With it such a director is in
 * step with the others, so that all know each other.
 */
public final class NoConnections implements ConnectionStore {
  private long looks;

  /** Creates one in its initial state. */
  public NoConnections() {}

  @Override
  public long table() {
    return 1;
  }

  @Override
  public long look() {
    return ++looks;
  }

  @Override
  public boolean isQuiet() {
    return true;
  }

  @Override
  public Page changed(long after, long from) {
    return new Page(List.of(), -1);
  }

  @Override
  public Entered enter(List<SharedConnection> connections) {
    return new Entered(0, connections.size(), 0);
  }
}
