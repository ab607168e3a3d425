package dev.sluice.sync.ipvs;

/** The master or the backup of {@link IpvsSyncDaemon}, while it runs. */
interface Role extends AutoCloseable {
  SyncSettings settings();

  SyncCounters tally();

  /** Why it does not work, with the remedy; empty: it does. */
  String fault();

  /** Ends it: connections are neither sent nor received any more. */
  @Override
  void close();
}
