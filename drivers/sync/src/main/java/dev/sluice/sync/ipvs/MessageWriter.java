package dev.sluice.sync.ipvs;

import dev.sluice.sync.ipvs.SyncEntry.Offsets;
import dev.sluice.sync.ipvs.SyncEntry.Persistence;
import dev.sluice.sync.ipvs.SyncEntry.Place;
import dev.sluice.sync.ipvs.SyncEntry.Sequence;
import java.net.Inet6Address;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Collects entries in a message of version 1 (docs/development/ipvs.md#synchronisation). */
final class MessageWriter {
  private static final int VERSION = 1;

  /** Limit of entries: the header has a byte for their number. */
  private static final int MOST_ENTRIES = 255;

  private final ByteBuffer out;
  private final int syncId;
  private int entries;

  /**
   * @param out big-endian; its capacity is the longest message
   */
  MessageWriter(ByteBuffer out, int syncId) {
    this.out = out;
    this.syncId = syncId;
    clear();
  }

  /** Begins another message. */
  void clear() {
    out.clear().position(Math.min(MessageReader.HEADER, out.capacity()));
    entries = 0;
  }

  /** Number of entries in the message. */
  int entries() {
    return entries;
  }

  /** Adds an entry; false: there is no room for it in this message. */
  boolean add(SyncEntry entry) {
    boolean ipv6 = entry.client().address() instanceof Inet6Address;
    int length = length(entry, ipv6);
    int begin = (out.position() + 3) & ~3;
    if (entries == MOST_ENTRIES || begin + length > out.capacity()) {
      return false;
    }
    while (out.position() < begin) {
      out.put((byte) 0);
    }
    out.put((byte) (ipv6 ? MessageReader.TYPE_IPV6 : 0));
    out.put((byte) entry.protocol());
    out.putShort((short) length);
    out.putInt(entry.flags());
    out.putShort((short) entry.state());
    out.putShort((short) entry.client().port());
    out.putShort((short) entry.virtual().port());
    out.putShort((short) entry.server().port());
    out.putInt((int) entry.mark());
    out.putInt(entry.timeoutSeconds());
    address(entry.client());
    address(entry.virtual());
    address(entry.server());
    options(entry);
    entries++;
    return true;
  }

  private static int length(SyncEntry entry, boolean ipv6) {
    Persistence persistence = entry.persistence();
    return (ipv6 ? MessageReader.ENTRY6 : MessageReader.ENTRY4)
        + (entry.sequence() == null ? 0 : 2 + MessageReader.SEQUENCE_BYTES)
        + (persistence == null
            ? 0
            : 2 + persistence.data().length() + 2 + persistence.engine().length());
  }

  private void address(Place of) {
    out.put(of.address().getAddress());
  }

  private void options(SyncEntry entry) {
    Sequence sequence = entry.sequence();
    if (sequence != null) {
      out.put((byte) MessageReader.OPTION_SEQUENCE);
      out.put((byte) MessageReader.SEQUENCE_BYTES);
      offsets(sequence.in());
      offsets(sequence.out());
    }
    Persistence persistence = entry.persistence();
    if (persistence != null) {
      text(MessageReader.OPTION_DATA, persistence.data());
      text(MessageReader.OPTION_ENGINE, persistence.engine());
    }
  }

  private void offsets(Offsets of) {
    out.putInt(of.initial()).putInt(of.delta()).putInt(of.previousDelta());
  }

  private void text(int option, String text) {
    out.put((byte) option);
    out.put((byte) text.length());
    out.put(text.getBytes(StandardCharsets.ISO_8859_1));
  }

  /** Completes the message, which lies from index 0 on; answers its length. */
  int end() {
    int length = out.position();
    out.put(0, (byte) 0);
    out.put(1, (byte) syncId);
    out.putShort(2, (short) length);
    out.put(4, (byte) entries);
    out.put(5, (byte) VERSION);
    out.putShort(6, (short) 0);
    return length;
  }
}
