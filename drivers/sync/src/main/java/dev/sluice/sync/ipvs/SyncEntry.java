package dev.sluice.sync.ipvs;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A connection or a persistence template, as it appears in a message of the IPVS sync protocol. All
 * three addresses have the same family.
 *
 * @param protocol the IP protocol number; 0 for the template of a firewall-mark service
 * @param flags the IPVS connection flags; bits without a constant here may be set, and are ignored
 * @param state the protocol-specific state number; for a template, 1 means assured
 * @param virtual the address to which the client connected; for the template of a firewall-mark
 *     service, the mark encoded as an address
 * @param mark the firewall mark; 0 if the service has none, or if the message has version 0, which
 *     omits the mark
 * @param timeoutSeconds the remaining lifetime; 0 for the default timeout of the state
 * @param sequence the offsets of the TCP sequence numbers; null if there are none
 * @param persistence the data that identifies a template's clients; null if their addresses
 *     identify them
 */
record SyncEntry(
    int protocol,
    int flags,
    int state,
    Endpoint client,
    Endpoint virtual,
    Endpoint server,
    long mark,
    int timeoutSeconds,
    @Nullable Sequence sequence,
    @Nullable Persistence persistence) {
  /** The bits of the flags that contain the forwarding method. */
  static final int METHOD_MASK = 0x7;

  static final int MASQUERADE = 0;
  static final int TUNNEL = 2;
  static final int DIRECT = 3;

  /**
   * The highest method number: packets bypass the servers, and go to their original destination.
   */
  static final int BYPASS = 4;

  /** Replies do not pass through the director. */
  static final int NO_OUTPUT = 0x80;

  static final int INACTIVE = 0x100;

  /** If either of these bits is set, {@link #sequence} is relevant. */
  static final int SEQUENCE = 0x600;

  /** The client's port is not known yet. */
  static final int NO_CLIENT_PORT = 0x800;

  static final int TEMPLATE = 0x1000;
  static final int ONE_PACKET = 0x2000;

  /** An address and a port. */
  record Endpoint(InetAddress address, int port) {}

  /**
   * The sequence number adjustment of one direction: the sequence number from which it applies, the
   * current offset, and the previous offset.
   */
  record Offsets(int initial, int delta, int previousDelta) {}

  /** The sequence number adjustments of both directions. */
  record Sequence(Offsets in, Offsets out) {}

  /**
   * The data of a persistence engine.
   *
   * @param engine the engine's name, such as {@code sip}
   * @param data a SIP Call-ID, with one character for each byte
   */
  record Persistence(String engine, String data) {}

  boolean hasFlag(int flag) {
    return (flags & flag) != 0;
  }

  boolean isTemplate() {
    return hasFlag(TEMPLATE);
  }
}
