package dev.sluice.bench.traffic;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.MemoryMapping;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.socket.SocketSyscalls;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;

/**
 * Sends a fixed set of frames with a single system call, through a packet socket's memory-mapped
 * transmit ring (packet_mmap). It is meant for load generation, where one call per frame would cost
 * more than forwarding the frame. Needs CAP_NET_RAW, and is used by one thread at a time.
 */
final class PacketRing implements AutoCloseable {
  private static final int SOL_PACKET = 263;
  private static final int PACKET_VERSION = 10;
  private static final int PACKET_TX_RING = 13;
  private static final int PACKET_VNET_HDR = 15;
  private static final int PACKET_QDISC_BYPASS = 20;
  private static final int TPACKET_V2 = 1;

  /** {@code struct tpacket2_hdr}: a slot's state, and the bytes behind it. */
  private static final int STATUS = 0;

  private static final int LENGTH = 4;
  private static final int DATA = 32;
  private static final int SEND_REQUEST = 1;

  /** {@code struct virtio_net_hdr}: how many bytes the kernel is to have in one piece. */
  private static final int WHOLE_BYTES = 2;

  private static final int OFFLOAD_HEADER = 10;

  private static final int SLOT_BYTES = 256;
  private static final int BLOCK_BYTES = 1 << 16;

  private final int fd;
  private final int ifindex;
  private final int frames;
  private final Arena arena = Arena.ofShared();
  private final MemorySegment ring;

  private PacketRing(int fd, int ifindex, List<byte[]> frames) {
    this.fd = fd;
    this.ifindex = ifindex;
    this.frames = frames.size();
    int blocks = Math.ceilDiv(frames.size() * SLOT_BYTES, BLOCK_BYTES);
    set(PACKET_VERSION, TPACKET_V2);
    set(PACKET_VNET_HDR, 1);
    set(PACKET_QDISC_BYPASS, 1);
    MemorySegment request = ThreadBuffers.current().option;
    request.set(JAVA_INT, 0, BLOCK_BYTES);
    request.set(JAVA_INT, 4, blocks);
    request.set(JAVA_INT, 8, SLOT_BYTES);
    request.set(JAVA_INT, 12, blocks * (BLOCK_BYTES / SLOT_BYTES));
    int result = SocketSyscalls.option(fd, SOL_PACKET, PACKET_TX_RING, 16);
    if (result < 0) {
      throw new SyscallException("setsockopt", -result, "make a ring for frames to send");
    }
    ring = MemoryMapping.of(fd, (long) blocks * BLOCK_BYTES, arena, "a ring of frames");
    for (int i = 0; i < this.frames; i++) {
      byte[] frame = frames.get(i);
      MemorySegment slot = ring.asSlice((long) i * SLOT_BYTES, SLOT_BYTES);
      slot.set(JAVA_INT, LENGTH, OFFLOAD_HEADER + frame.length);
      slot.set(JAVA_SHORT, DATA + WHOLE_BYTES, (short) frame.length);
      MemorySegment.copy(frame, 0, slot, JAVA_BYTE, DATA + OFFLOAD_HEADER, frame.length);
    }
  }

  private void set(int option, int value) {
    int result = SocketSyscalls.intOption(fd, SOL_PACKET, option, value);
    SocketSyscalls.check(result, "setsockopt", "set up a ring for frames to send");
  }

  /**
   * A ring for a device.
   *
   * @param frames with their Ethernet headers, 200 bytes each at most, as many as fill whole blocks
   *     of 256
   */
  static PacketRing open(int ifindex, List<byte[]> frames) {
    if (frames.isEmpty() || frames.size() * SLOT_BYTES % BLOCK_BYTES != 0) {
      throw new IllegalArgumentException("the ring takes frames by 256, not " + frames.size());
    }
    int fd =
        SocketSyscalls.open(
            Sockaddr.AF_PACKET,
            SocketSyscalls.SOCK_RAW,
            0,
            "open a packet socket (needs CAP_NET_RAW)");
    try {
      return new PacketRing(fd, ifindex, frames);
    } catch (RuntimeException e) {
      Fd.close(fd);
      throw e;
    }
  }

  /** Sends each frame once. */
  void send() {
    for (int i = 0; i < frames; i++) {
      ring.set(JAVA_INT, (long) i * SLOT_BYTES + STATUS, SEND_REQUEST);
    }
    int addressLength = Sockaddr.packet(ThreadBuffers.current().address, ifindex, 0);
    int result = SocketSyscalls.sendTo(fd, MemorySegment.NULL, 0, addressLength);
    if (result < 0 && result != -Errno.ENOBUFS && result != -Errno.EAGAIN) {
      throw new SyscallException("sendto", -result, "send frames out of interface " + ifindex);
    }
  }

  @Override
  public void close() {
    arena.close();
    Fd.close(fd);
  }
}
