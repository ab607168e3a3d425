package dev.sluice.announce;

import dev.sluice.linux.Advice;

/**
 * One precondition for announcing a VIP to routers, with its current result. An example is that the
 * data plane is attached. The director evaluates the conditions, and {@link AnnouncedAddress}
 * derives the route class from them.
 *
 * @param name a short identifier, such as {@code plane}, {@code table}, {@code quorum} or {@code
 *     connections}
 * @param text the evidence for the result
 * @param remedy how to fix an unmet condition, or empty if there is no advice
 */
public record AnnounceCondition(String name, Effect effect, String text, Advice remedy) {
  /** Creates a condition whose remedy is plain text. */
  public AnnounceCondition(String name, Effect effect, String text, String remedy) {
    this(name, effect, text, Advice.plain(remedy));
  }

  /** Creates a condition without a remedy. */
  public AnnounceCondition(String name, Effect effect, String text) {
    this(name, effect, text, "");
  }

  /** The result of a condition and its effect on the address, in order of increasing severity. */
  public enum Effect {
    /** The condition is met. */
    MET,
    /**
     * The result is not known yet. The address is neither announced, upgraded nor withdrawn for it.
     */
    PENDING,
    /**
     * This director serves its clients worse than it should, but better than a drained site. The
     * address gets {@link RouteClass#BACKUP}.
     */
    LIMITED,
    /**
     * This director can serve clients, but others may serve them better. The address gets {@link
     * RouteClass#DRAIN}.
     */
    DEGRADED,
    /**
     * No server that is known to be alive accepts new clients. The address gets {@link
     * RouteClass#LAST}.
     */
    EXHAUSTED,
    /** This director cannot serve any client. The address is withdrawn at once. */
    FAILED
  }
}
