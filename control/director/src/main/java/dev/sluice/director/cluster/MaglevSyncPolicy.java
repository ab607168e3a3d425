package dev.sluice.director.cluster;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceReconciler;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.peer.MaglevDigest;
import dev.sluice.director.peer.MaglevMismatchDetector;
import dev.sluice.director.peer.MaglevSyncExemption;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides which services are exempt from connection sync because all directors have the same {@code
 * maglev} hash table. With equal tables, any director sends a client to the same server, so a
 * connection that goes to the table's server survives a move without being synchronized.
 *
 * <p>Once a second, this class computes a {@link MaglevDigest} for each {@code maglev} service if
 * the services have changed, and compares the digests with those that the peers publish in their
 * summaries. {@link ConnectionSyncPolicy} passes the resulting {@link #exemptServices exempt
 * services} on to connection sync, which then <em>withholds</em> their connections. Lasting
 * differences are reported as problems. The director calls this class on the core thread.
 */
public final class MaglevSyncPolicy {
  private final ServiceCatalog catalog;
  private final ServiceReconciler services;
  private final VipOwnershipTable addresses;
  private final PlaneState plane;
  private final PeerTracker peers;
  private final EffectOutbox out;
  private final MaglevMismatchDetector mismatchDetector;
  private MaglevSyncExemption exemption = MaglevSyncExemption.NONE;
  private @Nullable String site;

  /**
   * The version of the services from which the digests were computed, or -1 if they must be
   * computed again.
   */
  private long servicesVersion = -1;

  private @Nullable ServiceTable digestedTable;
  private List<MaglevDigest> digests = List.of();
  private @Nullable List<DirectorSummary.MaglevSummary> publishedTables;
  private Set<VirtualServer.Key> exemptServices = Set.of();
  private boolean comparisonNeeded;
  private boolean stopping;

  public MaglevSyncPolicy(
      ServiceCatalog catalog,
      ServiceReconciler services,
      VipOwnershipTable addresses,
      PlaneState plane,
      PeerTracker peers,
      EffectOutbox out) {
    this.catalog = catalog;
    this.services = services;
    this.addresses = addresses;
    this.plane = plane;
    this.peers = peers;
    this.out = out;
    this.mismatchDetector =
        new MaglevMismatchDetector(event -> out.addEvent(new JournalEvent.Sync(event)));
  }

  public void configure(Configuration configuration) {
    exemption =
        peers.isSyncRunning() ? MaglevSyncExemption.of(configuration) : MaglevSyncExemption.NONE;
    site = configuration.site() == null ? null : configuration.site().name();
    servicesVersion = -1;
  }

  /** Schedules a comparison. The director calls this once a second. */
  public void tick() {
    comparisonNeeded = true;
  }

  /**
   * Ends all exemptions because the daemon stops. Connections that only this director knows would
   * otherwise be lost.
   */
  public void stop() {
    stopping = true;
    comparisonNeeded = true;
  }

  /** Compares the tables and updates the exempt services, if a comparison is needed. */
  public void reconcile(ClockReading now) {
    // Compare at once when redispatch pauses a server whose handshakes fail. Only this director
    // knows of the pause, so its table differs from those of its peers.
    comparisonNeeded |=
        catalog.hasPausedServers()
            && !exemptServices.isEmpty()
            && !services.activeTable().equals(digestedTable);
    if (!comparisonNeeded) {
      return;
    }
    comparisonNeeded = false;
    if (!peers.isSyncRunning() || plane.placement() == null) {
      mismatchDetector.compare(List.of(), List.of(), catalog.names(), now.nanos());
      syncAll("there are no tables to compare");
      return;
    }
    if (servicesVersion != services.version()) {
      servicesVersion = services.version();
      digestedTable = services.activeTable();
      digests = digests();
      publishedTables = List.copyOf(digests.stream().map(MaglevDigest::summary).toList());
    }
    String blocker = exemptionBlocker();
    if (blocker == null) {
      exemptFromSync(MaglevSyncExemption.exemptServices(digests, peers.all()));
    } else {
      syncAll(blocker);
    }
    mismatchDetector.compare(
        digests,
        peers.all().stream().filter(peer -> !isOfOtherSite(peer)).toList(),
        catalog.names(),
        now.nanos());
  }

  private List<MaglevDigest> digests() {
    List<ServiceTable.Service> maglevServices =
        services.activeTable().services().stream()
            .filter(s -> s.scheduling().name().equals(SchedulerKind.MAGLEV.label()))
            .toList();
    Map<VirtualServer.Key, ServicePool> pools =
        maglevServices.isEmpty() ? Map.of() : catalog.poolsByService();
    return maglevServices.stream()
        .map(service -> digest(service, pools.get(service.key())))
        .sorted(Comparator.comparing(digest -> digest.summary().service()))
        .limit(DirectorSummary.MAX_TABLES)
        .toList();
  }

  private MaglevDigest digest(ServiceTable.Service service, @Nullable ServicePool pool) {
    // A data plane that has not applied the complete table chooses other servers than the digest
    // implies.
    boolean fullyApplied = plane.tableRejection().isEmpty() && plane.isLoaded(service.key());
    if (pool == null) {
      return MaglevDigest.of(
          service, service.reals(), true, fullyApplied ? exemption : MaglevSyncExemption.NONE);
    }
    return MaglevDigest.of(
        service,
        pool.configuredServers(),
        !pool.config().pool().haSuspend() || addresses.serving(pool.key()).isHere(),
        fullyApplied && !MaglevSyncExemption.keepsConnectionsAfterFailure(pool.config())
            ? exemption
            : MaglevSyncExemption.NONE);
  }

  /** Returns why no service may be exempt from sync, or null if some may be. */
  private @Nullable String exemptionBlocker() {
    if (stopping) {
      return "the daemon is stopping";
    }
    // An unlisted director receives our connections but has no peer line in our configuration, so
    // its tables are unknown. A director in another site has different tables.
    if (!peers.unlisted().isEmpty()) {
      return Addresses.text(peers.unlisted().getFirst()) + " has no peer line";
    }
    return peers.all().stream()
        .filter(this::isOfOtherSite)
        .findFirst()
        .map(peer -> Addresses.text(peer.address()) + " is in another site")
        .orElseGet(() -> MaglevSyncExemption.findBlocker(digests, peers.all()));
  }

  private boolean isOfOtherSite(Peer peer) {
    return peer.summary() != null && !Objects.equals(peer.summary().site(), site);
  }

  private void exemptFromSync(Set<VirtualServer.Key> next) {
    if (exemptServices.isEmpty()) {
      out.add(
          new DirectorEffect.Log(
              "connection_sync: where all directors have the same maglev table, new connections that go to the table's server need no sync, and are not shared"));
    }
    if (!next.equals(exemptServices)) {
      exemptServices = next;
    }
  }

  private void syncAll(String reason) {
    if (!exemptServices.isEmpty()) {
      out.add(
          new DirectorEffect.Log("connection_sync: all connections are shared again: " + reason));
      exemptServices = Set.of();
    }
  }

  /**
   * Returns the services that are exempt from sync, because the peers find the server of a
   * connection in their own tables.
   */
  public Set<VirtualServer.Key> exemptServices() {
    return exemptServices;
  }

  /** Returns the digests to publish to the peers, or null if none have been computed yet. */
  public @Nullable List<DirectorSummary.MaglevSummary> publishedTables() {
    return publishedTables;
  }

  /**
   * Returns whether the connections that were withheld until the given time have reached the
   * receiving end of every link that is in sync. A lagging link to another site is not waited for.
   *
   * @param direction selects the inbound or the outbound link of a peer
   * @param allSites whether any link to another site is waited for, if this site has a peer
   */
  public boolean areWithheldConnectionsSynced(
      Function<Peer, SyncSnapshot.Direction> direction, long sinceNanos, boolean allSites) {
    List<Peer> nearest = peers.nearest(peers.all());
    return exemption.addresses().isEmpty()
        || peers.all().stream()
            .filter(
                peer -> (allSites && !direction.apply(peer).lagging()) || nearest.contains(peer))
            .map(direction)
            .allMatch(link ->
                link.stage() != SyncSnapshot.Stage.IN_STEP || peers.isSyncedPast(link, sinceNanos));
  }

  /**
   * Returns the problems about directors that choose other servers, or that have no {@code peer}
   * line here.
   */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>(mismatchDetector.problems());
    // Report unlisted directors only while all peers are connected. An unreachable peer may be the
    // same director, connecting from another address.
    if (peers.all().stream().noneMatch(p -> p.inbound().stage() == SyncSnapshot.Stage.APART)) {
      for (InetAddress address : peers.unlisted()) {
        String peerAddress = Addresses.text(address);
        all.add(
            ProblemCode.SYNC_PEER_MISSING.of(
                Subject.peer(address, null),
                new Diagnosis(
                    "connection_sync: "
                        + peerAddress
                        + " receives our connections but has no peer line here, so we do not receive its own",
                    Advice.of(
                        "add 'peer %s' to the block, and reload; in a cluster without peer lines, add a director line with '{sluice edit}' instead",
                        peerAddress))));
      }
    }
    return all;
  }
}
