package dev.sluice.api.maintenance;

import dev.sluice.api.ChangeAnswer;
import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The answer to {@code switchover}.
 *
 * @param result {@code done}: the addresses have moved; {@code stays}: the command was carried out,
 *     and they are where they were; {@code refused}: nothing was done; {@code nobody}: no other
 *     director took them, so they are here again; {@code possible}: a dry run, which would have
 *     succeeded
 * @param instances that moved, or would have: the members of a sync group move together
 * @param master the router that has the addresses now; null: not known
 * @param tookMs from this director's last advert as MASTER to the new master's first advert; null:
 *     nothing moved
 * @param reason why it was refused, or nothing moved, with the remedy; null: it moved
 * @param connections which connections break, in a sentence; null: nothing, as far as is known
 * @param successor the director that a dry run would move the addresses to; null: not known
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record SwitchoverAnswer(
    MoveResult result,
    List<String> instances,
    @Nullable String master,
    @Nullable Double tookMs,
    @Nullable String reason,
    @Nullable String connections,
    @Nullable String successor)
    implements ChangeAnswer {

  /** Where no connection breaks. */
  public SwitchoverAnswer(
      MoveResult result,
      List<String> instances,
      @Nullable String master,
      @Nullable Double tookMs,
      @Nullable String reason) {
    this(result, instances, master, tookMs, reason, null, null);
  }

  @Override
  public @Nullable String refusal() {
    return result == MoveResult.REFUSED || result == MoveResult.NOBODY
        ? String.valueOf(reason)
        : null;
  }

  /** The same, with what the order breaks. */
  public SwitchoverAnswer with(@Nullable String breaks) {
    return new SwitchoverAnswer(result, instances, master, tookMs, reason, breaks, successor);
  }

  /** The same, with the director that would get the addresses. */
  public SwitchoverAnswer to(@Nullable String director) {
    return new SwitchoverAnswer(result, instances, master, tookMs, reason, connections, director);
  }
}
