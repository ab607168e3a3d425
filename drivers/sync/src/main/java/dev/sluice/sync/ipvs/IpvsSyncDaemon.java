package dev.sluice.sync.ipvs;

import dev.sluice.sync.ConnectionTableAccess;
import java.net.InetAddress;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * A user-space implementation of the IPVS sync daemon, so that sluice can sync connections with a
 * director that runs the kernel's IPVS.
 *
 * <p>As a master, it multicasts the local connections. As a backup, it receives those of another
 * director. Both roles can run at once, each on its own thread, in the network namespace of the
 * thread that starts it. The daemon's {@code SyncDaemonManager} starts and stops the roles,
 * following {@code lvs_sync_daemon} or ipvsadm. This class is thread-safe.
 */
public final class IpvsSyncDaemon implements AutoCloseable {
  private final ConnectionTableAccess connections;
  private final ConnectionChangeSource changes;
  private final LocalServiceSupplier services;
  private final BiPredicate<SyncSettings, InetAddress> trusted;
  private final Consumer<String> onFault;
  private final Map<Kind, SyncDaemonRole> roles = new EnumMap<>(Kind.class);

  /** The two roles: the master sends connections, and the backup receives them. */
  public enum Kind {
    MASTER,
    BACKUP;

    /** Returns the role's name as ipvsadm spells it. */
    public String wireName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * The status of a running role.
   *
   * @param fault why the role does not work at the moment, and how to fix that; empty if it works
   */
  public record Running(
      Kind kind, SyncSettings settings, String fault, SyncCountersSnapshot counts) {}

  /**
   * Creates a sync daemon, which is inactive until {@link #start} is called.
   *
   * @param trusted decides whether a backup with the given settings accepts messages from an
   *     address. It is called for each message, on the backup's thread.
   * @param onFault receives each new reason why a role does not work, as a sentence that includes
   *     the fix
   */
  public IpvsSyncDaemon(
      ConnectionTableAccess connections,
      ConnectionChangeSource changes,
      LocalServiceSupplier services,
      BiPredicate<SyncSettings, InetAddress> trusted,
      Consumer<String> onFault) {
    this.connections = connections;
    this.changes = changes;
    this.services = services;
    this.trusted = trusted;
    this.onFault = onFault;
  }

  /**
   * Starts a role. If its interface does not exist yet, the role waits for it.
   *
   * @return false if the role is already running, in which case it continues unchanged
   */
  public synchronized boolean start(Kind kind, SyncSettings settings) {
    if (roles.containsKey(kind)) {
      return false;
    }
    roles.put(
        kind,
        switch (kind) {
          case MASTER ->
              new IpvsSyncMaster(
                  settings,
                  changes,
                  services,
                  IpvsSyncMaster.FULL_SYNC_INTERVAL,
                  reason -> reportFault(kind, reason));
          case BACKUP ->
              new IpvsSyncBackup(
                  settings, connections, services, trusted, reason -> reportFault(kind, reason));
        });
    return true;
  }

  private void reportFault(Kind kind, String reason) {
    onFault.accept("the " + kind.wireName() + " sync daemon waits: " + reason);
  }

  /**
   * Stops a role.
   *
   * @return false if the role was not running
   */
  public synchronized boolean stop(Kind kind) {
    SyncDaemonRole role = roles.remove(kind);
    if (role != null) {
      role.close();
    }
    return role != null;
  }

  /** Returns the status of the running roles, the master first. */
  public synchronized List<Running> running() {
    return roles.entrySet().stream()
        .map(e -> {
          SyncDaemonRole role = e.getValue();
          return new Running(e.getKey(), role.settings(), role.fault(), role.counters().snapshot());
        })
        .toList();
  }

  /** Stops both roles. */
  @Override
  public void close() {
    for (Kind kind : Kind.values()) {
      boolean _ = stop(kind);
    }
  }
}
