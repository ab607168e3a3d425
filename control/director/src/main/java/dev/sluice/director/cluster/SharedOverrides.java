package dev.sluice.director.cluster;

import dev.sluice.api.override.PeerResult;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.catalog.ServiceSources;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.override.ChangeApplier;
import dev.sluice.director.override.ChangeScope;
import dev.sluice.director.override.OverrideText;
import dev.sluice.director.override.OverrideValues;
import dev.sluice.director.override.Overrides;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.sync.ChangeSet;
import dev.sluice.sync.ChangeSet.Conflict;
import dev.sluice.sync.ChangeVersion;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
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
 * {@code share_changes}: keeps the changes that all directors know, and makes the runtime overrides
 * follow them (docs/adr/025-changes-are-shared-without-consensus.md).
 */
public final class SharedOverrides {
  /** In the stored list, the site of an item that was changed with {@code --local}. */
  private static final String LOCAL = ".";

  /** More conflicts of one moment are only counted. */
  private static final int NAMED_CONFLICTS = 20;

  private final ServiceSources sources;
  private final PlaneState plane;
  private final Peers peers;
  private final long origin;
  private final Outbox out;
  private final Confirmations confirmations;

  private boolean enabled;
  private String site = "";
  private String hostName = "";
  private ChangeSet known = ChangeSet.EMPTY;

  /** Items with a local change, and the shared change that it replaces here. */
  private final Map<Item, ChangeVersion> local = new LinkedHashMap<>();

  /** By peer, the set that was merged last. */
  private final Map<InetAddress, ChangeSet> merged = new HashMap<>();

  private Map<Item, String> skipped = Map.of();
  private @Nullable ServicePlan appliedTo;
  private SharedChanges told = SharedChanges.OFF;
  private boolean caughtUp;
  private boolean unstored;

  /** A command tries overrides out. Until it keeps or reverts them, nothing else changes them. */
  private boolean trial;

  private boolean deferred;

  /**
   * Begins without changes.
   *
   * @param origin a number that no other director has, or had
   */
  public SharedOverrides(
      ServiceSources sources, PlaneState plane, Peers peers, long origin, Outbox out) {
    this.sources = sources;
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
    appliedTo = null;
    skipped = Map.of();
    merged.clear();
  }

  /** Records a fact. */
  public void on(Input.OfSharedChanges input, Moment now) {
    switch (input) {
      case Input.ChangesRestored(List<SharedChange> stored) -> restore(stored);
      case Input.Edited edited -> record(edited, now);
      case Input.FileComplete _ -> endObsolete(now);
    }
    trial = false;
    appliedTo = null;
  }

  private void restore(List<SharedChange> stored) {
    known = known.merged(stored.stream().filter(c -> OverrideValues.isValid(c.item())).toList());
    stored.stream()
        .filter(c -> c.item().site().equals(LOCAL))
        .forEach(c -> local.put(c.item(), c.version()));
  }

  private void record(Input.Edited edited, Moment now) {
    if (enabled && !edited.local()) {
      add(edited.values(), edited.by(), now);
      List<SharedChange> made =
          edited.values().keySet().stream().map(known::decisive).filter(Objects::nonNull).toList();
      confirmations.await(edited.number(), made, site, now);
      return;
    }
    for (Item item : edited.values().keySet()) {
      SharedChange replaced = known.decisive(item.at(site));
      if (replaced != null) {
        local.put(item.at(LOCAL), replaced.version());
        unstored = true;
      }
    }
    out.add(new Effect.ChangeShared(edited.number(), null));
  }

  private void add(Map<Item, @Nullable String> values, String by, Moment now) {
    if (!values.isEmpty()) {
      known = known.with(values, by + " on " + hostName, origin, now.epochMillis());
      unstored = true;
    }
  }

  /** An override ends with its server or service, but only when no director has that any more. */
  private void endObsolete(Moment now) {
    Map<Item, @Nullable String> ended = new LinkedHashMap<>();
    for (Item item : known.byItem().keySet()) {
      if (SharedChanges.ABSENT.equals(skipped.get(item))
          && peers.runs()
          && peers.all().stream().allMatch(peer -> hasNoUseFor(peer, item))) {
        ended.put(item, null);
      }
    }
    add(ended, "a reload", now);
  }

  private static boolean hasNoUseFor(Peer peer, Item item) {
    DirectorSummary summary = peer.summary();
    SharedChanges theirs = Confirmations.changesOf(peer);
    return summary != null
        && (theirs == null
            || !item.appliesAt(Objects.requireNonNullElse(summary.site(), ""))
            || SharedChanges.ABSENT.equals(theirs.skipped().get(item)));
  }

  /** The overrides were replaced from outside; whether for good is known after this turn. */
  public void onOverridden() {
    trial = enabled;
    appliedTo = null;
  }

  /** Has all changes applied again. */
  public void recompute() {
    appliedTo = null;
  }

  /** The director has nothing more to do in this turn. */
  public void turnEnded() {
    deferred = trial;
    trial = false;
  }

  /** Merges the peers' changes, and applies all; before the services are resolved. */
  @SuppressWarnings("ReferenceEquality") // what is unchanged is the same object
  public void apply(Moment now) {
    if (!enabled || trial) {
      return;
    }
    boolean anyShares = false;
    boolean allHeard = true;
    for (Peer peer : peers.all()) {
      SharedChanges theirs = Confirmations.changesOf(peer);
      anyShares |= theirs != null;
      allHeard &= peer.summary() != null || peer.taking().stage() == Stage.IN_STEP;
      if (theirs != null && merged.put(peer.address(), theirs.known()) != theirs.known()) {
        merge(theirs.known());
      }
    }
    caughtUp = !peers.awaitsConnections() && (anyShares || allHeard);
    ServicePlan file = sources.withoutOverrides();
    if (file != appliedTo) {
      appliedTo = file;
      follow(file.pools(), now.instant());
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private void merge(ChangeSet theirs) {
    ChangeSet next =
        known.merged(
            theirs.all().stream()
                .filter(
                    c -> known.byItem().containsKey(c.item()) || OverrideValues.isValid(c.item()))
                .toList());
    if (next != known) {
      report(known.conflicts(next).stream().filter(this::concernsThisSite).toList());
      known = next;
      appliedTo = null;
      unstored = true;
    }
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

  private void follow(Map<VirtualServer.Key, VirtualServer> file, Instant now) {
    local
        .entrySet()
        .removeIf(e -> {
          SharedChange last = known.decisive(e.getKey().at(site));
          return last == null || !last.version().equals(e.getValue());
        });
    Set<Item> kept = local.keySet().stream().map(item -> item.at(site)).collect(Collectors.toSet());
    Overrides before = sources.overrides();
    ChangeApplier.Result result = ChangeApplier.apply(before, scope(), kept, file);
    skipped = Map.copyOf(result.skipped());
    Overrides next = result.overrides();
    if (next.equals(before)) {
      return;
    }
    sources.overrides(next);
    unstored = true;
    Map<VirtualServer.Key, VirtualServer> touched = before.touched(file, next);
    var changes =
        new ArrayList<>(
            OverrideText.differences(before.over(touched, now), next.over(touched, now)));
    changes.addAll(OverrideText.deadlines(before, next, file));
    if (!changes.isEmpty()) {
      String by = result.authors().stream().limit(3).collect(Collectors.joining(", "));
      out.add(new Effect.OverridesShared(by, changes));
    }
  }

  /** Stores the changes and answers commands; after the plane has got its table. */
  public void confirm(Moment now) {
    if (unstored) {
      unstored = false;
      List<SharedChange> all = new ArrayList<>(known.all());
      local.forEach((item, version) -> all.add(new SharedChange(item, null, version, "")));
      out.add(new Effect.StoreOverrides(sources.overrides(), all));
    }
    var next =
        enabled ? new SharedChanges(true, known, skipped, plane.faults()) : SharedChanges.OFF;
    told = next.equals(told) ? told : next;
    confirmations.reconcile(now);
  }

  /** When there is something to do. */
  public long nextDeadline() {
    return deferred ? 0 : confirmations.nextDeadline();
  }

  /** Whether changes may have been made that this director does not know yet. */
  public boolean isBehind() {
    return enabled && peers.runs() && !caughtUp;
  }

  /** What the peers are told. */
  public SharedChanges told() {
    return told;
  }

  /** Where changes go. */
  public ChangeScope scope() {
    return new ChangeScope(enabled, site, known);
  }

  /** The peers that changes of these items would go to. */
  public List<PeerResult> recipients(Set<Item> items) {
    return confirmations.recipients(items, site);
  }

  /** The peers that do not share changes, and changes that are refused here. */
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
    known.all().stream()
        .filter(
            c -> !skipped.getOrDefault(c.item(), SharedChanges.ABSENT).equals(SharedChanges.ABSENT))
        .limit(NAMED_CONFLICTS)
        .forEach(c ->
            refused.merge(
                subject(c.item(), names),
                OverrideValues.text(c, names) + " is refused here: " + skipped.get(c.item()),
                (one, other) -> one + "; " + other));
    refused.forEach((subject, text) -> all.add(ProblemCode.CHANGE_REFUSED.of(subject, text)));
    return all;
  }

  private static Subject subject(Item item, NameLookup names) {
    return item.real().isEmpty()
        ? new Subject(
            Subject.Kind.SERVICE, item.service(), names.ofIds(item.service(), null).service())
        : new Subject(Subject.Kind.SERVER, item.real(), names.ofIds(Item.ANY, item.real()).real());
  }
}
