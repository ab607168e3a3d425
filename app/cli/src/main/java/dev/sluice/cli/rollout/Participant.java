package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import java.util.Objects;
import java.util.Optional;

/** A director that is locked, and has checked the new files. */
record Participant(Member member, Step.State state, Step.Offered offered, boolean getsNewKey) {
  Participant(Member member, Step.State state, Step.Offered offered) {
    this(member, state, offered, false);
  }

  /** The same with a key file that is to be replaced. */
  Participant withNewKey() {
    return new Participant(member, state, offered, true);
  }

  String name() {
    return member.name();
  }

  ChangePreview preview() {
    return offered.preview();
  }

  boolean lacksKey() {
    return preview().keyFile() != null && offered.key() == null;
  }

  boolean changes() {
    return lacksKey()
        || getsNewKey
        || !offered.replaced().isEmpty()
        || !preview().changes().isEmpty();
  }

  /** Whether it already shares connections with the key that the new files name. */
  boolean usesKey() {
    return offered.key() != null && Objects.equals(state.running().keyFile(), preview().keyFile());
  }

  /** The address that its running file has for a director, if the new files have another. */
  Optional<String> formerAddressOf(Member director) {
    return state.running().members().stream()
        .filter(old -> old.name().equals(director.name()) && !old.equals(director))
        .map(Member::address)
        .findFirst();
  }

  /** False: each of them runs the file of a cluster without the other, as separate sites do. */
  boolean sharesClusterWith(Participant other) {
    return names(other) || other.names(this);
  }

  private boolean names(Participant other) {
    return state.running().members().stream()
        .anyMatch(m -> m.name().equals(other.name()) || m.address().equals(other.member.address()));
  }

  /** Where it has the file with this name. */
  String path(String file) {
    return state.running().path(file);
  }
}
