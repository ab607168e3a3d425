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
import dev.sluice.director.catalog.ServiceSources;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.override.ChangeScope;
import dev.sluice.director.override.KeepRule;
import dev.sluice.director.override.KnownChanges;
import dev.sluice.director.override.OverrideValues;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.ChangeSet;
import dev.sluice.sync.ChangeSet.Conflict;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.ServerUse;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChange.Terms;
import dev.sluice.sync.SharedChanges;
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
 * {@code share_changes}: keeps the changes that all directors know, and merges those of the peers
 * (docs/adr/025-changes-are-shared-without-consensus.md).
 */
public final class SharedOverrides {
  /** The longest that the peers' changes wait for a server whose drain has ended. */
  private static final long RETURN_NANOS = 2 * Moment.SECOND;

  /** More conflicts of one moment are only counted. */
  private static final int NAMED_CONFLICTS = 20;

  private final ServiceSources sources;
  private final ServiceCatalog catalog;
  private final PlaneState plane;
  private final Peers peers;
  private final long origin;
  private final Outbox out;
  private final Confirmations confirmations;

  private boolean enabled;
  private String site = "";
  private String hostName = "";
  private KnownChanges known = KnownChanges.NONE;

  /** By peer, the set that was merged last. */
  private final Map<InetAddress, ChangeSet> merged = new HashMap<>();

  private Map<Item, String> skipped = Map.of();
  private SharedChanges told = SharedChanges.OFF;
  private boolean caughtUp;

  /** Undrains, and changes that were just set aside, until their servers have clients again. */
  private List<SharedChange> returning = List.of();

  private long returnBy = Moment.NEVER;

  /**
   * Begins without changes.
   *
   * @param origin a number that no other director has, or had
   */
  public SharedOverrides(
      ServiceSources sources,
      ServiceCatalog catalog,
      PlaneState plane,
      Peers peers,
      long origin,
      Outbox out) {
    this.sources = sources;
    this.catalog = catalog;
    this.plane = plane;
    this.peers = peers;
    this.origin = origin;
    this.out = out;
    this.confirmations = new Confirmations(peers, sources::names, out);
  }

  /** Takes the running configuration. Without the line, what is known is kept for its return. */
  public void configure(Configuration next, boolean hasServices, String host) {
    ConnectionSync sync = next.connectionSync();
    enabled = hasServices && sync != null && sync.shareChanges();
    site = next.site() == null ? "" : next.site().name();
    hostName = host;
    skipped = Map.of();
    merged.clear();
  }

  /** The changes that this director knows. */
  public KnownChanges known() {
    return known;
  }

  /** Takes the changes as they were applied; {@code notApplied} has the reasons for the others. */
  public void adopt(KnownChanges next, Map<Item, String> notApplied) {
    known = next;
    skipped = Map.copyOf(notApplied);
  }

  /** What would be known after new changes of this director. */
  public KnownChanges with(
      Map<Item, @Nullable String> values, Map<Item, Terms> terms, String by, Moment now) {
    return values.isEmpty()
        ? known
        : known.with(
            known.set().with(values, terms, by + " on " + hostName, origin, now.epochMillis()));
  }

  /** Answers a command when the peers have confirmed its changes. */
  public void awaitPeers(long number, ServiceChangesAnswer answer, Set<Item> items, Moment now) {
    List<SharedChange> made =
        items.stream().map(known.set()::decisive).filter(Objects::nonNull).toList();
    confirmations.await(number, answer, made, site, now);
  }

  /**
   * An override ends with its server or service, but only when no director has that any more. An
   * order for an address ends as a whole, or a port that returns would be exempt from it.
   */
  public KnownChanges withoutObsolete(Moment now) {
    Set<String> standing =
        known.set().all().stream()
            .filter(
                c -> c.value() != null && !c.terms().covers().isEmpty() && !isObsolete(c.item()))
            .map(c -> c.terms().covers())
            .collect(Collectors.toSet());
    Map<Item, @Nullable String> ended = new LinkedHashMap<>();
    known.set().all().stream()
        .filter(c -> isObsolete(c.item()) && !standing.contains(c.terms().covers()))
        .forEach(c -> ended.put(c.item(), null));
    return with(ended, Map.of(), "a reload", now);
  }

  private boolean isObsolete(Item item) {
    return SharedChanges.ABSENT.equals(skipped.get(item))
        && peers.runs()
        && peers.all().stream().allMatch(peer -> hasNoUseFor(peer, item));
  }

  private static boolean hasNoUseFor(Peer peer, Item item) {
    DirectorSummary summary = peer.summary();
    SharedChanges theirs = Confirmations.changesOf(peer);
    return summary != null
        && (theirs == null
            || !item.appliesAt(Objects.requireNonNullElse(summary.site(), ""))
            || SharedChanges.ABSENT.equals(theirs.skipped().get(item)));
  }

  /** Merges the peers' changes; says whether any was new. */
  @SuppressWarnings("ReferenceEquality") // what is unchanged is the same object
  public boolean merge(Moment now) {
    boolean waited = !returning.isEmpty();
    if (awaitsReturn(now) || !enabled) {
      return false;
    }
    ChangeSet before = known.set();
    boolean anyShares = false;
    boolean allHeard = true;
    for (Peer peer : peers.all()) {
      SharedChanges theirs = Confirmations.changesOf(peer);
      anyShares |= theirs != null;
      allHeard &= peer.summary() != null || peer.taking().stage() == Stage.IN_STEP;
      if (theirs != null && merged.get(peer.address()) != theirs.known()) {
        merge(theirs.known(), waited, now);
        if (!returning.isEmpty()) {
          return true;
        }
        merged.put(peer.address(), theirs.known());
      }
    }
    caughtUp = !peers.awaitsConnections() && (anyShares || allHeard);
    return known.set() != before;
  }

  @SuppressWarnings("ReferenceEquality")
  private void merge(ChangeSet theirs, boolean waited, Moment now) {
    ChangeSet ours = known.set();
    ChangeSet next = ours.merged(theirs.all(), OverrideValues::isValid);
    if (next == ours) {
      return;
    }
    var rule = new KeepRule(site, set -> servicesWith(set, now.instant()), catalog::pool);
    next = rule.enforce(ours, theirs, next);
    returning =
        next.all().stream()
            .filter(c -> c.terms().setAside() && c.value() == null && isActive(c.item()))
            .toList();
    if (returning.isEmpty() && !waited) {
      returning = rule.reliedOn(ours, next);
    }
    if (!returning.isEmpty()) {
      // A server that returns has to pass a check, and until then the other one must stay.
      next = ours.merged(returning);
      returnBy = now.nanos() + RETURN_NANOS;
    }
    report(ours.conflicts(next).stream().filter(this::concernsThisSite).toList());
    known = known.with(next);
  }

  private boolean isActive(Item item) {
    SharedChange change = known.set().byItem().get(item);
    return change != null && change.value() != null;
  }

  private Map<VirtualServer.Key, VirtualServer> servicesWith(ChangeSet set, Instant now) {
    Map<VirtualServer.Key, VirtualServer> file = sources.withoutOverrides().pools();
    return known
        .with(set)
        .apply(sources.overrides(), site, file, now)
        .result()
        .overrides()
        .over(file, now);
  }

  private boolean awaitsReturn(Moment now) {
    if (!returning.isEmpty()
        && (now.nanos() >= returnBy
            || returning.stream()
                // An operator's undrain may have replaced it, and needs the same check.
                .map(c -> known.set().byItem().getOrDefault(c.item(), c))
                .flatMap(c -> serversOf(c).stream())
                .allMatch(this::getsClients))) {
      returning = List.of();
      returnBy = Moment.NEVER;
    }
    return !returning.isEmpty();
  }

  private List<ServerUse.ServerId> serversOf(SharedChange change) {
    return scope().serversOf(change, sources.plan().pools());
  }

  private boolean getsClients(ServerUse.ServerId id) {
    ServicePool pool = catalog.pool(id.service());
    return pool != null
        && pool.status().reals().stream()
            .anyMatch(r -> r.key().equals(id.server()) && r.weight() > 0);
  }

  private boolean concernsThisSite(Conflict conflict) {
    return conflict.loser().item().appliesAt(site) && conflict.winner().item().appliesAt(site);
  }

  private void report(List<Conflict> conflicts) {
    NameLookup names = sources.names();
    for (Conflict c : conflicts.subList(0, Math.min(conflicts.size(), NAMED_CONFLICTS))) {
      out.event(
          new JournalEvent.ChangeLost(
              c.loser().item().subject(),
              OverrideValues.text(c.loser(), names),
              OverrideValues.text(c.winner(), names)));
    }
    if (conflicts.size() > NAMED_CONFLICTS) {
      String rest = "each of " + (conflicts.size() - NAMED_CONFLICTS) + " more changes";
      out.event(new JournalEvent.ChangeLost("", rest, "another one"));
    }
  }

  /** Tells the peers, and answers commands; after the plane has got its table. */
  public void confirm(Moment now) {
    var next =
        enabled ? new SharedChanges(true, known.set(), skipped, plane.faults()) : SharedChanges.OFF;
    told = next.equals(told) ? told : next;
    confirmations.reconcile(known.set(), now);
  }

  /** When there is something to do. */
  public long nextDeadline() {
    return Math.min(returnBy, confirmations.nextDeadline());
  }

  /** Whether changes may have been made that this director does not know yet. */
  public boolean isBehind() {
    return enabled && peers.runs() && !caughtUp;
  }

  /** What the peers are told. */
  public SharedChanges told() {
    return told;
  }

  /** Whether this daemon has made a change. */
  public boolean isOwn(SharedChange change) {
    return change.version().origin() == origin;
  }

  /** Where changes go. */
  public ChangeScope scope() {
    return new ChangeScope(enabled, site, known.set());
  }

  /** The peers that changes of these items would go to. */
  public List<PeerResult> recipients(Set<Item> items) {
    return confirmations.recipients(items, site);
  }

  /** The peers that do not share changes, and changes that are refused here or set aside. */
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
    NameLookup names = sources.names();
    Map<Subject, String> refused = new LinkedHashMap<>();
    known.set().all().stream()
        .filter(
            c -> !skipped.getOrDefault(c.item(), SharedChanges.ABSENT).equals(SharedChanges.ABSENT))
        .limit(NAMED_CONFLICTS)
        .forEach(c ->
            refused.merge(
                subject(c.item(), names),
                OverrideValues.text(c, names) + " is refused here: " + skipped.get(c.item()),
                (one, other) -> one + "; " + other));
    refused.forEach((subject, text) -> all.add(ProblemCode.CHANGE_REFUSED.of(subject, text)));
    known.set().all().stream()
        .filter(c -> c.terms().setAside() && !serversOf(c).isEmpty())
        .limit(NAMED_CONFLICTS)
        .forEach(c ->
            all.add(
                ProblemCode.CHANGE_SET_ASIDE.of(
                    subject(c.item(), names),
                    OverrideValues.whySetAside(c, names),
                    "repeat it when enough servers are back, or withdraw it: " + withdrawal(c))));
    return all;
  }

  private static String withdrawal(SharedChange change) {
    Item item = change.item();
    String verb = item.aspect() == Aspect.ADMIN ? "sluice undrain " : "sluice reset ";
    String service = item.service().contains(" ") ? "'" + item.service() + "'" : item.service();
    return item.real().isEmpty()
        ? verb + "service " + service
        : verb + "real " + item.real() + (item.isOfAnyService() ? "" : " --service " + service);
  }

  private static Subject subject(Item item, NameLookup names) {
    if (item.aspect() == Aspect.BLOCK) {
      return Subject.of(Subject.Kind.ADDRESS, item.real());
    }
    return item.real().isEmpty()
        ? new Subject(
            Subject.Kind.SERVICE, item.service(), names.ofIds(item.service(), null).service())
        : new Subject(Subject.Kind.SERVER, item.real(), names.ofIds(Item.ANY, item.real()).real());
  }
}
