package dev.sluice.api.override;

import dev.sluice.api.ChangeAnswer;
import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What came of {@link ServiceChanges}.
 *
 * @param generation that is active now
 * @param dryRun nothing was changed
 * @param refused why nothing was changed; null: it was, or would be
 * @param conflict refused, as another generation is active than the one that the client has seen
 * @param changes in sentences; empty: everything was like that before
 * @param note what the operator has to know besides; null: nothing
 * @param peers the directors that the changes go to; null: they are not shared
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServiceChangesAnswer(
    long generation,
    boolean dryRun,
    @Nullable String refused,
    boolean conflict,
    List<String> changes,
    @Nullable String note,
    @Nullable List<PeerResult> peers)
    implements ChangeAnswer {
  public ServiceChangesAnswer {
    changes = List.copyOf(changes);
  }

  /** Of changes that are not shared. */
  public ServiceChangesAnswer(
      long generation,
      boolean dryRun,
      @Nullable String refused,
      boolean conflict,
      List<String> changes,
      @Nullable String note) {
    this(generation, dryRun, refused, conflict, changes, note, null);
  }

  /** The same with the results of the peers, and a note of each that lacks the changes. */
  public ServiceChangesAnswer withPeers(List<PeerResult> results) {
    var answer =
        new ServiceChangesAnswer(generation, dryRun, refused, conflict, changes, note, results);
    for (PeerResult peer : results) {
      answer = answer.with(peer.warning());
    }
    return answer;
  }

  @Override
  public @Nullable String refusal() {
    return refused;
  }

  /** The same with a further note; null: none. */
  public ServiceChangesAnswer with(@Nullable String other) {
    String both = note == null ? other : other == null ? note : note + "\n" + other;
    return new ServiceChangesAnswer(generation, dryRun, refused, conflict, changes, both, peers);
  }
}
