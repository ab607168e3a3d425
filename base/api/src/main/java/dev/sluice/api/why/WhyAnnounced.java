package dev.sluice.api.why;

import dev.sluice.api.event.Event;
import dev.sluice.api.status.AnnounceReport;
import dev.sluice.api.status.RouteState;
import dev.sluice.api.status.StatusReport;
import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The answer to {@code why vip} for an address that is announced to routers.
 *
 * @param announced the address and its state
 * @param chain the conditions: {@code plane}, {@code table}, {@code quorum}, {@code connections},
 *     {@code drain}, {@code hold_up}, and {@code kernel} if that refuses; then {@code export} and
 *     {@code others}, which decide nothing
 * @param history the last changes, the newest first
 * @param signs that its clients are not served
 * @param earlier its changes of state before this daemon started, the newest first; null: an older
 *     daemon does not keep them
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record WhyAnnounced(
    AnnounceReport.Address announced,
    List<Why.Term> chain,
    List<Change> history,
    List<StatusReport.Symptom> signs,
    @Nullable List<Event> earlier)
    implements WhyAnswer {
  /** Without earlier events. */
  public WhyAnnounced(
      AnnounceReport.Address announced,
      List<Why.Term> chain,
      List<Change> history,
      List<StatusReport.Symptom> signs) {
    this(announced, chain, history, signs, null);
  }

  /** The same after these events. */
  public WhyAnnounced after(List<Event> events) {
    return new WhyAnnounced(announced, chain, history, signs, events);
  }

  /**
   * A change of an announced address's state.
   *
   * @param at ISO-8601, UTC
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Change(String at, RouteState from, RouteState to, String cause) {}
}
