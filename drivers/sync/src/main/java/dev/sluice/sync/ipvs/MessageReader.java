package dev.sluice.sync.ipvs;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.ipvs.SyncEntry.Offsets;
import dev.sluice.sync.ipvs.SyncEntry.Persistence;
import dev.sluice.sync.ipvs.SyncEntry.Place;
import dev.sluice.sync.ipvs.SyncEntry.Sequence;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a message of IPVS, version 0 or 1, by the rules of its receiver: a message that is not for
 * us or not whole is ignored; an entry that makes no sense ends it, with what came before in
 * effect; one that only cannot be used is left out (docs/development/ipvs.md#synchronisation).
 */
final class MessageReader {
  static final int HEADER = 8;
  static final int HEADER0 = 4;
  static final int ENTRY4 = 36;
  static final int ENTRY6 = 72;
  static final int ENTRY0 = 24;
  static final int SEQUENCE_BYTES = 24;

  static final int TYPE_IPV6 = 1;
  static final int LENGTH_MASK = 0xfff;

  static final int OPTION_SEQUENCE = 1;
  static final int OPTION_DATA = 2;
  static final int OPTION_ENGINE = 3;

  /** Flag in an option's type: a receiver that does not know the option may ignore it. */
  private static final int OPTIONAL = 0x40;

  private static final int MOST_DATA = 255;
  private static final int MOST_ENGINE = 16;

  private static final int TCP_STATES = 11;
  private static final int UDP_STATES = 1;
  private static final int SCTP_STATES = 14;

  private final ByteBuffer in;
  private final List<SyncEntry> entries = new ArrayList<>();
  private final List<Refusal> refusals = new ArrayList<>();

  private MessageReader(ByteBuffer in) {
    this.in = in;
  }

  /** The entries of a message, and why others could not be used. */
  record Message(List<SyncEntry> entries, List<Refusal> refusals) {
    Message {
      entries = List.copyOf(entries);
      refusals = List.copyOf(refusals);
    }
  }

  /** The rest of a message makes no sense. */
  private static final class BrokenException extends Exception {
    private static final long serialVersionUID = 1;

    BrokenException() {
      super(
          "broken",
          /* cause= */ null,
          /* enableSuppression= */ false,
          /* writableStackTrace= */ false);
    }
  }

  /**
   * Reads a message.
   *
   * @param datagram whole, big-endian, from index 0 to its limit
   * @param syncId ours; 0: any
   */
  static Message read(ByteBuffer datagram, int syncId) {
    int length = datagram.limit();
    if (length < HEADER0 || (datagram.getShort(2) & 0xffff) != length) {
      return new Message(List.of(), List.of(Refusal.LENGTH));
    }
    if (syncId != 0 && (datagram.get(1) & 0xff) != syncId) {
      return new Message(List.of(), List.of(Refusal.SYNC_ID));
    }
    var reader = new MessageReader(datagram);
    try {
      if (isVersion1(datagram)) {
        reader.version1();
      } else {
        reader.version0();
      }
    } catch (BrokenException _) {
      reader.refusals.add(Refusal.BROKEN);
    }
    return new Message(reader.entries, reader.refusals);
  }

  /**
   * Whether a message has version 1. In version 0 the first byte is the number of entries, and
   * never 0.
   */
  private static boolean isVersion1(ByteBuffer datagram) {
    return datagram.limit() >= HEADER
        && datagram.get(0) == 0
        && datagram.get(5) == 1
        && datagram.getShort(6) == 0;
  }

  private void version1() throws BrokenException {
    int count = in.get(4) & 0xff;
    int at = HEADER;
    for (int i = 0; i < count; i++) {
      need(at + ENTRY4 <= in.limit());
      int length = in.getShort(at + 2) & LENGTH_MASK;
      int version = (in.getShort(at + 2) & 0xffff) >>> 12;
      need(at + length <= in.limit() && version == 0);
      entry(at, at + length);
      at += (length + 3) & ~3;
    }
  }

  private static void need(boolean right) throws BrokenException {
    if (!right) {
      throw new BrokenException();
    }
  }

  private void entry(int at, int end) throws BrokenException {
    int type = in.get(at) & 0xff;
    boolean ipv6 = (type & TYPE_IPV6) != 0;
    need(ipv6 || type == 0);
    int options = at + (ipv6 ? ENTRY6 : ENTRY4);
    need(options <= end);
    Options found = options(options, end);
    int width = ipv6 ? 16 : 4;
    SyncEntry entry =
        new SyncEntry(
            in.get(at + 1) & 0xff,
            in.getInt(at + 4),
            in.getShort(at + 8) & 0xffff,
            place(at + 24, width, at + 10),
            place(at + 24 + width, width, at + 12),
            place(at + 24 + 2 * width, width, at + 14),
            in.getInt(at + 16) & 0xffffffffL,
            seconds(in.getInt(at + 20)),
            found.sequence,
            found.data == null || found.engine == null
                ? null
                : new Persistence(found.engine, found.data));
    if (found.unknown) {
      refusals.add(Refusal.OPTION);
    } else if (found.data != null && found.engine == null) {
      refusals.add(Refusal.PERSISTENCE);
    } else {
      take(entry);
    }
  }

  /** Converts a number of seconds, which is unsigned in messages. */
  private static int seconds(int sent) {
    return sent < 0 ? Integer.MAX_VALUE : sent;
  }

  private Place place(int address, int width, int port) {
    return new Place(address(address, width), in.getShort(port) & 0xffff);
  }

  private InetAddress address(int at, int width) {
    return width == 4
        ? Addresses.ofBits(in.getInt(at))
        : Addresses.ofHalves(in.getLong(at), in.getLong(at + 8));
  }

  /** The options that follow an entry. */
  private static final class Options {
    private @Nullable Sequence sequence;
    private @Nullable String data;
    private @Nullable String engine;
    private boolean unknown;
  }

  private Options options(int from, int end) throws BrokenException {
    var found = new Options();
    int at = from;
    while (at < end && !found.unknown) {
      need(at + 2 <= end);
      int type = in.get(at) & 0xff;
      int length = in.get(at + 1) & 0xff;
      at += 2;
      need(length > 0 && at + length <= end);
      switch (type & ~OPTIONAL) {
        case OPTION_SEQUENCE -> {
          need(length == SEQUENCE_BYTES && found.sequence == null);
          found.sequence = sequence(at);
        }
        case OPTION_DATA -> {
          need(length <= MOST_DATA && found.data == null);
          found.data = text(at, length);
        }
        case OPTION_ENGINE -> {
          need(length <= MOST_ENGINE && found.engine == null);
          found.engine = text(at, length);
        }
        default -> found.unknown = (type & OPTIONAL) == 0;
      }
      at += length;
    }
    return found;
  }

  private Sequence sequence(int at) {
    return new Sequence(offsets(at), offsets(at + SEQUENCE_BYTES / 2));
  }

  private Offsets offsets(int at) {
    return new Offsets(in.getInt(at), in.getInt(at + 4), in.getInt(at + 8));
  }

  private String text(int at, int length) {
    byte[] bytes = new byte[length];
    in.get(at, bytes);
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  /**
   * Skips the sequence data of version 0: it is in the sender's byte order, which the message does
   * not state.
   */
  private void version0() throws BrokenException {
    int count = in.get(0) & 0xff;
    int at = HEADER0;
    for (int i = 0; i < count; i++) {
      need(at + ENTRY0 <= in.limit());
      int flags = in.getShort(at + 20) & 0xffff;
      int next = at + ENTRY0 + ((flags & SyncEntry.SEQUENCE) == 0 ? 0 : SEQUENCE_BYTES);
      need(next <= in.limit());
      take(
          new SyncEntry(
              in.get(at + 1) & 0xff,
              flags,
              in.getShort(at + 22) & 0xffff,
              place(at + 8, 4, at + 2),
              place(at + 12, 4, at + 4),
              place(at + 16, 4, at + 6),
              0,
              0,
              null,
              null));
      at = next;
    }
  }

  private void take(SyncEntry entry) {
    Refusal refusal = refusal(entry);
    if (refusal == null) {
      entries.add(entry);
    } else {
      refusals.add(refusal);
    }
  }

  private static @Nullable Refusal refusal(SyncEntry entry) {
    if (entry.has(SyncEntry.ONE_PACKET)) {
      return Refusal.ONE_PACKET;
    }
    if ((entry.flags() & SyncEntry.METHOD) > SyncEntry.BYPASS) {
      return Refusal.METHOD;
    }
    if (entry.template()) {
      return null;
    }
    int states = states(entry.protocol());
    return states == 0 ? Refusal.PROTOCOL : entry.state() < states ? null : Refusal.STATE;
  }

  /** Number of states of a protocol; 0: it is not balanced. */
  private static int states(int protocol) {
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
