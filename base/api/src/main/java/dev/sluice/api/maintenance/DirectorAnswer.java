package dev.sluice.api.maintenance;

import dev.sluice.api.ChangeAnswer;
import dev.sluice.api.status.RouteState;
import io.avaje.jsonb.Json;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The answer to {@code drain director}.
 *
 * @param result {@code done}; {@code begun}: the other directors were notified, and are taking
 *     over; {@code possible}: all could go; {@code refused}: nothing was done; {@code nobody}: some
 *     addresses are here again, as no other director took them; {@code stays}: the command was
 *     carried out, and all addresses are where they were
 * @param moves one for each instance or sync group with addresses here, with the same words; of a
 *     refusal only those that cannot go
 * @param reason why it was refused as a whole, or why clients still come; null: each move has its
 *     own, or it was not
 * @param connections what happens to those that the other directors do not know, and what a forced
 *     command breaks, in a sentence; null: nothing
 * @param announced the addresses that are announced to routers; of a refusal only those that cannot
 *     go
 * @param note why the next daemon would not know of the command; null: it would
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record DirectorAnswer(
    MoveResult result,
    List<SwitchoverAnswer> moves,
    @Nullable String reason,
    @Nullable String connections,
    List<Announced> announced,
    @Nullable String note)
    implements ChangeAnswer {
  public DirectorAnswer {
    moves = List.copyOf(moves);
    // A daemon may be older than the command.
    announced = announced == null ? List.of() : List.copyOf(announced);
  }

  @Override
  public @Nullable String refusal() {
    if (result != MoveResult.REFUSED && result != MoveResult.NOBODY) {
      return null;
    }
    var reasons = new ArrayList<String>();
    moves.stream()
        .filter(move -> move.reason() != null)
        .forEach(move -> reasons.add(String.join(", ", move.instances()) + ": " + move.reason()));
    announced.stream()
        .filter(one -> one.obstacle() != null)
        .forEach(one -> reasons.add(one.address() + ": " + one.obstacle()));
    if (reason != null) {
      reasons.add(reason);
    }
    return String.join("; ", reasons);
  }

  /** This answer to {@code drain site}, after a wait for the clients of that site. */
  public DirectorAnswer after(String site, ServerWaitAnswer clients) {
    var reasons = new ArrayList<String>();
    if (reason != null && result == MoveResult.DONE) {
      reasons.add(reason);
    }
    reasons.addAll(clients.waitingFor());
    reasons.addAll(clients.notes());
    if (!clients.done() && !clients.futile()) {
      reasons.add("the drain stays active until 'sluice undrain site " + site + "'");
    }
    return new DirectorAnswer(
        clients.done() ? MoveResult.DONE : MoveResult.NOBODY,
        moves,
        reasons.isEmpty() ? null : String.join("; ", reasons),
        connections,
        announced,
        note);
  }

  /** Without a note. */
  public DirectorAnswer(
      MoveResult result,
      List<SwitchoverAnswer> moves,
      @Nullable String reason,
      @Nullable String connections,
      List<Announced> announced) {
    this(result, moves, reason, connections, announced, null);
  }

  /** An answer about the order as a whole. */
  public static DirectorAnswer of(MoveResult result, @Nullable String reason) {
    return new DirectorAnswer(result, List.of(), reason, null, List.of(), null);
  }

  /**
   * An announced address.
   *
   * @param state its route class after the command, or {@code withdrawn}; of an undrain that is
   *     only tried, the present one
   * @param others the directors that announce it as up or backup
   * @param obstacle why its clients may suffer, with the remedy; null: they do not
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Announced(
      String address, RouteState state, List<String> others, @Nullable String obstacle) {}
}
