package dev.sluice.sync.ipvs;

/**
 * A running role of the {@link IpvsSyncDaemon}: either an {@link IpvsSyncMaster}, which sends
 * connections, or an {@link IpvsSyncBackup}, which receives them. Each role has its own thread;
 * these methods may be called from any thread.
 */
interface SyncDaemonRole extends AutoCloseable {
  SyncSettings settings();

  SyncCounters counters();

  /** Returns why the role does not work and how to fix that, or an empty string if it works. */
  String fault();

  /** Stops the role, so that it no longer sends or receives connections. */
  @Override
  void close();
}
