package dev.sluice.director.handover;

import org.jspecify.annotations.Nullable;

/**
 * Builds the warning that tells an operator what a handover, a planned move of VIPs to another
 * director, does to established connections which that director may not know.
 *
 * @param openConnections the number of affected connections through this director
 * @param protection the best configured mechanism that lets a connection survive on another
 *     director
 */
record HandoverConnectionWarning(long openConnections, Protection protection) {

  /** The mechanisms that let a connection survive a change of directors, best first. */
  enum Protection {
    /** {@code connection_sync} sends the connections to the peers. */
    CONNECTION_SYNC,
    /** {@code lvs_sync_daemon} sends them in the protocol of IPVS. */
    IPVS_SYNC_DAEMON,
    /**
     * With {@code sloppy_tcp}, any packet creates an entry. The connection survives if the
     * successor picks the same server.
     */
    SLOPPY_TCP,
    /** Every connection breaks. */
    NONE
  }

  /** Returns {@link #warning}, or null if the successors are known to have all connections. */
  @Nullable String warningUnless(boolean successorsInSync) {
    return successorsInSync && protection != Protection.IPVS_SYNC_DAEMON ? null : warning();
  }

  /** Returns a sentence about which connections break, or null if none is open. */
  @Nullable String warning() {
    if (openConnections == 0) {
      return null;
    }
    String count =
        openConnections == 1 ? "1 connection" : "%,d connections".formatted(openConnections);
    return switch (protection) {
      case CONNECTION_SYNC ->
          "of "
              + count
              + " those that the other directors have not received will break: see 'sluice get peers'";
      case IPVS_SYNC_DAEMON ->
          "of " + count + " those that lvs_sync_daemon has synchronized will survive";
      case SLOPPY_TCP ->
          "of "
              + count
              + " those for which the other directors choose the same server will survive (sloppy_tcp)";
      case NONE ->
          count
              + (openConnections == 1 ? " breaks" : " break")
              + ": the other directors do not know them; connection_sync would share them";
    };
  }
}
