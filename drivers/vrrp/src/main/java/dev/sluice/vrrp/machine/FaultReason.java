package dev.sluice.vrrp.machine;

/**
 * A reason why an instance cannot be MASTER, such as a down interface or a failed script.
 *
 * <p>An instance is in FAULT while it has at least one reason that is not {@link #isPending}. A
 * pending reason only means that a first result is awaited: a pending script or program keeps the
 * instance in INIT, and {@link Kind#PLANE_PENDING} keeps it in BACKUP.
 *
 * @param subject the name of what has failed, such as the interface, the script or the other sync
 *     group member. For {@code SOCKET_FAILED} and {@code NOT_SUPPORTED} it is the complete message.
 */
public record FaultReason(Kind kind, String subject) implements Comparable<FaultReason> {

  /** The kinds of reason. {@link FaultReason#description} has the meaning of each. */
  public enum Kind {
    INTERFACE_MISSING,
    INTERFACE_DOWN,
    INTERFACE_DELAYED,
    NO_ADDRESS,
    NO_ADDRESS_IPV6,
    SOURCE_ADDRESS_MISSING,
    SOURCE_ADDRESS_TENTATIVE,
    SOURCE_ADDRESS_DUPLICATE,
    SOCKET_FAILED,
    TRACKED_INTERFACE_DOWN,
    SCRIPT_FAILED,
    SCRIPT_PENDING,
    PROGRAM_PENDING,
    PLANE_PENDING,
    PLANE_MISSING,
    TRACKED_FILE,
    TRACKED_PROCESS,
    TRACKED_PROGRAM,
    TRACKED_BFD,
    SYNC_GROUP,
    NOT_SUPPORTED
  }

  /**
   * Returns whether this is a fault of the instance itself, as opposed to a pending result or a
   * fault passed on by its sync group.
   */
  public boolean isOwnFault() {
    return kind != Kind.SYNC_GROUP && !isPending();
  }

  /** Returns whether this is not a failure, but a first result that is awaited at startup. */
  public boolean isPending() {
    return kind == Kind.SCRIPT_PENDING
        || kind == Kind.PROGRAM_PENDING
        || kind == Kind.PLANE_PENDING;
  }

  /** Returns the reason as a phrase, such as "interface eth0 is down". */
  public String description() {
    return switch (kind) {
      case INTERFACE_MISSING -> "interface " + subject + " does not exist";
      case INTERFACE_DOWN -> "interface " + subject + " is down";
      case INTERFACE_DELAYED ->
          "interface " + subject + " is up, and waits for interface_up_down_delays";
      case NO_ADDRESS -> "interface " + subject + " has no IPv4 address";
      case NO_ADDRESS_IPV6 -> "interface " + subject + " has no usable IPv6 address of its own";
      case SOURCE_ADDRESS_MISSING -> "source address " + subject + " is not configured here";
      case SOURCE_ADDRESS_TENTATIVE ->
          "source address "
              + subject
              + " cannot be used yet: duplicate address detection is running";
      case SOURCE_ADDRESS_DUPLICATE ->
          "source address " + subject + " cannot be used: another machine on the link has it, too";
      case SOCKET_FAILED -> subject;
      case TRACKED_INTERFACE_DOWN -> "tracked interface " + subject + " is down";
      case SCRIPT_FAILED -> "script " + subject + " fails";
      case SCRIPT_PENDING -> "script " + subject + " has not run yet";
      case PLANE_PENDING -> "the forwarding plane is being loaded";
      case PLANE_MISSING -> "the forwarding plane does not serve its addresses";
      case TRACKED_FILE -> "track_file " + subject + " signals a fault";
      case TRACKED_PROCESS ->
          "vrrp_track_process " + subject + " does not find the required number of processes";
      case PROGRAM_PENDING -> "program " + subject + " has not been checked yet";
      case TRACKED_PROGRAM -> "program " + subject + " is down";
      case TRACKED_BFD -> "BFD session " + subject + " is down";
      case SYNC_GROUP -> "sync group member " + subject + " is in FAULT";
      case NOT_SUPPORTED -> subject;
    };
  }

  @Override
  public int compareTo(FaultReason other) {
    int byKind = kind.compareTo(other.kind);
    return byKind != 0 ? byKind : subject.compareTo(other.subject);
  }
}
