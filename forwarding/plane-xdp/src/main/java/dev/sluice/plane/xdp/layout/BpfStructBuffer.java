package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.MemorySegment;

/**
 * A heap buffer in which a struct is assembled, and from which it is copied into a BPF map in one
 * operation. That is faster than writing each field to the mapped memory, because a JVM that has
 * just started spends more time on the checks of each write than on the write itself.
 *
 * <p>Numbers are little-endian, as in the maps. One thread owns a buffer, and reuses it for one
 * record after another.
 */
public final class BpfStructBuffer {
  private final byte[] bytes;
  private final byte[] zeros;

  /**
   * Creates a zero-filled buffer.
   *
   * @param length the size of the record in bytes
   */
  public BpfStructBuffer(int length) {
    bytes = new byte[length];
    zeros = new byte[length];
  }

  /** Sets all bytes to 0. */
  public void clear() {
    System.arraycopy(zeros, 0, bytes, 0, bytes.length);
  }

  public void putByte(int offset, int value) {
    bytes[offset] = (byte) value;
  }

  public void putShort(int offset, int value) {
    bytes[offset] = (byte) value;
    bytes[offset + 1] = (byte) (value >>> 8);
  }

  public void putInt(int offset, int value) {
    bytes[offset] = (byte) value;
    bytes[offset + 1] = (byte) (value >>> 8);
    bytes[offset + 2] = (byte) (value >>> 16);
    bytes[offset + 3] = (byte) (value >>> 24);
  }

  public void putLong(int offset, long value) {
    putInt(offset, (int) value);
    putInt(offset + Integer.BYTES, (int) (value >>> 32));
  }

  /** Copies these bytes to an offset in the record. */
  public void put(int offset, byte[] value) {
    System.arraycopy(value, 0, bytes, offset, value.length);
  }

  /**
   * Copies the record to an offset in its table. A concurrent reader may see the fields change in
   * any order.
   */
  public void copyTo(MemorySegment table, long offset) {
    MemorySegment.copy(bytes, 0, table, JAVA_BYTE, offset, bytes.length);
  }
}
