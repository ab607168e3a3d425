package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A VRRP instance.
 *
 * @param state {@code INIT}, {@code BACKUP}, {@code MASTER}, {@code FAULT}
 * @param priorityTerms how the effective priority comes about: "base 100", "-20 script chk"
 * @param master address of the current master; null: unknown
 * @param since ISO-8601, UTC: in this state since
 * @param cause why it is in this state
 * @param faults reasons of FAULT, in words
 * @param source the source address of its adverts; null: none
 * @param masterPriority the priority in the master's adverts; 0: none was received, or the master
 *     has resigned
 * @param preempt whether it preempts a running master with a lower priority
 * @param group its sync group; null: none
 * @param timerMs until the next deadline: advert (MASTER), Master_Down (BACKUP); null: none
 * @param preemptDelayMs what is left of preempt_delay; null: none runs
 * @param waitsForGroup its timer expired and the sync group is not ready
 * @param trackers what it tracks
 * @param history its last changes of state, the newest first
 * @param decisions the chain that led to its state, the oldest first
 * @param lease of its addresses
 * @param standsBackSince ISO-8601, UTC: {@code sluice switchover} made it leave MASTER, and it does
 *     not preempt a running master; null: it does what its configuration says
 * @param copies of its adverts, on the sync port; null: there is no connection sync, or the daemon
 *     is older
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record VrrpReport(
    String name,
    InstanceState state,
    int vrid,
    int version,
    @Nullable String interfaceName,
    int priority,
    int effectivePriority,
    List<String> priorityTerms,
    List<String> vips,
    @Nullable String master,
    String since,
    String cause,
    List<String> faults,
    Map<String, Long> counters,
    @Nullable String source,
    int masterPriority,
    boolean preempt,
    @Nullable String group,
    @Nullable Long timerMs,
    @Nullable Long preemptDelayMs,
    boolean waitsForGroup,
    List<Tracker> trackers,
    List<Transition> history,
    List<Decision> decisions,
    Lease lease,
    @Nullable String standsBackSince,
    @Nullable AdvertCopies copies) {

  /**
   * The copies of an instance's adverts, which directors send each other over UDP.
   *
   * @param port the sync port
   * @param unavailable why the instance has no copies; null: it has them
   * @param answering the peers that exchange copies with it
   * @param silent the peers that get its copies, but do not answer
   * @param onlyFrom the routers whose adverts arrive only as copies
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record AdvertCopies(
      int port,
      @Nullable String unavailable,
      List<String> answering,
      List<String> silent,
      List<String> onlyFrom) {}

  /**
   * A decision of the state machine, also one that changed nothing.
   *
   * @param at ISO-8601, UTC
   * @param state the one decided for
   * @param text the reason, as a phrase
   * @param priority our effective priority then
   * @param terms how that priority was calculated, in words
   * @param other the other router that influenced the decision; null: none
   * @param otherPriority its priority; 0 also when it left
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Decision(
      String at,
      InstanceState state,
      String text,
      int priority,
      String terms,
      @Nullable String other,
      int otherPriority) {}

  /**
   * {@code vip_lease}.
   *
   * @param seconds how long the kernel keeps an address that the daemon no longer renews; 0:
   *     forever
   * @param runs whether the lease is active; it starts when another router of the group has been
   *     seen
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Lease(int seconds, boolean runs) {}

  /**
   * An object that an instance tracks.
   *
   * @param kind {@code script}, {@code interface}, {@code file}, {@code process}, {@code program},
   *     {@code bfd}
   * @param weight 0: when it is bad, the instance is in FAULT
   * @param standing {@code up}, {@code down}, {@code pending}, {@code unknown}, or a file's number
   * @param term what it adds to the priority now
   * @param fused a BFD session whose time-out ends the wait for the master; without weight it is no
   *     fault
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Tracker(
      TrackerKind kind,
      String name,
      int weight,
      String standing,
      String evidence,
      int term,
      boolean fused) {
    /** Whether it fails. A file has a number instead, and never does. */
    public boolean isDown() {
      return standing.equals("down");
    }

    /** Whether its first result is awaited. */
    public boolean isPending() {
      return standing.equals("pending");
    }

    /** Whether nothing is known of it, and nobody waits for a result. */
    public boolean isUnknown() {
      return standing.equals("unknown");
    }
  }

  /**
   * A change of state.
   *
   * @param at ISO-8601, UTC
   * @param terms the priority's sum, then
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Transition(
      String at, InstanceState from, InstanceState to, String cause, int priority, String terms) {}
}
