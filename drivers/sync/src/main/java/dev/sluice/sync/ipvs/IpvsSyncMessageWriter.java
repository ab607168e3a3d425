package dev.sluice.sync.ipvs;

import dev.sluice.sync.ipvs.SyncEntry.Endpoint;
import dev.sluice.sync.ipvs.SyncEntry.Offsets;
import dev.sluice.sync.ipvs.SyncEntry.Persistence;
import dev.sluice.sync.ipvs.SyncEntry.Sequence;
import java.net.Inet6Address;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Builds messages of the IPVS sync protocol, version 1, in a reusable buffer
 * (docs/development/ipvs.md#synchronisation). {@link IpvsSyncMaster} adds entries until the message
 * is full, finishes and sends the message, and then clears the writer, all on its own thread.
 */
final class IpvsSyncMessageWriter {
  private static final int VERSION = 1;

  /**
   * The maximum number of entries in a message, because the header stores their count in one byte.
   */
  private static final int MAX_ENTRIES = 255;

  private final ByteBuffer out;
  private final int syncId;
  private int entryCount;

  /**
   * Creates a writer.
   *
   * @param out a big-endian buffer, whose capacity is the maximum length of a message
   */
  IpvsSyncMessageWriter(ByteBuffer out, int syncId) {
    this.out = out;
    this.syncId = syncId;
    clear();
  }

  /** Starts a new, empty message. */
  void clear() {
    out.clear().position(Math.min(IpvsSyncMessageReader.HEADER_BYTES, out.capacity()));
    entryCount = 0;
  }

  /** Returns the number of entries in the current message. */
  int entryCount() {
    return entryCount;
  }

  /** Appends an entry. Returns false if it does not fit into the current message. */
  boolean add(SyncEntry entry) {
    boolean ipv6 = entry.client().address() instanceof Inet6Address;
    int length = encodedLength(entry, ipv6);
    // Entries are aligned to 4 bytes.
    int entryOffset = (out.position() + 3) & ~3;
    if (entryCount == MAX_ENTRIES || entryOffset + length > out.capacity()) {
      return false;
    }
    while (out.position() < entryOffset) {
      out.put((byte) 0);
    }
    out.put((byte) (ipv6 ? IpvsSyncMessageReader.TYPE_IPV6 : 0));
    out.put((byte) entry.protocol());
    out.putShort((short) length);
    out.putInt(entry.flags());
    out.putShort((short) entry.state());
    out.putShort((short) entry.client().port());
    out.putShort((short) entry.virtual().port());
    out.putShort((short) entry.server().port());
    out.putInt((int) entry.mark());
    out.putInt(entry.timeoutSeconds());
    writeAddress(entry.client());
    writeAddress(entry.virtual());
    writeAddress(entry.server());
    writeOptions(entry);
    entryCount++;
    return true;
  }

  /**
   * Returns the length of an entry with its options. Each option has 2 bytes for its type and
   * length.
   */
  private static int encodedLength(SyncEntry entry, boolean ipv6) {
    Persistence persistence = entry.persistence();
    return (ipv6 ? IpvsSyncMessageReader.IPV6_ENTRY_BYTES : IpvsSyncMessageReader.IPV4_ENTRY_BYTES)
        + (entry.sequence() == null ? 0 : 2 + IpvsSyncMessageReader.SEQUENCE_BYTES)
        + (persistence == null
            ? 0
            : 2 + persistence.data().length() + 2 + persistence.engine().length());
  }

  private void writeAddress(Endpoint endpoint) {
    out.put(endpoint.address().getAddress());
  }

  private void writeOptions(SyncEntry entry) {
    Sequence sequence = entry.sequence();
    if (sequence != null) {
      out.put((byte) IpvsSyncMessageReader.OPTION_SEQUENCE);
      out.put((byte) IpvsSyncMessageReader.SEQUENCE_BYTES);
      writeOffsets(sequence.in());
      writeOffsets(sequence.out());
    }
    Persistence persistence = entry.persistence();
    if (persistence != null) {
      writeTextOption(IpvsSyncMessageReader.OPTION_DATA, persistence.data());
      writeTextOption(IpvsSyncMessageReader.OPTION_ENGINE, persistence.engine());
    }
  }

  private void writeOffsets(Offsets offsets) {
    out.putInt(offsets.initial()).putInt(offsets.delta()).putInt(offsets.previousDelta());
  }

  private void writeTextOption(int option, String text) {
    out.put((byte) option);
    out.put((byte) text.length());
    out.put(text.getBytes(StandardCharsets.ISO_8859_1));
  }

  /**
   * Writes the header and returns the message's length. The message starts at index 0 of the
   * buffer. The first byte is 0, which distinguishes the message from version 0, and the last two
   * bytes are unused.
   */
  int finish() {
    int length = out.position();
    out.put(0, (byte) 0);
    out.put(1, (byte) syncId);
    out.putShort(2, (short) length);
    out.put(4, (byte) entryCount);
    out.put(5, (byte) VERSION);
    out.putShort(6, (short) 0);
    return length;
  }
}
