package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import java.util.Objects;

/** A director that is locked, and has checked the new files. */
record Participant(Member member, Step.State state, Step.Offered offered) {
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
    return lacksKey() || !offered.replaced().isEmpty() || !preview().changes().isEmpty();
  }

  /** Whether it already shares connections with the key that the new files name. */
  boolean usesKey() {
    return offered.key() != null && Objects.equals(state.running().keyFile(), preview().keyFile());
  }

  /** Where it has the file with this name. */
  String path(String file) {
    return state.running().path(file);
  }
}
