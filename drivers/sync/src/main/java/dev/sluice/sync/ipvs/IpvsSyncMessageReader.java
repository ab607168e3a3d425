package dev.sluice.sync.ipvs;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.ipvs.SyncEntry.Endpoint;
import dev.sluice.sync.ipvs.SyncEntry.Offsets;
import dev.sluice.sync.ipvs.SyncEntry.Persistence;
import dev.sluice.sync.ipvs.SyncEntry.Sequence;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses a message of the IPVS sync protocol, version 0 or 1, by the same rules as the kernel's
 * receiver (docs/development/ipvs.md#synchronisation):
 *
 * <ul>
 *   <li>A message with another sync ID or a wrong length is ignored.
 *   <li>A malformed entry ends the message, but the entries before it are used.
 *   <li>A well-formed entry that cannot be used is skipped.
 * </ul>
 *
 * <p>{@link IpvsSyncBackup} calls {@link #read} for each datagram. An instance holds the state of
 * one such call.
 */
final class IpvsSyncMessageReader {
  static final int HEADER_BYTES = 8;
  static final int V0_HEADER_BYTES = 4;
  static final int IPV4_ENTRY_BYTES = 36;
  static final int IPV6_ENTRY_BYTES = 72;
  static final int V0_ENTRY_BYTES = 24;
  static final int SEQUENCE_BYTES = 24;

  static final int TYPE_IPV6 = 1;
  static final int LENGTH_MASK = 0xfff;

  static final int OPTION_SEQUENCE = 1;
  static final int OPTION_DATA = 2;
  static final int OPTION_ENGINE = 3;

  /** A flag in an option's type: a receiver that does not know the option may ignore it. */
  private static final int OPTIONAL = 0x40;

  private static final int MAX_DATA_BYTES = 255;
  private static final int MAX_ENGINE_NAME_BYTES = 16;

  private static final int TCP_STATES = 11;
  private static final int UDP_STATES = 1;
  private static final int SCTP_STATES = 14;

  private final ByteBuffer in;
  private final List<SyncEntry> entries = new ArrayList<>();
  private final List<SyncDropReason> dropReasons = new ArrayList<>();

  private IpvsSyncMessageReader(ByteBuffer in) {
    this.in = in;
  }

  /**
   * The usable entries of a message, and the reasons why other entries, or the whole message, were
   * dropped.
   */
  record Message(List<SyncEntry> entries, List<SyncDropReason> dropReasons) {
    Message {
      entries = List.copyOf(entries);
      dropReasons = List.copyOf(dropReasons);
    }
  }

  /** Signals that the rest of a message cannot be parsed. */
  private static final class MalformedMessageException extends Exception {
    private static final long serialVersionUID = 1;

    MalformedMessageException() {
      super(
          "broken",
          /* cause= */ null,
          /* enableSuppression= */ false,
          /* writableStackTrace= */ false);
    }
  }

  /**
   * Parses a message.
   *
   * @param datagram the whole message, big-endian, from index 0 to the buffer's limit
   * @param syncId the local sync ID, or 0 to accept any
   */
  static Message read(ByteBuffer datagram, int syncId) {
    // In both versions, byte 1 of the header is the sync ID, and bytes 2 and 3 are the message's
    // length.
    int length = datagram.limit();
    if (length < V0_HEADER_BYTES || (datagram.getShort(2) & 0xffff) != length) {
      return new Message(List.of(), List.of(SyncDropReason.LENGTH));
    }
    if (syncId != 0 && (datagram.get(1) & 0xff) != syncId) {
      return new Message(List.of(), List.of(SyncDropReason.SYNC_ID));
    }
    var reader = new IpvsSyncMessageReader(datagram);
    try {
      if (isVersion1(datagram)) {
        reader.readVersion1();
      } else {
        reader.readVersion0();
      }
    } catch (MalformedMessageException _) {
      reader.dropReasons.add(SyncDropReason.BROKEN);
    }
    return new Message(reader.entries, reader.dropReasons);
  }

  /**
   * Returns whether a message has version 1. Its header has 0 in byte 0, the number of entries in
   * byte 4, the version in byte 5, and 0 in bytes 6 and 7. In version 0, the first byte is the
   * number of entries, which is never 0.
   */
  private static boolean isVersion1(ByteBuffer datagram) {
    return datagram.limit() >= HEADER_BYTES
        && datagram.get(0) == 0
        && datagram.get(5) == 1
        && datagram.getShort(6) == 0;
  }

  private void readVersion1() throws MalformedMessageException {
    int count = in.get(4) & 0xff;
    int offset = HEADER_BYTES;
    for (int i = 0; i < count; i++) {
      require(offset + IPV4_ENTRY_BYTES <= in.limit());
      // One 16-bit field holds the entry's version (4 bits) and its length (12 bits).
      int length = in.getShort(offset + 2) & LENGTH_MASK;
      int version = (in.getShort(offset + 2) & 0xffff) >>> 12;
      require(offset + length <= in.limit() && version == 0);
      readEntry(offset, offset + length);
      // Entries are aligned to 4 bytes.
      offset += (length + 3) & ~3;
    }
  }

  private static void require(boolean condition) throws MalformedMessageException {
    if (!condition) {
      throw new MalformedMessageException();
    }
  }

  /**
   * Parses an entry of version 1. Its fields, by offset, are: type (0), protocol (1), length (2),
   * flags (4), state (8), the ports of client, service and server (10, 12, 14), firewall mark (16),
   * timeout (20), and the three addresses (24). Options follow.
   */
  private void readEntry(int offset, int end) throws MalformedMessageException {
    int type = in.get(offset) & 0xff;
    boolean ipv6 = (type & TYPE_IPV6) != 0;
    require(ipv6 || type == 0);
    int optionsOffset = offset + (ipv6 ? IPV6_ENTRY_BYTES : IPV4_ENTRY_BYTES);
    require(optionsOffset <= end);
    Options parsed = readOptions(optionsOffset, end);
    int width = ipv6 ? 16 : 4;
    SyncEntry entry =
        new SyncEntry(
            in.get(offset + 1) & 0xff,
            in.getInt(offset + 4),
            in.getShort(offset + 8) & 0xffff,
            readEndpoint(offset + 24, width, offset + 10),
            readEndpoint(offset + 24 + width, width, offset + 12),
            readEndpoint(offset + 24 + 2 * width, width, offset + 14),
            in.getInt(offset + 16) & 0xffffffffL,
            clampSeconds(in.getInt(offset + 20)),
            parsed.sequence,
            parsed.data == null || parsed.engine == null
                ? null
                : new Persistence(parsed.engine, parsed.data));
    if (parsed.unknown) {
      dropReasons.add(SyncDropReason.OPTION);
    } else if (parsed.data != null && parsed.engine == null) {
      dropReasons.add(SyncDropReason.PERSISTENCE);
    } else {
      addIfUsable(entry);
    }
  }

  /** Converts an unsigned number of seconds from a message, and limits it to the largest int. */
  private static int clampSeconds(int unsigned) {
    return unsigned < 0 ? Integer.MAX_VALUE : unsigned;
  }

  private Endpoint readEndpoint(int addressOffset, int width, int portOffset) {
    return new Endpoint(readAddress(addressOffset, width), in.getShort(portOffset) & 0xffff);
  }

  private InetAddress readAddress(int offset, int width) {
    return width == 4
        ? Addresses.ofBits(in.getInt(offset))
        : Addresses.ofHalves(in.getLong(offset), in.getLong(offset + 8));
  }

  /**
   * The options that follow an entry. {@code unknown} is set if one of them is mandatory but not
   * supported.
   */
  private static final class Options {
    private @Nullable Sequence sequence;
    private @Nullable String data;
    private @Nullable String engine;
    private boolean unknown;
  }

  private Options readOptions(int from, int end) throws MalformedMessageException {
    var parsed = new Options();
    int offset = from;
    while (offset < end && !parsed.unknown) {
      require(offset + 2 <= end);
      int type = in.get(offset) & 0xff;
      int length = in.get(offset + 1) & 0xff;
      offset += 2;
      require(length > 0 && offset + length <= end);
      switch (type & ~OPTIONAL) {
        case OPTION_SEQUENCE -> {
          require(length == SEQUENCE_BYTES && parsed.sequence == null);
          parsed.sequence = readSequence(offset);
        }
        case OPTION_DATA -> {
          require(length <= MAX_DATA_BYTES && parsed.data == null);
          parsed.data = readText(offset, length);
        }
        case OPTION_ENGINE -> {
          require(length <= MAX_ENGINE_NAME_BYTES && parsed.engine == null);
          parsed.engine = readText(offset, length);
        }
        default -> parsed.unknown = (type & OPTIONAL) == 0;
      }
      offset += length;
    }
    return parsed;
  }

  private Sequence readSequence(int offset) {
    return new Sequence(readOffsets(offset), readOffsets(offset + SEQUENCE_BYTES / 2));
  }

  private Offsets readOffsets(int offset) {
    return new Offsets(in.getInt(offset), in.getInt(offset + 4), in.getInt(offset + 8));
  }

  private String readText(int offset, int length) {
    byte[] bytes = new byte[length];
    in.get(offset, bytes);
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  /**
   * Parses a message of version 0. The fields of an entry, by offset, are: protocol (1), the ports
   * of client, service and server (2, 4, 6), their addresses (8, 12, 16), flags (20) and state
   * (22). Its sequence data is skipped, because it is in the sender's byte order, which the message
   * does not state.
   */
  private void readVersion0() throws MalformedMessageException {
    int count = in.get(0) & 0xff;
    int offset = V0_HEADER_BYTES;
    for (int i = 0; i < count; i++) {
      require(offset + V0_ENTRY_BYTES <= in.limit());
      int flags = in.getShort(offset + 20) & 0xffff;
      int next = offset + V0_ENTRY_BYTES + ((flags & SyncEntry.SEQUENCE) == 0 ? 0 : SEQUENCE_BYTES);
      require(next <= in.limit());
      addIfUsable(
          new SyncEntry(
              in.get(offset + 1) & 0xff,
              flags,
              in.getShort(offset + 22) & 0xffff,
              readEndpoint(offset + 8, 4, offset + 2),
              readEndpoint(offset + 12, 4, offset + 4),
              readEndpoint(offset + 16, 4, offset + 6),
              0,
              0,
              null,
              null));
      offset = next;
    }
  }

  private void addIfUsable(SyncEntry entry) {
    SyncDropReason dropReason = findDropReason(entry);
    if (dropReason == null) {
      entries.add(entry);
    } else {
      dropReasons.add(dropReason);
    }
  }

  private static @Nullable SyncDropReason findDropReason(SyncEntry entry) {
    if (entry.hasFlag(SyncEntry.ONE_PACKET)) {
      return SyncDropReason.ONE_PACKET;
    }
    if ((entry.flags() & SyncEntry.METHOD_MASK) > SyncEntry.BYPASS) {
      return SyncDropReason.METHOD;
    }
    if (entry.isTemplate()) {
      return null;
    }
    int states = stateCount(entry.protocol());
    return states == 0
        ? SyncDropReason.PROTOCOL
        : entry.state() < states ? null : SyncDropReason.STATE;
  }

  /**
   * Returns the number of states that IPVS has for a protocol, or 0 if the protocol is not load
   * balanced.
   */
  private static int stateCount(int protocol) {
    for (Protocol p : Protocol.values()) {
      if (p.number() == protocol) {
        return switch (p) {
          case TCP -> TCP_STATES;
          case UDP -> UDP_STATES;
          case SCTP -> SCTP_STATES;
        };
      }
    }
    return 0;
  }
}
