package dev.sluice.sync;

import dev.sluice.lvs.symptom.ServerWithoutVip;
import java.net.InetAddress;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state that a director publishes to its peers over the sync link. VRRP alone cannot provide
 * this state, because backups send no adverts.
 *
 * <p>The director builds its summary in {@code DirectorSummaryBuilder}, and the sync driver sends
 * it whenever it has changed. The peers use it to plan handovers (planned moves of VIPs), to detect
 * drift (unintended differences between directors) and to show the cluster's status.
 *
 * @param name the director's host name
 * @param handingOver whether the director is about to hand VIPs to another director, or to take
 *     some over. While this flag is set, both directors also sync connections that are still
 *     opening.
 * @param assistingHandover whether the director has seen a peer's {@code handingOver} flag, and is
 *     doing its part of that handover
 * @param routers the director's VRRP instances
 * @param announced the addresses that the director announces to routers, except those that it
 *     announces as a last resort
 * @param tables the digests of its services that use {@code maglev}; null if it does not report
 *     them, or has no service table yet
 * @param site the director's site (data center), or null if it has none
 * @param siteCommands the last drain or undrain command that the director knows for each site
 * @param health what the director can serve; null if its release does not report that
 * @param handover why the director is moving VRRP instances; null if it is moving none, or does not
 *     report the reason
 * @param serverUsage how the director uses drained servers; null if its release does not report
 *     that
 * @param drainStatus the drain status of the director and its site; null if its release does not
 *     report that
 * @param report the director's version, problems and service digests; null if its release does not
 *     report them
 * @param changes the runtime overrides that {@code share_changes} replicates; null if its release
 *     lacks that feature
 * @param arrivals what the director has seen of the clients of its VRRP addresses
 * @param primaries the servers that have the clients of its services with a primary
 * @param serversWithoutVip the servers that it has paused because they do not accept the VIP
 * @param paths its part in comparisons of probes; null if it takes none
 */
public record DirectorSummary(
    String name,
    boolean handingOver,
    boolean assistingHandover,
    SyncDaemon syncDaemon,
    List<Router> routers,
    Set<InetAddress> announced,
    @Nullable List<MaglevSummary> tables,
    @Nullable String site,
    SiteDrainCommands siteCommands,
    @Nullable DirectorHealthReport health,
    @Nullable HandoverNotice handover,
    @Nullable DrainedServerUsage serverUsage,
    @Nullable DrainStatus drainStatus,
    @Nullable PeerReport report,
    @Nullable SharedChangesReport changes,
    ClientArrivalReport arrivals,
    List<PrimaryChoice> primaries,
    List<ServerWithoutVip> serversWithoutVip,
    @Nullable PathReport paths) {
  /** The maximum number of {@code maglev} digests in a summary. */
  public static final int MAX_TABLES = 1 << 14;

  /** The maximum number of VIPs that are listed for one VRRP instance. */
  public static final int MAX_ADDRESSES = 255;

  /** The number of VIPs from which 0.4.0 needs a marker to believe that the list is complete. */
  public static final int OLD_MAX_ADDRESSES = 8;

  public DirectorSummary {
    routers = List.copyOf(routers);
    primaries = List.copyOf(primaries);
    serversWithoutVip = List.copyOf(serversWithoutVip);
    announced =
        announced.size() <= 1
            ? Set.copyOf(announced)
            : Collections.unmodifiableSet(new LinkedHashSet<>(announced));
    tables = tables == null ? null : List.copyOf(tables);
  }

  /**
   * Returns why an {@link #announced} address has the class backup, or null if it has the class up.
   * 0.4.0 reports only whether its whole site is a standby.
   */
  public DrainStatus.@Nullable BackupCause backupCause(InetAddress address) {
    if (drainStatus != null && drainStatus.routes() != null) {
      return drainStatus.routes().backups().get(address);
    }
    return drainStatus != null && drainStatus.site() != null && drainStatus.site().standby()
        ? DrainStatus.BackupCause.CONFIGURED
        : null;
  }

  /**
   * Digests of the inputs from which {@code maglev} chooses the servers of one service. Directors
   * compare the digests to find out whether they would send each client to the same server.
   *
   * @param service the service, for example {@code 192.0.2.10:80/tcp}
   * @param tableDigest the digest of the servers that take clients, their weights and the flags.
   *     Directors with the same value choose the same server for every client.
   * @param configuredDigest the same kind of digest over all servers, as they are configured
   * @param liveDigest the digest of the servers that take clients, without their weights
   * @param liveCount the number of servers that take clients
   * @param checked whether the service's health checks run. If not, the director does not know
   *     which servers are alive.
   * @param sufficient whether the director can serve a connection from the {@code maglev} table
   *     alone, without having received it through connection sync
   */
  public record MaglevSummary(
      String service,
      long tableDigest,
      long configuredDigest,
      long liveDigest,
      int liveCount,
      boolean checked,
      boolean sufficient) {}

  /** Whether a director has {@code lvs_sync_daemon}. */
  public enum SyncDaemon {
    /** The director's release does not report it. */
    UNKNOWN,
    NONE,
    BESIDE_LINK,
    /** With IPVS, the daemon needs the kernel's threads, so the link carries no connections. */
    INSTEAD_OF_LINK;

    /** Returns whether two directors have no common way to share connections. */
    public boolean excludes(SyncDaemon other) {
      return (this == NONE && other == INSTEAD_OF_LINK)
          || (this == INSTEAD_OF_LINK && other == NONE);
    }
  }

  /** The state of a VRRP instance. */
  public enum State {
    INIT,
    BACKUP,
    MASTER,
    FAULT
  }

  /** A fault that a daemon has been unable to repair, from the least to the most harmful. */
  public enum Impairment {
    NONE,
    /** Checks of the instance's servers or tracked programs do not run. */
    STALE_CHECKS,
    /**
     * As master, the director could not put an address, route or rule of the instance into the
     * kernel.
     */
    MISSING_OBJECT
  }

  /**
   * A VRRP instance. It is not identified by its name, which may differ between directors.
   *
   * @param id the virtual_router_id
   * @param priority the effective priority
   * @param addresses the advertised VIPs of the instance, sorted by their bytes
   * @param fullPriority the priority while no tracker reduces it; 0 if the director does not report
   *     it
   * @param impairment the worst fault that affects the instance; none if the director does not
   *     report it
   * @param listsAllAddresses whether {@code addresses} is known not to be cut off
   * @param onlyCopies whether the instance receives adverts only as their copies over UDP; null if
   *     the director's release does not report that
   */
  public record Router(
      int id,
      State state,
      int priority,
      List<InetAddress> addresses,
      int fullPriority,
      Impairment impairment,
      boolean listsAllAddresses,
      @Nullable Boolean onlyCopies) {
    public Router {
      addresses = List.copyOf(addresses);
      listsAllAddresses |= addresses.size() < OLD_MAX_ADDRESSES;
    }

    /** Creates an instance whose list of addresses may be cut off, if it is long. */
    public Router(
        int id,
        State state,
        int priority,
        List<InetAddress> addresses,
        int fullPriority,
        Impairment impairment) {
      this(id, state, priority, addresses, fullPriority, impairment, false, null);
    }

    /** Returns a copy with another impairment. */
    public Router with(Impairment other) {
      return new Router(
          id, state, priority, addresses, fullPriority, other, listsAllAddresses, onlyCopies);
    }

    /** Creates an instance without the full priority. */
    public Router(int id, State state, int priority, List<InetAddress> addresses) {
      this(id, state, priority, addresses, 0, Impairment.NONE);
    }

    /**
     * Returns whether another director's instance is the same virtual router: it has the same ID,
     * and either shares a VIP with this instance, or both have none.
     */
    public boolean isSameVirtualRouter(Router other) {
      return id == other.id
          && (addresses.isEmpty()
              ? other.addresses.isEmpty()
              : addresses.stream().anyMatch(other.addresses::contains));
    }
  }
}
