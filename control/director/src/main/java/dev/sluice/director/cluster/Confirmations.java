package dev.sluice.director.cluster;

import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.PeerResult.State;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.director.override.OverrideValues;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.ChangeSet;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChanges;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.machine.Timing;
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
 * The commands that wait for the peers. A peer has confirmed a change when it tells of that change
 * itself, which it does after its plane has got the table.
 */
final class Confirmations {
  /** More than a peer needs to reconnect, or to be found silent. */
  private static final long PATIENCE = Timing.SILENCE + Moment.SECOND;

  private final Peers peers;
  private final Supplier<NameLookup> names;
  private final Outbox out;
  private final List<Command> waiting = new ArrayList<>();

  private record Command(
      long number,
      ServiceChangesAnswer answer,
      List<SharedChange> changes,
      String site,
      long deadline) {}

  Confirmations(Peers peers, Supplier<NameLookup> names, Outbox out) {
    this.peers = peers;
    this.names = names;
    this.out = out;
  }

  /** What a peer tells of changes; null: it does not share them, or is not heard. */
  static @Nullable SharedChanges changesOf(Peer peer) {
    SharedChanges changes = peer.summary() == null ? null : peer.summary().changes();
    return changes != null && changes.enabled() ? changes : null;
  }

  void await(
      long number,
      ServiceChangesAnswer answer,
      List<SharedChange> changes,
      String site,
      Moment now) {
    waiting.add(new Command(number, answer, changes, site, now.nanos() + PATIENCE));
  }

  void reconcile(ChangeSet known, Moment now) {
    waiting.removeIf(command -> {
      for (SharedChange change : command.changes) {
        SharedChange last = known.decisive(change.item());
        if (last != null && last.terms().setAside()) {
          // A script must not go on to stop the server.
          String why = OverrideValues.whySetAside(last, names.get());
          out.add(
              new Effect.ChangeAnswered(
                  command.number,
                  new ServiceChangesAnswer(
                      command.answer.generation(),
                      /* dryRun= */ false,
                      why,
                      /* conflict= */ false,
                      List.of(),
                      /* note= */ null)));
          return true;
        }
      }
      Set<Item> items =
          command.changes.stream().map(SharedChange::item).collect(Collectors.toSet());
      List<PeerResult> results = results(items, command.site, peer -> confirmation(peer, command));
      boolean done =
          now.nanos() >= command.deadline
              || results.stream().noneMatch(peer -> peer.state() == State.UNCONFIRMED);
      if (done) {
        out.add(new Effect.ChangeAnswered(command.number, command.answer.withPeers(results)));
      }
      return done;
    });
  }

  long nextDeadline() {
    return waiting.isEmpty() ? Moment.NEVER : waiting.getFirst().deadline;
  }

  List<PeerResult> recipients(Set<Item> items, String site) {
    return results(items, site, peer -> result(peer, State.REACHABLE, null));
  }

  /** {@code reachable} gives the result of a peer that shares changes, or is about to say so. */
  private List<PeerResult> results(
      Set<Item> items, String site, Function<Peer, PeerResult> reachable) {
    ConnectionSync configured = peers.configured();
    if (configured != null && !peers.runs()) {
      String why = "connection_sync does not run here; make the change on each director";
      return configured.peers().stream()
          .map(address -> new PeerResult(Addresses.text(address), null, State.NOT_SHARING, why))
          .toList();
    }
    boolean allSites = items.stream().anyMatch(item -> item.site().equals(Item.ANY));
    List<PeerResult> results = new ArrayList<>();
    for (Peer peer : peers.all()) {
      DirectorSummary summary = peer.summary();
      if (summary != null && !allSites && !siteOf(summary).equals(site)) {
        continue;
      }
      if (changesOf(peer) == null && (summary != null || peer.taking().stage() == Stage.IN_STEP)) {
        String why =
            summary == null || summary.changes() == null
                ? "its version of sluice is too old for that; upgrade it, and until then make each change there, too"
                : "add share_changes to its connection_sync, and reload";
        results.add(result(peer, State.NOT_SHARING, why));
      } else if (isReachable(peer)) {
        results.add(reachable.apply(peer));
      } else if (!peer.isItself()) {
        results.add(result(peer, State.UNREACHABLE, peer.taking().reason()));
      }
    }
    return results;
  }

  private static String siteOf(DirectorSummary summary) {
    return Objects.requireNonNullElse(summary.site(), "");
  }

  /** A peer that has just started connects to us before we try it again. */
  private static boolean isReachable(Peer peer) {
    Duration behind = peer.giving().behind();
    return !peer.tried()
        || peer.taking().stage() != Stage.APART
        || (peer.giving().stage() != Stage.APART
            && (behind == null || behind.toNanos() < Timing.SILENCE));
  }

  private PeerResult confirmation(Peer peer, Command command) {
    SharedChanges theirs = changesOf(peer);
    DirectorSummary summary = peer.summary();
    if (theirs == null || summary == null) {
      return unconfirmed(peer);
    }
    NameLookup lookup = names.get();
    String problem = theirs.planeFault().isEmpty() ? null : theirs.planeFault();
    for (SharedChange change : command.changes) {
      if (change.item().aspect() == SharedChange.Aspect.BLOCK && !theirs.knowsBlocks()) {
        problem = change.value() == null ? problem : SharedChanges.WITHOUT_BLOCKS;
        continue;
      }
      SharedChange there = theirs.known().decisive(change.item());
      if (there == null || change.beats(there)) {
        return unconfirmed(peer);
      }
      String skipped = theirs.skipped().get(there.item());
      if (!Objects.equals(there.value(), change.value())) {
        problem = OverrideValues.text(there, lookup) + " has replaced it";
      } else if (skipped != null) {
        problem = OverrideValues.label(change.item(), lookup) + ": " + skipped;
      }
    }
    return result(peer, problem == null ? State.APPLIED : State.SKIPPED, problem);
  }

  private static PeerResult unconfirmed(Peer peer) {
    return result(peer, State.UNCONFIRMED, "no answer within " + PATIENCE / Moment.SECOND + " s");
  }

  private static PeerResult result(Peer peer, State state, @Nullable String reason) {
    String name =
        peer.summary() != null
            ? peer.summary().name()
            : peer.absence() == null ? null : peer.absence().name();
    return new PeerResult(Addresses.text(peer.address()), name, state, reason);
  }
}
