package dev.sluice.api.status;

/**
 * Why a client's attempt to connect to a service failed. {@link ClientCounts} has one counter for
 * each reason.
 */
public enum FailureReason {
  /** An {@code allow} or {@code deny} line, or a block, excludes the client. */
  DENIED("denied by allow, deny or a block"),
  /**
   * A limit on new connections, or the overload defense {@code drop_packet}, dropped the attempt.
   */
  LIMIT("dropped by a connection limit"),
  /** No server is up, or all are at their upper threshold. */
  NO_SERVER("dropped for lack of a server"),
  /** The server answered with a reset or an ICMP error. Only NAT and full NAT can see that. */
  REFUSED("refused by the server"),
  /** The handshake was not completed, or a UDP flow got no reply. */
  UNANSWERED("unanswered"),
  /** The director dropped the attempt for another reason, such as a port collision. */
  OTHER("dropped by the director");

  private final String description;

  FailureReason(String description) {
    this.description = description;
  }

  /**
   * Returns a phrase that follows a number in messages, as in {@code 9/s refused by the server}.
   */
  public String description() {
    return description;
  }
}
