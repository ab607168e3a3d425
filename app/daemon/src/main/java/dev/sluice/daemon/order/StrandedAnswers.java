package dev.sluice.daemon.order;

import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.daemon.vrrp.StrandedConnections;
import dev.sluice.director.port.Order;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Adds the connections of tracked programs to the answers of {@code switchover} and {@code drain
 * director}. The director knows only the connections that it forwards.
 */
final class StrandedAnswers {
  private static final Set<MoveResult> MOVING =
      Set.of(MoveResult.DONE, MoveResult.BEGUN, MoveResult.POSSIBLE);

  private final StrandedConnections stranded;
  private final boolean back;
  private final StrandedConnections.Count before;

  private StrandedAnswers(StrandedConnections stranded, boolean back) {
    this.stranded = stranded;
    this.back = back;
    this.before = stranded.count();
  }

  /** Counts the connections, runs the order, and completes its outcome. */
  static Order.Outcome around(
      Order order, StrandedConnections stranded, Supplier<Order.Outcome> run) {
    return switch (order) {
      case Order.Switchover it ->
          new StrandedAnswers(stranded, it.order().back()).complete(run.get());
      case Order.DrainDirector it ->
          new StrandedAnswers(stranded, it.order().back()).complete(run.get());
      default -> run.get();
    };
  }

  private Order.Outcome complete(Order.Outcome outcome) {
    return switch (outcome) {
      case Order.Failed _ -> outcome;
      case Order.Switched(SwitchoverAnswer a) ->
          new Order.Switched(a.with(append(a.connections(), List.of(a))));
      case Order.Drained(DirectorAnswer a) ->
          new Order.Drained(
              new DirectorAnswer(
                  a.result(),
                  a.moves(),
                  a.reason(),
                  append(a.connections(), a.moves()),
                  a.announced(),
                  a.note()));
    };
  }

  private @Nullable String append(@Nullable String forwarded, List<SwitchoverAnswer> moves) {
    List<SwitchoverAnswer> moving =
        moves.stream().filter(move -> MOVING.contains(move.result())).toList();
    Set<InetAddress> vips =
        stranded.addressesOf(moving.stream().flatMap(move -> move.instances().stream()).toList());
    if (vips.isEmpty()) {
      return forwarded;
    }
    boolean happened = moving.stream().allMatch(move -> move.result() == MoveResult.DONE);
    String text =
        back
            ? StrandedText.arriving(vips, happened)
            : StrandedText.leaving(
                vips, happened ? stranded.afterResets(before) : before, happened);
    return forwarded == null ? text : forwarded + "; " + text;
  }
}
