package dev.sluice.rollout;

import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A director that takes part in a rollout: it is locked, and has validated the new files. {@link
 * RolloutPreflight} creates the participants, and the later checks read them.
 *
 * @param member the director's name and address
 * @param state its state before the change
 * @param offered its report on the new files
 * @param getsNewKey whether the rollout replaces its sync key
 */
record RolloutParticipant(
    Member member, Step.State state, Step.Offered offered, boolean getsNewKey) {
  RolloutParticipant(Member member, Step.State state, Step.Offered offered) {
    this(member, state, offered, false);
  }

  /** Returns a copy that is marked to get a new sync key. */
  RolloutParticipant withNewKey() {
    return new RolloutParticipant(member, state, offered, true);
  }

  String name() {
    return member.name();
  }

  ChangePreview preview() {
    return offered.preview();
  }

  /** Returns the number of the last rollout that this director took part in, or 0. */
  long lastNumber() {
    return Optional.ofNullable(state.last()).map(LastRollout::number).orElse(0L);
  }

  boolean lacksKey() {
    return preview().keyFile() != null && offered.key() == null;
  }

  /** Returns the paths of the referenced files that the rollout copies to this director. */
  List<String> copiedPaths() {
    return offered.effects().copied().stream().map(this::path).toList();
  }

  /** Returns whether a message is about a missing file that the rollout copies to this director. */
  boolean isFixedByCopy(String message) {
    return copiedPaths().stream().anyMatch(path -> preview().reportsMissing(message, path));
  }

  boolean hasChanges() {
    return !copiedPaths().isEmpty()
        || lacksKey()
        || getsNewKey
        || !offered.replaced().isEmpty()
        || !preview().changes().isEmpty();
  }

  /**
   * Returns whether the director's connection sync already uses the key file that the new files
   * name.
   */
  boolean usesKey() {
    return offered.key() != null && Objects.equals(state.running().keyFile(), preview().keyFile());
  }

  /**
   * Returns the address that this participant's running file has for the given director, or empty
   * unless the new files change that address.
   */
  Optional<String> formerAddressOf(Member director) {
    return state.running().members().stream()
        .filter(old -> old.name().equals(director.name()) && !old.equals(director))
        .map(Member::address)
        .findFirst();
  }

  /**
   * Returns whether at least one of the two directors lists the other in its running cluster block.
   * This is false for separate clusters that the change joins.
   */
  boolean sharesClusterWith(RolloutParticipant other) {
    return listsInCluster(other) || other.listsInCluster(this);
  }

  boolean listsInCluster(RolloutParticipant other) {
    return state.running().members().stream()
        .anyMatch(m -> m.name().equals(other.name()) || m.address().equals(other.member.address()));
  }

  /** Returns the path of the named file on this director. */
  String path(String file) {
    return state.running().path(file);
  }
}
