package dev.sluice.lvs.connection;

import dev.sluice.lvs.ServiceTable.Timeouts;

/**
 * The state of an entry in the connection table, for TCP, UDP, SCTP and persistence templates. The
 * numbers, names and timeouts are those of IPVS, plus a few states that only sluice has.
 *
 * <p>Each constant has its number, its display name, its default timeout in seconds, and whether it
 * counts as an active connection. A number must never change its meaning, because the BPF programs
 * and other directors use it too.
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
  /** A UDP flow whose packets so far span less than half a second. */
  UDP_NEW(12, "UDP", 300, false),
  /** A TCP connection that has completed its handshake, but has shown no activity since. */
  ESTABLISHED_NEW(13, "ESTABLISHED", 900, true),
  /**
   * A template, which is the entry that keeps a persistent client on its server. Its real timeout
   * is the service's persistence timeout.
   */
  TEMPLATE(14, "NONE", 1_000_000, false),
  /** A template for which at least one connection was established. */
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
  /** An SCTP association that has completed its handshake, but has shown no activity since. */
  SCTP_ESTABLISHED_NEW(30, "ESTABLISHED", 900, true);

  private static final ConnectionState[] BY_NUMBER = values();

  private final int number;
  private final String displayName;
  private final int timeoutSeconds;
  private final boolean active;

  ConnectionState(int number, String displayName, int timeoutSeconds, boolean active) {
    this.number = number;
    this.displayName = displayName;
    this.timeoutSeconds = timeoutSeconds;
    this.active = active;
  }

  public static ConnectionState of(int number) {
    return number < BY_NUMBER.length ? BY_NUMBER[number] : NONE;
  }

  public int number() {
    return number;
  }

  /** Returns the name of the state as ipvsadm shows it. */
  public String displayName() {
    return displayName;
  }

  /**
   * Returns the idle timeout of an entry in this state, given the timeouts that {@code ipvsadm
   * --set} configures.
   */
  public int timeoutSeconds(Timeouts configured) {
    return switch (this) {
      case ESTABLISHED, ESTABLISHED_NEW -> configured.tcp();
      case FIN_WAIT -> configured.tcpFin();
      case UDP, UDP_NEW -> configured.udp();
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

  /** Returns whether the entry is a persistence template. */
  public boolean isTemplate() {
    return this == TEMPLATE || this == TEMPLATE_ASSURED;
  }

  /**
   * Returns whether an entry in this state can belong to the embryonic table, the separate table of
   * half-open connections. That is the case if the handshake is incomplete or was refused.
   */
  public boolean isEmbryonic() {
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
      default -> isRefused();
    };
  }

  /** Returns whether the handshake is in progress. */
  public boolean isHandshake() {
    return isEmbryonic() && !isRefused();
  }

  /**
   * Returns whether the server has refused the connection. This is meaningful only for an entry of
   * the embryonic (half-open) table.
   */
  public boolean isRefused() {
    return this == CLOSE || this == SCTP_REJECTED;
  }

  /** Returns whether an entry in this state counts as an active connection of its server. */
  public boolean active() {
    return active;
  }
}
