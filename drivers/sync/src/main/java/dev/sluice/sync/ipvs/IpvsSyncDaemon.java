package dev.sluice.sync.ipvs;

import dev.sluice.sync.ConnectionAccess;
import java.net.InetAddress;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * The sync daemon of IPVS: as a master it sends this director's connections, as a backup it
 * receives those of another, and it can be both at once. A role lives in the network namespace of
 * the thread that starts it. Safe to call from any thread.
 */
public final class IpvsSyncDaemon implements AutoCloseable {
  private final ConnectionAccess connections;
  private final ChangeSource changes;
  private final ServiceSource services;
  private final BiPredicate<SyncSettings, InetAddress> trusted;
  private final Consumer<String> troubles;
  private final Map<Kind, Role> roles = new EnumMap<>(Kind.class);

  /** The roles. */
  public enum Kind {
    MASTER,
    BACKUP;

    /** The name that ipvsadm uses. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * A role that runs.
   *
   * @param fault why it does not work at the moment, with the remedy; empty: it does
   */
  public record Running(Kind kind, SyncSettings settings, String fault, SyncCounts counts) {}

  /**
   * Nothing runs until {@link #start}.
   *
   * @param trusted whether a backup with these settings takes the messages of a machine; asked for
   *     each, on the backup's thread
   * @param troubles gets the reason why a role does not work, each reason once, in a sentence with
   *     the remedy
   */
  public IpvsSyncDaemon(
      ConnectionAccess connections,
      ChangeSource changes,
      ServiceSource services,
      BiPredicate<SyncSettings, InetAddress> trusted,
      Consumer<String> troubles) {
    this.connections = connections;
    this.changes = changes;
    this.services = services;
    this.trusted = trusted;
    this.troubles = troubles;
  }

  /**
   * Starts a role. An interface that is not there is waited for.
   *
   * @return false: it runs already, and goes on as it is
   */
  public synchronized boolean start(Kind kind, SyncSettings settings) {
    if (roles.containsKey(kind)) {
      return false;
    }
    roles.put(
        kind,
        switch (kind) {
          case MASTER ->
              new MasterRole(
                  settings, changes, services, MasterRole.REPEAT, why -> troubled(kind, why));
          case BACKUP ->
              new BackupRole(settings, connections, services, trusted, why -> troubled(kind, why));
        });
    return true;
  }

  private void troubled(Kind kind, String why) {
    troubles.accept("the " + kind.word() + " sync daemon waits: " + why);
  }

  /**
   * Ends a role.
   *
   * @return false: it did not run
   */
  public synchronized boolean stop(Kind kind) {
    Role role = roles.remove(kind);
    if (role != null) {
      role.close();
    }
    return role != null;
  }

  /** The running roles, the master first. */
  public synchronized List<Running> running() {
    return roles.entrySet().stream()
        .map(e -> {
          Role role = e.getValue();
          return new Running(e.getKey(), role.settings(), role.fault(), role.tally().counts());
        })
        .toList();
  }

  /** Ends both. */
  @Override
  public void close() {
    for (Kind kind : Kind.values()) {
      boolean _ = stop(kind);
    }
  }
}
