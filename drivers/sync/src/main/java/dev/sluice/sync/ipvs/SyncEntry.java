package dev.sluice.sync.ipvs;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A connection, or a persistence template, as a message of IPVS has it. All three addresses are of
 * one family.
 *
 * @param protocol IP's number; 0: a template of a service by firewall mark
 * @param flags see the constants; others may be set and say nothing
 * @param state the protocol's own number; of a template 1: assured
 * @param virtual where the client connected to; of a mark's template the mark as an address
 * @param mark 0: not of a service by firewall mark, or of version 0, which does not say it
 * @param timeoutSeconds 0: the state's
 * @param sequence offsets in TCP's sequence numbers; null: none
 * @param persistence identifies the template's clients; null: their addresses do
 */
record SyncEntry(
    int protocol,
    int flags,
    int state,
    Place client,
    Place virtual,
    Place server,
    long mark,
    int timeoutSeconds,
    @Nullable Sequence sequence,
    @Nullable Persistence persistence) {
  /** The bits of the forwarding method. */
  static final int METHOD = 0x7;

  static final int MASQUERADE = 0;
  static final int TUNNEL = 2;
  static final int DIRECT = 3;

  /** The highest method: past the table, to the original destination. */
  static final int BYPASS = 4;

  /** Answers do not pass the director. */
  static final int NO_OUTPUT = 0x80;

  static final int INACTIVE = 0x100;

  /** Either bit: {@link #sequence} matters. */
  static final int SEQUENCE = 0x600;

  /** The client's port is not known yet. */
  static final int NO_CLIENT_PORT = 0x800;

  static final int TEMPLATE = 0x1000;
  static final int ONE_PACKET = 0x2000;

  /** One end of a connection. */
  record Place(InetAddress address, int port) {}

  /**
   * Offsets of one direction: the sequence number where they began, the present and the previous
   * offset.
   */
  record Offsets(int initial, int delta, int previousDelta) {}

  /** The offsets of both directions. */
  record Sequence(Offsets in, Offsets out) {}

  /**
   * The data of a persistence engine.
   *
   * @param engine {@code sip}
   * @param data a Call-ID, each byte a character
   */
  record Persistence(String engine, String data) {}

  boolean has(int flag) {
    return (flags & flag) != 0;
  }

  boolean template() {
    return has(TEMPLATE);
  }
}
