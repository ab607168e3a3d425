package dev.sluice.snmp;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.snmp.agentx.AgentAddress;
import dev.sluice.snmp.agentx.AgentConnection;
import dev.sluice.snmp.agentx.AgentxSession;
import dev.sluice.snmp.mib.EnabledMibs;
import dev.sluice.snmp.mib.MibRoots;
import dev.sluice.snmp.mib.MibSnapshot;
import dev.sluice.snmp.mib.ServicePageCache;
import dev.sluice.snmp.mib.SnmpRequestHandler;
import dev.sluice.snmp.mib.TrapBuilder;
import dev.sluice.snmp.subject.SnmpDataSource;
import dev.sluice.snmp.subject.TrapEvent;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The entry point of the SNMP module: an AgentX subagent that serves the daemon's state through the
 * host's SNMP agent, such as snmpd, and sends traps. It does nothing unless an {@code
 * enable_snmp_*} keyword is set.
 *
 * <p>{@code SnmpService} creates it, and any thread may call it. Requests are served and traps are
 * built on the thread of {@link AgentConnection}, from a cached snapshot of the {@link
 * SnmpDataSource}.
 */
public final class SnmpSubagent implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(SnmpSubagent.class.getName());

  private final SnmpDataSource dataSource;
  private GlobalDefs.@Nullable Snmp settings;
  private @Nullable AgentConnection connection;
  private @Nullable SnapshotCache snapshots;

  /** Creates a subagent that is inactive until {@link #apply} is called. */
  public SnmpSubagent(SnmpDataSource dataSource) {
    this.dataSource = dataSource;
  }

  /**
   * Applies the SNMP settings, and reconnects if they have changed. It does not wait for the agent.
   */
  public synchronized void apply(GlobalDefs.Snmp wanted) {
    if (wanted.equals(settings)) {
      return;
    }
    settings = wanted;
    AgentConnection before = connection;
    connection = null;
    if (before != null) {
      before.end();
    }
    if (wanted.any()) {
      startConnection(wanted, before);
    }
  }

  private void startConnection(GlobalDefs.Snmp wanted, @Nullable AgentConnection before) {
    EnabledMibs mibs = EnabledMibs.of(wanted);
    var cache = new SnapshotCache(dataSource);
    snapshots = cache;
    var handler = new SnmpRequestHandler(mibs.objects(), cache::current);
    try {
      connection =
          new AgentConnection(
              AgentAddress.of(wanted.socket()),
              before,
              () -> new AgentxSession(MibRoots.KEEPALIVED, mibs.subtrees(), handler::handle));
    } catch (IOException e) {
      settings = null; // Otherwise a reload with the same settings would not try again.
      LOG.log(System.Logger.Level.ERROR, "no SNMP: " + e.getMessage() + "; a reload tries again");
    }
  }

  /** Returns whether the subagent is active and configured to send traps. */
  public synchronized boolean areTrapsEnabled() {
    return connection != null && settings != null && settings.traps();
  }

  /** Queues the traps for an event if traps are enabled, and returns immediately. */
  public synchronized void sendTraps(TrapEvent event) {
    AgentConnection to = connection;
    SnapshotCache cache = snapshots;
    GlobalDefs.Snmp wanted = settings;
    if (to != null && cache != null && wanted != null && wanted.traps()) {
      long eventNanos = System.nanoTime();
      // VRRP traps go first, because thousands of servers may fail together with an instance.
      boolean isServerEvent = event instanceof TrapEvent.Real || event instanceof TrapEvent.Quorum;
      to.notify(() -> TrapBuilder.of(event, cache.after(eventNanos)), !isServerEvent);
    }
  }

  /**
   * Caches a snapshot of the daemon for up to a second, so that the many requests of a walk share
   * it. Only the connection's thread uses it.
   */
  private static final class SnapshotCache {
    private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final SnmpDataSource dataSource;
    private final ServicePageCache services;
    private @Nullable MibSnapshot last;
    private long sinceNanos;

    SnapshotCache(SnmpDataSource dataSource) {
      this.dataSource = dataSource;
      this.services = new ServicePageCache(dataSource, System::nanoTime);
    }

    /**
     * Returns a snapshot that was taken after the given time. One snapshot thus serves all
     * notifications that were already queued.
     */
    MibSnapshot after(long nanos) {
      if (sinceNanos - nanos <= 0) {
        last = null;
      }
      services.invalidateIfReadBefore(nanos);
      return current();
    }

    MibSnapshot current() {
      MibSnapshot known = last;
      long now = System.nanoTime();
      if (known == null || known.outdated() || now - sinceNanos > MAX_AGE_NANOS) {
        known = new MibSnapshot(dataSource.snapshot(), services);
        last = known;
        sinceNanos = now;
      }
      return known;
    }
  }

  /** Closes the session with the agent, and waits briefly for that. */
  @Override
  public synchronized void close() {
    AgentConnection open = connection;
    if (open != null) {
      open.close();
    }
  }
}
