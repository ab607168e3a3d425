package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.MemorySegment;

/**
 * A record put together on the heap and copied into its table as a whole: a JVM that has just
 * started spends more on the checks of each write to a table than on the write. Numbers are
 * little-endian, as in the tables. One thread owns a draft and uses it for one record after the
 * other.
 */
public final class RecordBuffer {
  private final byte[] bytes;
  private final byte[] empty;

  /**
   * @param length bytes of the record
   */
  public RecordBuffer(int length) {
    bytes = new byte[length];
    empty = new byte[length];
  }

  /** Makes all fields 0. */
  public void clear() {
    System.arraycopy(empty, 0, bytes, 0, bytes.length);
  }

  public void putByte(int at, int value) {
    bytes[at] = (byte) value;
  }

  public void putShort(int at, int value) {
    bytes[at] = (byte) value;
    bytes[at + 1] = (byte) (value >>> 8);
  }

  public void putInt(int at, int value) {
    bytes[at] = (byte) value;
    bytes[at + 1] = (byte) (value >>> 8);
    bytes[at + 2] = (byte) (value >>> 16);
    bytes[at + 3] = (byte) (value >>> 24);
  }

  public void putLong(int at, long value) {
    putInt(at, (int) value);
    putInt(at + Integer.BYTES, (int) (value >>> 32));
  }

  /** Copies these bytes to a place in the record. */
  public void put(int at, byte[] value) {
    System.arraycopy(value, 0, bytes, at, value.length);
  }

  /** Writes the record to this offset in its table; its fields appear in no certain order. */
  public void copyTo(MemorySegment table, long offset) {
    MemorySegment.copy(bytes, 0, table, JAVA_BYTE, offset, bytes.length);
  }
}
