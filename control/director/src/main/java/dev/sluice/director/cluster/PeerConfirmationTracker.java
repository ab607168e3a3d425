package dev.sluice.director.cluster;

import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.PeerResult.State;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.director.override.OverrideValueCodec;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChangeSet;
import dev.sluice.sync.SharedChangesReport;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.machine.SyncTiming;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Delays the response to a command, such as a server drain, until the peers have confirmed the
 * command's changes or a timeout expires. This applies to runtime overrides that {@code
 * share_changes} replicates to all directors. The response then lists the result at each peer.
 *
 * <p>There is no explicit acknowledgment. Each director publishes a <em>summary</em> of its state,
 * which lists the changes that it knows. A peer has confirmed a change when the change appears in
 * the peer's own summary, which the peer publishes only after its data plane has the new table.
 * {@link SharedOverrides} owns this tracker, and calls it on the core thread.
 */
final class PeerConfirmationTracker {
  /**
   * How long a command waits for the peers. This is longer than a peer needs to reconnect, and
   * longer than it takes to detect a silent peer.
   */
  private static final long CONFIRMATION_TIMEOUT_NANOS =
      SyncTiming.SILENCE_TIMEOUT_NANOS + ClockReading.SECOND;

  private final PeerTracker peers;
  private final ForwardingPeerFinder forwarding;
  private final Supplier<ServiceNameLookup> names;
  private final EffectOutbox out;
  private final List<PendingCommand> pendingCommands = new ArrayList<>();

  private record PendingCommand(
      long commandId,
      ServiceChangesAnswer response,
      List<SharedChange> changes,
      String site,
      long deadline) {}

  PeerConfirmationTracker(
      PeerTracker peers,
      ForwardingPeerFinder forwarding,
      Supplier<ServiceNameLookup> names,
      EffectOutbox out) {
    this.forwarding = forwarding;
    this.peers = peers;
    this.names = names;
    this.out = out;
  }

  /**
   * Returns the shared changes in a peer's summary, or null if the peer has no summary or does not
   * share changes.
   */
  static @Nullable SharedChangesReport changesOf(Peer peer) {
    SharedChangesReport changes = peer.summary() == null ? null : peer.summary().changes();
    return changes != null && changes.enabled() ? changes : null;
  }

  /** Queues a command's response until the peers have confirmed its changes. */
  void await(
      long commandId,
      ServiceChangesAnswer response,
      List<SharedChange> changes,
      String site,
      ClockReading now) {
    pendingCommands.add(
        new PendingCommand(
            commandId, response, changes, site, now.nanos() + CONFIRMATION_TIMEOUT_NANOS));
  }

  /**
   * Responds to each pending command that is confirmed, has timed out, or had a change canceled
   * ("set aside"). A change is canceled if, together with a concurrent change on another director,
   * it would leave fewer servers in service than {@code --keep} demands.
   */
  void reconcile(SharedChangeSet known, ClockReading now) {
    pendingCommands.removeIf(command -> {
      for (SharedChange change : command.changes) {
        SharedChange winner = known.effectiveChange(change.item());
        if (winner != null && winner.terms().setAside()) {
          // Report a failure, so that a script does not go on to shut the server down.
          String reason = OverrideValueCodec.describeCancellation(winner, names.get());
          out.add(
              new DirectorEffect.RespondToChange(
                  command.commandId,
                  new ServiceChangesAnswer(
                      command.response.generation(),
                      /* dryRun= */ false,
                      reason,
                      /* conflict= */ false,
                      List.of(),
                      /* note= */ null)));
          return true;
        }
      }
      Set<Item> items =
          command.changes.stream().map(SharedChange::item).collect(Collectors.toSet());
      List<PeerResult> results =
          peerResults(items, command.site, peer -> checkConfirmation(peer, command));
      boolean done =
          now.nanos() >= command.deadline
              || results.stream().noneMatch(peer -> peer.state() == State.UNCONFIRMED);
      if (done) {
        out.add(
            new DirectorEffect.RespondToChange(
                command.commandId,
                command
                    .response
                    .withPeers(results)
                    .withIncomplete(describeMissing(command, results))));
      }
      return done;
    });
  }

  /** Names the peers that lack a change although they forward its clients, or returns null. */
  private @Nullable String describeMissing(PendingCommand command, List<PeerResult> results) {
    var labels = new ArrayList<String>();
    for (Peer peer : peers.all()) {
      for (PeerResult result : results) {
        if (result.state() != State.APPLIED
            && result.address().equals(Addresses.text(peer.address()))) {
          List<Item> missing =
              command.changes.stream().filter(c -> lacks(peer, c)).map(SharedChange::item).toList();
          if (forwarding.forwards(peer, missing)) {
            labels.add(result.label());
          }
        }
      }
    }
    return labels.isEmpty()
        ? null
        : "the change is active here, but not for the clients of "
            + String.join(", ", labels)
            + ": repeat the command, or run it there";
  }

  /** Returns whether a change is not confirmed, unless the peer has no such server or service. */
  private static boolean lacks(Peer peer, SharedChange change) {
    SharedChangesReport report = changesOf(peer);
    if (report == null) {
      return true;
    }
    if (isUnknownTo(report, change)) {
      return change.value() != null;
    }
    SharedChange known = report.known().effectiveChange(change.item());
    String skipReason = known == null ? null : report.skipped().get(known.item());
    return !SharedChangesReport.REASON_NOT_CONFIGURED.equals(skipReason)
        && (known == null
            || skipReason != null
            || change.supersedes(known)
            || !Objects.equals(known.value(), change.value())
            || !report.planeFault().isEmpty());
  }

  /** Returns whether the peer's release skips the change, and so never confirms it. */
  private static boolean isUnknownTo(SharedChangesReport report, SharedChange change) {
    return change.item().aspect() == SharedChange.Aspect.COMPACT_DRAIN && !report.compactDrains();
  }

  long nextDeadline() {
    return pendingCommands.isEmpty() ? ClockReading.NEVER : pendingCommands.getFirst().deadline;
  }

  /**
   * Returns the peers that changes of these items would go to, each with its reachability. An item
   * is one setting of a service or server, such as its weight.
   */
  List<PeerResult> recipients(Set<Item> items, String site) {
    return peerResults(items, site, peer -> result(peer, State.REACHABLE, null));
  }

  /**
   * Returns a result for each peer that the items concern. Peers in other sites are skipped unless
   * an item applies to all sites.
   *
   * @param resultIfReachable computes the result of a reachable peer that shares changes, or whose
   *     summary is still to arrive
   */
  private List<PeerResult> peerResults(
      Set<Item> items, String site, Function<Peer, PeerResult> resultIfReachable) {
    boolean allSites = items.stream().anyMatch(item -> item.site().equals(Item.ANY));
    List<PeerResult> results = new ArrayList<>();
    for (Peer peer : peers.all()) {
      DirectorSummary summary = peer.summary();
      if (summary != null && !allSites && !siteOf(summary).equals(site)) {
        continue;
      }
      if (changesOf(peer) == null && (summary != null || peer.inbound().stage() == Stage.IN_STEP)) {
        String reason =
            summary == null || summary.changes() == null
                ? "its version of sluice is too old for that; upgrade it, and until then make each change there, too"
                : "add share_changes to its connection_sync, and reload";
        results.add(result(peer, State.NOT_SHARING, reason));
      } else if (isReachable(peer)) {
        results.add(resultIfReachable.apply(peer));
      } else if (!peer.isSelf()) {
        results.add(result(peer, State.UNREACHABLE, peer.inbound().reason()));
      }
    }
    return results;
  }

  private static String siteOf(DirectorSummary summary) {
    return Objects.requireNonNullElse(summary.site(), "");
  }

  /**
   * Returns whether a peer may still respond. Either direction of the link is enough, because a
   * peer that has just started connects to us before we retry our connection to it.
   */
  private static boolean isReachable(Peer peer) {
    Duration behind = peer.outbound().behind();
    return !peer.connectAttempted()
        || peer.inbound().stage() != Stage.APART
        || (peer.outbound().stage() != Stage.APART
            && (behind == null || behind.toNanos() < SyncTiming.SILENCE_TIMEOUT_NANOS));
  }

  /**
   * Returns whether the peer has applied the command's changes, has skipped some, or does not know
   * them yet.
   */
  private PeerResult checkConfirmation(Peer peer, PendingCommand command) {
    SharedChangesReport peerChanges = changesOf(peer);
    DirectorSummary summary = peer.summary();
    if (peerChanges == null || summary == null) {
      return unconfirmed(peer);
    }
    ServiceNameLookup lookup = names.get();
    String problem = peerChanges.planeFault().isEmpty() ? null : peerChanges.planeFault();
    for (SharedChange change : command.changes) {

      if (isUnknownTo(peerChanges, change)) {
        if (change.value() != null) {
          problem =
              OverrideValueCodec.label(change.item(), lookup)
                  + " is not drained there, because its version of sluice needs an override for"
                  + " each service, and has room for 10000; upgrade it";
        }
        continue;
      }
      SharedChange peerChange = peerChanges.known().effectiveChange(change.item());
      if (peerChange == null || change.supersedes(peerChange)) {
        return unconfirmed(peer);
      }
      String skipReason = peerChanges.skipped().get(peerChange.item());
      if (peerChange.supersedes(change) && !Objects.equals(peerChange.value(), change.value())) {
        problem = OverrideValueCodec.describe(peerChange, lookup) + " has replaced it";
      } else if (skipReason != null) {
        problem = OverrideValueCodec.label(change.item(), lookup) + ": " + skipReason;
      }
    }
    return result(peer, problem == null ? State.APPLIED : State.SKIPPED, problem);
  }

  private static PeerResult unconfirmed(Peer peer) {
    return result(
        peer,
        State.UNCONFIRMED,
        "no answer within " + CONFIRMATION_TIMEOUT_NANOS / ClockReading.SECOND + " s");
  }

  private static PeerResult result(Peer peer, State state, @Nullable String reason) {
    String name =
        peer.summary() != null
            ? peer.summary().name()
            : peer.absence() == null ? null : peer.absence().name();
    return new PeerResult(Addresses.text(peer.address()), name, state, reason);
  }
}
