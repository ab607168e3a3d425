package dev.sluice.linux.socket;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.lang.foreign.MemoryLayout.paddingLayout;
import static java.lang.foreign.MemoryLayout.structLayout;
import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.nio.ByteBuffer;

/**
 * Preallocated buffers with which {@link UdpSocket} receives many datagrams in one recvmmsg(2)
 * call, without their senders or control messages. Connection sync uses it to receive sync
 * datagrams. The contents are valid until the next receive. One thread at a time may use it.
 */
public final class DatagramBatch {
  public static final StructLayout MMSGHDR =
      structLayout(
              NativeMsghdr.MSGHDR.withName("msg_hdr"),
              JAVA_INT.withName("msg_len"),
              paddingLayout(4))
          .withName("mmsghdr");

  private static final long HEADER_BYTES = MMSGHDR.byteSize();
  private static final long LENGTH = MMSGHDR.byteOffset(groupElement("msg_len"));

  private final MemorySegment headers;
  private final ByteBuffer[] datagrams;

  /**
   * Creates a batch that lives as long as the arena.
   *
   * @param capacity the number of datagrams
   * @param bytes the buffer size for each datagram; longer datagrams are truncated
   */
  public DatagramBatch(Arena arena, int capacity, int bytes) {
    headers = arena.allocate(MMSGHDR, capacity);
    datagrams = new ByteBuffer[capacity];
    for (int i = 0; i < capacity; i++) {
      MemorySegment data = arena.allocate(bytes, Long.BYTES);
      MemorySegment vector = arena.allocate(NativeMsghdr.IOVEC);
      vector.set(ADDRESS, 0, data);
      vector.set(JAVA_LONG, ADDRESS.byteSize(), bytes);
      headers.set(ADDRESS, i * HEADER_BYTES + NativeMsghdr.IOV, vector);
      headers.set(JAVA_LONG, i * HEADER_BYTES + NativeMsghdr.IOV_LENGTH, 1);
      datagrams[i] = data.asByteBuffer();
    }
  }

  /** How many datagrams one call receives at most. */
  public int capacity() {
    return datagrams.length;
  }

  /** The payload of a datagram that the last call has received. Allocates nothing. */
  public ByteBuffer get(int index) {
    return datagrams[index].clear().limit(headers.get(JAVA_INT, index * HEADER_BYTES + LENGTH));
  }

  int receive(int fd) {
    return SocketSyscalls.receiveMessages(fd, headers, datagrams.length);
  }
}
