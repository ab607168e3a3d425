package dev.sluice.director.peer;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
import java.util.List;

/**
 * An empty {@link ConnectionStore} for a director that has no services, and therefore no data
 * plane. It reports no connections, and counts all received ones as belonging to unknown services.
 * With this store such a director still gets in sync with its peers, so that all directors know
 * each other. The daemon and the simulator give it to the sync driver, whose threads call it.
 */
public final class EmptyConnectionStore implements ConnectionStore {
  private long scanCount;

  public EmptyConnectionStore() {}

  @Override
  public long table() {
    return 1;
  }

  @Override
  public long scan() {
    return ++scanCount;
  }

  @Override
  public boolean isQuiet() {
    return true;
  }

  @Override
  public Page readChanges(long after, long from) {
    // The cursor -1 marks the last page.
    return new Page(List.of(), -1);
  }

  @Override
  public InsertResult insert(List<SyncedConnection> connections) {
    return new InsertResult(0, connections.size(), 0);
  }
}
