package dev.sluice.director.handover;

/**
 * Something that clients would lose by a move, or that is not known yet.
 *
 * @param text a sentence part that names the director
 * @param remedy to follow the text, with its punctuation
 */
record Difference(Kind kind, String text, String remedy) {
  static final String SEE_STATUS = "; 'sluice status' on that director says why";

  /** What {@link MoveRule} tells apart. A service works if it is forwarded and has its quorum. */
  enum Kind {
    /** The successor cannot forward a working service. */
    FORWARDING,
    /** It lacks a working service, or its address. */
    SERVICE,
    /** It has no quorum in a working service, or none of those servers has passed its checks. */
    QUORUM,
    /** Not one service works there. */
    EVERYTHING,
    /** Some clients of a service would fail: a server is down, missing, extra or unchecked. */
    SERVER,
    /** The same for a server with connections, between two sites. Each may have its own servers. */
    REMOTE_SERVER,
    /** Its file lacks a rollout, whose change the services need not show. */
    REVISION,
    /** It lacks connections, as sync lags or its table is full. */
    CONNECTIONS,
    /** A program that serves the clients is down there. */
    PROGRAM,
    /** It cannot move a floating address. */
    FLOATING,
    /** An operator has drained it. */
    DRAINED,
    /** It is on standby after its own switchover. */
    STANDBY,
    /** A tracker has lowered its priority. */
    LOWERED,
    /** Unknown: one of the two has not reported its services yet. */
    NO_REPORT,
    /** Unknown: a server that both have is unchecked there, or in another state. That may pass. */
    DOUBT
  }

  Difference(Kind kind, String text) {
    this(kind, text, SEE_STATUS);
  }
}
