package dev.sluice.director.cluster;

import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceSourceMerger;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.override.ChangeSharingContext;
import dev.sluice.director.override.KnownSharedChanges;
import dev.sluice.director.override.MinHealthyServersRule;
import dev.sluice.director.override.OverrideValueCodec;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainedServerUsage;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChange.Terms;
import dev.sluice.sync.SharedChangeSet;
import dev.sluice.sync.SharedChangeSet.Conflict;
import dev.sluice.sync.SharedChangesReport;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Replicates runtime overrides, such as server drains and weights, between the directors when
 * {@code share_changes} is on. A <em>change</em> sets one <em>item</em>, such as the weight of one
 * server, and a change with a null value ends the override. There is no consensus: each director
 * publishes all changes that it knows in the summary of its state, and keeps the newer version of
 * each item when it merges a peer's changes (docs/adr/025-changes-are-shared-without-consensus.md).
 *
 * <p>{@code RuntimeChangeManager} drives this class on the core thread. It calls {@link #merge} for
 * the peers' changes and {@link #withLocalChanges} for local ones, applies the result, and reports
 * that with {@link #adopt}. Once the data plane has the new table, {@link #publishAndConfirm}
 * publishes the changes.
 *
 * <p>A change can carry a {@code --keep} limit, the number of servers that must stay in service. If
 * concurrent changes together break that limit, {@link MinHealthyServersRule} <em>sets aside</em>
 * (cancels) the later change.
 */
public final class SharedOverrides {
  /**
   * The maximum time for which the peers' changes are delayed while a server whose drain has ended
   * returns to service.
   */
  private static final long SERVER_RETURN_TIMEOUT_NANOS = 2 * ClockReading.SECOND;

  /**
   * The maximum number of conflicts that one merge logs individually; further ones are only
   * counted. It also limits the refused and the set-aside changes that are listed as problems.
   */
  private static final int MAX_LISTED_CONFLICTS = 20;

  private final ServiceSourceMerger sources;
  private final ServiceCatalog catalog;
  private final PlaneState plane;
  private final PeerTracker peers;
  private final long origin;
  private final EffectOutbox out;
  private final PeerConfirmationTracker confirmations;

  private boolean enabled;
  private String site = "";
  private String hostName = "";
  private KnownSharedChanges known = KnownSharedChanges.NONE;

  /** The change set that was last merged from each peer. */
  private final Map<InetAddress, SharedChangeSet> lastMergedByPeer = new HashMap<>();

  /** The known changes that are not applied here, each with the reason. */
  private Map<Item, String> skipped = Map.of();

  private SharedChangesReport published = SharedChangesReport.OFF;
  private boolean caughtUp;

  /**
   * The changes that bring servers back (undrains, and drains that were just set aside), for as
   * long as those servers get no clients. Merging pauses until the servers get clients, or until
   * {@link #returnDeadlineNanos}.
   */
  private List<SharedChange> awaitedUndrains = List.of();

  private long returnDeadlineNanos = ClockReading.NEVER;

  /**
   * Creates an instance that knows no changes.
   *
   * @param origin identifies this process in the versions of its changes; no other director may
   *     have or have had this number
   */
  public SharedOverrides(
      ServiceSourceMerger sources,
      ServiceCatalog catalog,
      PlaneState plane,
      PeerTracker peers,
      ForwardingPeerFinder forwarding,
      long origin,
      EffectOutbox out) {
    this.sources = sources;
    this.catalog = catalog;
    this.plane = plane;
    this.peers = peers;
    this.origin = origin;
    this.out = out;
    this.confirmations = new PeerConfirmationTracker(peers, forwarding, sources::names, out);
  }

  /**
   * Applies a new configuration. If {@code share_changes} is removed, the known changes are kept in
   * case it is turned on again.
   */
  public void configure(Configuration next, boolean hasServices, String host) {
    ConnectionSync sync = next.connectionSync();
    enabled = hasServices && sync != null && sync.shareChanges();
    site = next.site() == null ? "" : next.site().name();
    hostName = host;
    skipped = Map.of();
    lastMergedByPeer.clear();
  }

  /** Returns the changes that this director knows. */
  public KnownSharedChanges known() {
    return known;
  }

  /**
   * Replaces the known changes after they have been applied.
   *
   * @param notApplied the changes that were skipped, each with the reason
   */
  public void adopt(KnownSharedChanges next, Map<Item, String> notApplied) {
    known = next;
    skipped = Map.copyOf(notApplied);
  }

  /**
   * Returns the known changes plus new changes made on this director, without storing the result. A
   * null value ends the override of its item.
   */
  public KnownSharedChanges withLocalChanges(
      Map<Item, @Nullable String> values, Map<Item, Terms> terms, String author, ClockReading now) {
    return values.isEmpty()
        ? known
        : known.with(
            known.set().with(values, terms, author + " on " + hostName, origin, now.epochMillis()));
  }

  /** Delays the response to a command until the peers have confirmed its changes. */
  public void awaitPeers(
      long commandId, ServiceChangesAnswer response, Set<Item> items, ClockReading now) {
    List<SharedChange> changes =
        items.stream().map(known.set()::effectiveChange).filter(Objects::nonNull).toList();
    confirmations.await(commandId, response, changes, site, now);
  }

  /**
   * Returns the known changes with the obsolete overrides ended. An override is obsolete when no
   * director has its server or service anymore.
   *
   * <p>A command that names only a server's address produces one change for each of the server's
   * ports, and these changes end only together. Otherwise a port that is removed from the
   * configuration and added again would get clients, although the whole server is drained.
   */
  public KnownSharedChanges withoutObsolete(ClockReading now) {
    Set<String> coveredInUse =
        known.set().all().stream()
            .filter(
                c -> c.value() != null && !c.terms().covers().isEmpty() && !isObsolete(c.item()))
            .map(c -> c.terms().covers())
            .collect(Collectors.toSet());
    Map<Item, @Nullable String> ended = new LinkedHashMap<>();
    known.set().all().stream()
        .filter(c -> isObsolete(c.item()))
        .filter(c -> !c.item().isServerDrain() || !coveredInUse.contains(c.terms().covers()))
        .forEach(c -> ended.put(c.item(), null));
    return withLocalChanges(ended, Map.of(), "a reload", now);
  }

  private boolean isObsolete(Item item) {
    return SharedChangesReport.REASON_NOT_CONFIGURED.equals(skipped.get(item))
        && peers.isSyncRunning()
        && peers.all().stream().allMatch(peer -> hasNoUseFor(peer, item));
  }

  private static boolean hasNoUseFor(Peer peer, Item item) {
    DirectorSummary summary = peer.summary();
    SharedChangesReport peerChanges = PeerConfirmationTracker.changesOf(peer);
    return summary != null
        && (peerChanges == null
            || !item.appliesAt(Objects.requireNonNullElse(summary.site(), ""))
            || SharedChangesReport.REASON_NOT_CONFIGURED.equals(peerChanges.skipped().get(item)));
  }

  /** Merges the peers' changes into the known ones, and returns whether any change was new. */
  @SuppressWarnings("ReferenceEquality") // an unchanged set is the same object
  public boolean merge(ClockReading now) {
    boolean alreadyWaited = !awaitedUndrains.isEmpty();
    if (awaitsReturningServers(now) || !enabled) {
      return false;
    }
    SharedChangeSet before = known.set();
    boolean anyShares = false;
    boolean allReported = true;
    for (Peer peer : peers.all()) {
      SharedChangesReport peerChanges = PeerConfirmationTracker.changesOf(peer);
      anyShares |= peerChanges != null;
      allReported &= peer.summary() != null || peer.inbound().stage() == Stage.IN_STEP;
      if (peerChanges != null && lastMergedByPeer.get(peer.address()) != peerChanges.known()) {
        merge(
            OverrideValueCodec.onLocalClock(peerChanges.known(), peer.clockAheadMillis()),
            alreadyWaited,
            now);
        if (!awaitedUndrains.isEmpty()) {
          return true;
        }
        lastMergedByPeer.put(peer.address(), peerChanges.known());
      }
    }
    caughtUp = !peers.awaitsConnections() && (anyShares || allReported);
    return known.set() != before;
  }

  @SuppressWarnings("ReferenceEquality")
  private void merge(SharedChangeSet peerChanges, boolean alreadyWaited, ClockReading now) {
    SharedChangeSet localChanges = known.set();
    SharedChangeSet next = localChanges.merged(peerChanges.all(), OverrideValueCodec::isValid);
    if (next == localChanges) {
      return;
    }
    var rule =
        new MinHealthyServersRule(site, set -> servicesWith(set, now.instant()), catalog::pool);
    next = rule.enforce(localChanges, peerChanges, next);
    awaitedUndrains =
        next.all().stream()
            .filter(c -> c.terms().setAside() && c.value() == null && isActive(c.item()))
            .toList();
    if (awaitedUndrains.isEmpty() && !alreadyWaited) {
      awaitedUndrains = rule.undrainsToAwait(localChanges, next);
    }
    if (!awaitedUndrains.isEmpty()) {
      // A returning server must pass a check before it gets clients. If a peer has undrained server
      // A and then drained server B, merging both changes at once would leave neither in service
      // for that time. So merge only the changes that bring servers back, and the rest later.
      next = localChanges.merged(awaitedUndrains);
      returnDeadlineNanos = now.nanos() + SERVER_RETURN_TIMEOUT_NANOS;
    }
    reportConflicts(localChanges.conflicts(next).stream().filter(this::concernsThisSite).toList());
    known = known.with(next);
  }

  private boolean isActive(Item item) {
    SharedChange change = known.set().byItem().get(item);
    return change != null && change.value() != null;
  }

  private Map<VirtualServer.Key, VirtualServer> servicesWith(SharedChangeSet set, Instant now) {
    Map<VirtualServer.Key, VirtualServer> configuredServices = sources.withoutOverrides().pools();
    return known
        .with(set)
        .apply(sources.overrides(), site, configuredServices, now)
        .result()
        .overrides()
        .applyTo(configuredServices, now);
  }

  private boolean awaitsReturningServers(ClockReading now) {
    if (!awaitedUndrains.isEmpty()
        && (now.nanos() >= returnDeadlineNanos
            || awaitedUndrains.stream()
                // An operator's undrain may have replaced the change, and needs the same check.
                .map(c -> known.set().byItem().getOrDefault(c.item(), c))
                .flatMap(c -> serversOf(c).stream())
                .allMatch(this::getsClients))) {
      awaitedUndrains = List.of();
      returnDeadlineNanos = ClockReading.NEVER;
    }
    return !awaitedUndrains.isEmpty();
  }

  private List<DrainedServerUsage.ServerId> serversOf(SharedChange change) {
    return scope().serversOf(change, sources.plan().pools());
  }

  private boolean getsClients(DrainedServerUsage.ServerId id) {
    ServicePool pool = catalog.pool(id.service());
    return pool != null
        && pool.status().reals().stream()
            .anyMatch(r -> r.key().equals(id.server()) && r.weight() > 0);
  }

  private boolean concernsThisSite(Conflict conflict) {
    return conflict.loser().item().appliesAt(site) && conflict.winner().item().appliesAt(site);
  }

  private void reportConflicts(List<Conflict> conflicts) {
    ServiceNameLookup names = sources.names();
    for (Conflict c : conflicts.subList(0, Math.min(conflicts.size(), MAX_LISTED_CONFLICTS))) {
      out.addEvent(
          new JournalEvent.ChangeLost(
              c.loser().item().subject(),
              OverrideValueCodec.describe(c.loser(), names),
              OverrideValueCodec.describe(c.winner(), names)));
    }
    if (conflicts.size() > MAX_LISTED_CONFLICTS) {
      String remainder = "each of " + (conflicts.size() - MAX_LISTED_CONFLICTS) + " more changes";
      out.addEvent(new JournalEvent.ChangeLost("", remainder, "another one"));
    }
  }

  /**
   * Updates the changes that are published to the peers, and responds to the commands that the
   * peers have confirmed. Call this only after the data plane has its table, because publishing a
   * change confirms it.
   */
  public void publishAndConfirm(ClockReading now) {
    var next =
        enabled
            ? new SharedChangesReport(true, known.set(), skipped, plane.faults(), true)
            : SharedChangesReport.OFF;
    published = next.equals(published) ? published : next;
    confirmations.reconcile(known.set(), now);
  }

  /**
   * Returns the next time at which the wait for a returning server or for a confirmation times out.
   */
  public long nextDeadline() {
    return Math.min(returnDeadlineNanos, confirmations.nextDeadline());
  }

  /** Returns whether peers may have made changes that this director does not know yet. */
  public boolean isBehind() {
    return enabled && peers.isSyncRunning() && !caughtUp;
  }

  /** Returns the changes to publish to the peers. */
  public SharedChangesReport published() {
    return published;
  }

  /** Returns whether this daemon process made the change. */
  public boolean isLocalChange(SharedChange change) {
    return change.version().origin() == origin;
  }

  /** Returns the scope of new changes: whether they are shared, and for which site. */
  public ChangeSharingContext scope() {
    return new ChangeSharingContext(enabled, site, known.set());
  }

  /** Returns whether all peers have reported that their release applies compact drains. */
  public boolean peersKnowCompactDrains() {
    return peers.all().stream()
        .filter(peer -> !peer.isSelf())
        .map(PeerConfirmationTracker::changesOf)
        .allMatch(report -> report != null && report.compactDrains());
  }

  /** Returns the peers that changes of these items would go to. */
  public List<PeerResult> recipients(Set<Item> items) {
    return confirmations.recipients(items, site);
  }

  /**
   * Returns problems for the peers that do not share changes, and for the changes that are refused
   * here or were set aside.
   */
  public List<Problem> problems() {
    if (!enabled) {
      return List.of();
    }
    List<Problem> all = new ArrayList<>();
    for (PeerResult peer :
        confirmations.recipients(Set.of(new Item(Item.ANY, "", "", Aspect.ADMIN)), site)) {
      if (peer.state() == PeerResult.State.NOT_SHARING) {
        all.add(
            ProblemCode.CHANGES_NOT_SHARED.of(
                new Subject(Subject.Kind.PEER, peer.address(), peer.name()),
                peer.label() + " does not share changes",
                Objects.requireNonNullElse(peer.reason(), "")));
      }
    }
    ServiceNameLookup names = sources.names();
    Map<Subject, String> refused = new LinkedHashMap<>();
    known.set().all().stream()
        .filter(c ->
            !skipped
                .getOrDefault(c.item(), SharedChangesReport.REASON_NOT_CONFIGURED)
                .equals(SharedChangesReport.REASON_NOT_CONFIGURED))
        .limit(MAX_LISTED_CONFLICTS)
        .forEach(c ->
            refused.merge(
                subject(c.item(), names),
                OverrideValueCodec.describe(c, names)
                    + " is refused here: "
                    + skipped.get(c.item()),
                (first, second) -> first + "; " + second));
    refused.forEach((subject, text) -> all.add(ProblemCode.CHANGE_REFUSED.of(subject, text)));
    known.set().all().stream()
        .filter(c -> c.terms().setAside() && !serversOf(c).isEmpty())
        .limit(MAX_LISTED_CONFLICTS)
        .forEach(c ->
            all.add(
                ProblemCode.CHANGE_SET_ASIDE.of(
                    subject(c.item(), names),
                    OverrideValueCodec.describeCancellation(c, names),
                    "repeat it when enough servers are back, or withdraw it: " + undoCommand(c))));
    return all;
  }

  private static String undoCommand(SharedChange change) {
    Item item = change.item();
    String command = item.aspect().isDrain() ? "sluice undrain " : "sluice reset ";
    String service = item.service().contains(" ") ? "'" + item.service() + "'" : item.service();
    return item.real().isEmpty()
        ? command + "service " + service
        : command
            + "real "
            + OverrideValueCodec.serverArgument(item)
            + (item.isForAllServices() ? "" : " --service " + service);
  }

  private static Subject subject(Item item, ServiceNameLookup names) {
    if (item.aspect() == Aspect.BLOCK) {
      return Subject.of(Subject.Kind.ADDRESS, item.real());
    }
    if (item.aspect() == Aspect.COMPACT_DRAIN) {
      return Subject.of(Subject.Kind.SERVER, OverrideValueCodec.serverArgument(item));
    }
    return item.real().isEmpty()
        ? new Subject(
            Subject.Kind.SERVICE, item.service(), names.ofIds(item.service(), null).service())
        : new Subject(Subject.Kind.SERVER, item.real(), names.ofIds(Item.ANY, item.real()).real());
  }
}
