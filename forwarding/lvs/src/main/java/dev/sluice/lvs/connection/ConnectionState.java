package dev.sluice.lvs.connection;

import dev.sluice.lvs.ServiceTable.Timeouts;

/**
 * The states of an entry: numbers, names and times as IPVS has them, and some of our own. The
 * numbers never change their meaning: programs in the kernel and other directors know them.
 */
public enum ConnectionState {
  NONE(0, "NONE", 2, false),
  ESTABLISHED(1, "ESTABLISHED", 900, true),
  SYN_SENT(2, "SYN_SENT", 120, true),
  SYN_RECV(3, "SYN_RECV", 60, true),
  FIN_WAIT(4, "FIN_WAIT", 120, false),
  TIME_WAIT(5, "TIME_WAIT", 120, false),
  CLOSE(6, "CLOSE", 10, false),
  CLOSE_WAIT(7, "CLOSE_WAIT", 60, false),
  LAST_ACK(8, "LAST_ACK", 30, false),
  LISTEN(9, "LISTEN", 120, false),
  SYNACK(10, "SYNACK", 120, true),
  UDP(11, "UDP", 300, false),
  /** UDP, with packets of less than half a second. */
  UDP_NEW(12, "UDP", 300, false),
  /** Established, and that was its only sign of life. */
  ESTABLISHED_NEW(13, "ESTABLISHED", 900, true),
  /** A persistence template; its timeout is the service's. */
  TEMPLATE(14, "NONE", 1_000_000, false),
  /** A template, after one of its connections was established. */
  TEMPLATE_ASSURED(15, "ASSURED", 1_000_000, false),
  SCTP_NONE(16, "NONE", 2, false),
  SCTP_INIT1(17, "INIT1", 4, false),
  SCTP_INIT(18, "INIT", 61, false),
  SCTP_COOKIE_SENT(19, "C-SENT", 61, false),
  SCTP_COOKIE_REPLIED(20, "C-REPLIED", 61, false),
  SCTP_COOKIE_WAIT(21, "C-WAIT", 61, false),
  SCTP_COOKIE(22, "COOKIE", 61, false),
  SCTP_COOKIE_ECHOED(23, "C-ECHOED", 61, false),
  SCTP_ESTABLISHED(24, "ESTABLISHED", 900, true),
  SCTP_SHUTDOWN_SENT(25, "S-SENT", 61, false),
  SCTP_SHUTDOWN_RECEIVED(26, "S-RECEIVED", 61, false),
  SCTP_SHUTDOWN_ACK_SENT(27, "S-ACK-SENT", 61, false),
  SCTP_REJECTED(28, "REJECTED", 4, false),
  SCTP_CLOSED(29, "CLOSED", 61, false),
  /** Established, and that was its only sign of life. */
  SCTP_ESTABLISHED_NEW(30, "ESTABLISHED", 900, true);

  private static final ConnectionState[] BY_NUMBER = values();

  private final int number;
  private final String shown;
  private final int timeoutSeconds;
  private final boolean active;

  ConnectionState(int number, String shown, int timeoutSeconds, boolean active) {
    this.number = number;
    this.shown = shown;
    this.timeoutSeconds = timeoutSeconds;
    this.active = active;
  }

  public static ConnectionState of(int number) {
    return number < BY_NUMBER.length ? BY_NUMBER[number] : NONE;
  }

  public int number() {
    return number;
  }

  /** As ipvsadm shows it. */
  public String shown() {
    return shown;
  }

  /** The timeout of an entry in this state, with the times of {@code --set}. */
  public int timeoutSeconds(Timeouts set) {
    return switch (this) {
      case ESTABLISHED, ESTABLISHED_NEW -> set.tcp();
      case FIN_WAIT -> set.tcpFin();
      case UDP, UDP_NEW -> set.udp();
      case NONE,
          SYN_SENT,
          SYN_RECV,
          TIME_WAIT,
          CLOSE,
          CLOSE_WAIT,
          LAST_ACK,
          LISTEN,
          SYNACK,
          TEMPLATE,
          TEMPLATE_ASSURED,
          SCTP_NONE,
          SCTP_INIT1,
          SCTP_INIT,
          SCTP_COOKIE_SENT,
          SCTP_COOKIE_REPLIED,
          SCTP_COOKIE_WAIT,
          SCTP_COOKIE,
          SCTP_COOKIE_ECHOED,
          SCTP_ESTABLISHED,
          SCTP_SHUTDOWN_SENT,
          SCTP_SHUTDOWN_RECEIVED,
          SCTP_SHUTDOWN_ACK_SENT,
          SCTP_REJECTED,
          SCTP_CLOSED,
          SCTP_ESTABLISHED_NEW ->
          timeoutSeconds;
    };
  }

  /** Whether this is a persistence template. */
  public boolean template() {
    return this == TEMPLATE || this == TEMPLATE_ASSURED;
  }

  /** In the embryonic table: the handshake is not complete, or was refused. */
  public boolean begins() {
    return switch (this) {
      case SYN_RECV,
          SYN_SENT,
          SYNACK,
          SCTP_INIT1,
          SCTP_INIT,
          SCTP_COOKIE_SENT,
          SCTP_COOKIE_REPLIED,
          SCTP_COOKIE_WAIT,
          SCTP_COOKIE,
          SCTP_COOKIE_ECHOED ->
          true;
      default -> refused();
    };
  }

  /** In the embryonic table: the server refused. */
  public boolean refused() {
    return this == CLOSE || this == SCTP_REJECTED;
  }

  /** Whether it counts as an active connection. */
  public boolean active() {
    return active;
  }
}
