package dev.sluice.linux.socket;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.socket.SocketFilter.Instruction;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * A packet socket (packet(7)) that samples the frames which are sent to this host's MAC address for
 * certain IP addresses, or for it to route from certain addresses. Like tcpdump, it sees them
 * before tc and the firewall, but after XDP.
 *
 * <p>The kernel filters the frames, and drops what does not fit into a small buffer, so heavy
 * traffic costs the reader nothing. It requires CAP_NET_RAW. One thread at a time may use it.
 */
public final class DestinationTap implements AutoCloseable {
  /** The number of addresses whose filter fits the memory that older kernels give a socket. */
  public static final int MAX_ADDRESSES = 400;

  /** The number of this host's addresses that {@link #selectRouted} adds to a filter. */
  private static final int MAX_OWN_ADDRESSES = 32;

  private static final int SOL_PACKET = 263;
  private static final int PACKET_IGNORE_OUTGOING = 23;
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int MAX_FRAMES_PER_READ = 256;

  private static final int LOAD_WORD = 0x20;
  private static final int LOAD_HALF = 0x28;
  private static final int JUMP = 0x05;
  private static final int JUMP_EQUAL = 0x15;
  private static final int JUMP_NOT_LESS = 0x35;
  private static final int RETURN = 0x06;

  /** SKF_AD_OFF with SKF_AD_PKTTYPE, and with SKF_AD_HATYPE. */
  private static final int PACKET_TYPE = -0x1000 + 4;

  private static final int HARDWARE_TYPE = -0x1000 + 28;
  private static final int PACKET_HOST = 0;
  private static final int ARPHRD_ETHER = 1;

  private static final int SOURCE_MAC = 6;
  private static final int ETHER_TYPE = 12;
  private static final int IPV4 = 0x0800;
  private static final int IPV6 = 0x86dd;
  private static final int SOURCE4 = 26;
  private static final int SOURCE6 = 22;
  private static final int DESTINATION4 = 30;
  private static final int DESTINATION6 = 38;
  private static final int HEADER_BYTES = 54;
  private static final int LINEAR_SEARCH_KEYS = 8;
  private static final Instruction DROP = new Instruction(RETURN, 0, 0, 0);
  private static final Instruction ACCEPT = new Instruction(RETURN, 0, 0, HEADER_BYTES);

  private final int fd;
  private int seenDrops;

  /** One sampled frame. */
  public record Frame(InetAddress source, InetAddress destination, MacAddress sender) {}

  private DestinationTap(int fd) {
    this.fd = fd;
  }

  /**
   * Opens a tap that samples nothing until {@link #select} is called.
   *
   * @param ifindex the device, or 0 for all Ethernet devices
   */
  public static DestinationTap open(int ifindex) {
    var tap =
        new DestinationTap(
            SocketSyscalls.open(
                Sockaddr.AF_PACKET,
                SocketSyscalls.SOCK_RAW | SocketSyscalls.SOCK_NONBLOCK,
                0,
                "open a packet socket (needs CAP_NET_RAW)"));
    try {
      SocketFilter.attach(tap.fd, List.of(DROP), "packet socket");
      SocketSyscalls.receiveBuffer(tap.fd, BUFFER_BYTES, false);
      // This saves a copy of each outgoing frame. Without it, the filter drops them.
      int _ = SocketSyscalls.intOption(tap.fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, 1);
      int length = Sockaddr.packet(ThreadBuffers.current().address, ifindex, PacketSocket.ALL);
      SocketSyscalls.check(SocketSyscalls.bind(tap.fd, length), "bind", "listen to what arrives");
      return tap;
    } catch (SyscallException e) {
      tap.close();
      throw e;
    }
  }

  /**
   * Sets the destinations to sample, and the senders to ignore. Of an IPv6 address, only the last
   * 32 bits are compared.
   */
  public void select(Collection<InetAddress> destinations, Collection<MacAddress> ignored) {
    List<Instruction> program = new ArrayList<>();
    require(program, PACKET_TYPE, PACKET_HOST);
    require(program, HARDWARE_TYPE, ARPHRD_ETHER);
    for (MacAddress mac : ignored) {
      program.add(new Instruction(LOAD_WORD, 0, 0, SOURCE_MAC + 2));
      program.add(new Instruction(JUMP_EQUAL, 0, 3, (int) mac.bits()));
      program.add(new Instruction(LOAD_HALF, 0, 0, SOURCE_MAC));
      program.add(new Instruction(JUMP_EQUAL, 0, 1, (int) (mac.bits() >> 32)));
      program.add(DROP);
    }
    program.add(new Instruction(LOAD_HALF, 0, 0, ETHER_TYPE));
    appendFamily(program, IPV4, lookUp(DESTINATION4, lastWords(destinations, 4)));
    appendFamily(program, IPV6, lookUp(DESTINATION6 + 12, lastWords(destinations, 16)));
    program.add(DROP);
    SocketFilter.attach(fd, program, "packet socket");
  }

  /**
   * Samples the frames from these sources that are not for one of this host's addresses. The filter
   * has room only for the first own addresses, so the reader must drop the frames for the others.
   */
  public void selectRouted(Collection<InetAddress> sources, Collection<InetAddress> own) {
    List<InetAddress> first = own.stream().limit(MAX_OWN_ADDRESSES).toList();
    List<Instruction> program = new ArrayList<>();
    require(program, PACKET_TYPE, PACKET_HOST);
    require(program, HARDWARE_TYPE, ARPHRD_ETHER);
    program.add(new Instruction(LOAD_HALF, 0, 0, ETHER_TYPE));
    List<Instruction> ipv4 = dropAny(DESTINATION4, lastWords(first, 4));
    ipv4.addAll(lookUp(SOURCE4, lastWords(sources, 4)));
    appendFamily(program, IPV4, ipv4);
    List<Instruction> ipv6 = dropAny(DESTINATION6 + 12, lastWords(first, 16));
    ipv6.addAll(lookUp(SOURCE6 + 12, lastWords(sources, 16)));
    appendFamily(program, IPV6, ipv6);
    program.add(DROP);
    SocketFilter.attach(fd, program, "packet socket");
  }

  private static List<Instruction> dropAny(int offset, List<Integer> keys) {
    List<Instruction> code = new ArrayList<>();
    code.add(new Instruction(LOAD_WORD, 0, 0, offset));
    for (int key : keys) {
      code.add(new Instruction(JUMP_EQUAL, 0, 1, key));
      code.add(DROP);
    }
    return code;
  }

  private static void require(List<Instruction> program, int field, int value) {
    program.add(new Instruction(LOAD_WORD, 0, 0, field));
    program.add(new Instruction(JUMP_EQUAL, 1, 0, value));
    program.add(DROP);
  }

  private static List<Integer> lastWords(Collection<InetAddress> addresses, int length) {
    return addresses.stream()
        .map(InetAddress::getAddress)
        .filter(bytes -> bytes.length == length)
        .map(bytes -> ByteBuffer.wrap(bytes).getInt(length - 4))
        .distinct()
        .sorted(Integer::compareUnsigned)
        .toList();
  }

  private static void appendFamily(
      List<Instruction> program, int etherType, List<Instruction> code) {
    program.add(new Instruction(JUMP_EQUAL, 1, 0, etherType));
    program.add(new Instruction(JUMP, 0, 0, code.size()));
    program.addAll(code);
  }

  private static List<Instruction> lookUp(int offset, List<Integer> keys) {
    List<Instruction> code = search(keys);
    code.addFirst(new Instruction(LOAD_WORD, 0, 0, offset));
    return code;
  }

  /** Returns a binary search of the sorted keys, which accepts or drops the frame. */
  private static List<Instruction> search(List<Integer> keys) {
    List<Instruction> code = new ArrayList<>();
    if (keys.size() <= LINEAR_SEARCH_KEYS) {
      for (int i = 0; i < keys.size(); i++) {
        code.add(new Instruction(JUMP_EQUAL, keys.size() - i, 0, keys.get(i)));
      }
      code.add(DROP);
      code.add(ACCEPT);
      return code;
    }
    int middle = keys.size() / 2;
    List<Instruction> lower = search(keys.subList(0, middle));
    // A conditional jump reaches only 255 instructions.
    code.add(new Instruction(JUMP_NOT_LESS, 0, 1, keys.get(middle)));
    code.add(new Instruction(JUMP, 0, 0, lower.size()));
    code.addAll(lower);
    code.addAll(search(keys.subList(middle, keys.size())));
    return code;
  }

  /** Returns the distinct frames that have been sampled since the last call. */
  public List<Frame> read() {
    List<Frame> frames = new ArrayList<>();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment frame = arena.allocate(HEADER_BYTES);
      for (int i = 0; i < MAX_FRAMES_PER_READ; i++) {
        int length = SocketSyscalls.receive(fd, frame, SocketSyscalls.MSG_DONTWAIT);
        if (length == -Errno.EAGAIN) {
          break;
        }
        // The socket reports once that its device has gone down, and resumes when it is up.
        if (length != -Errno.ENETDOWN) {
          SocketSyscalls.check(length, "recv", "read from a packet socket");
          boolean ipv4 = frame.get(JAVA_BYTE, ETHER_TYPE) == IPV4 >> 8;
          MemorySegment destination =
              ipv4 ? frame.asSlice(DESTINATION4, 4) : frame.asSlice(DESTINATION6, 16);
          MemorySegment source = ipv4 ? frame.asSlice(SOURCE4, 4) : frame.asSlice(SOURCE6, 16);
          frames.add(
              new Frame(
                  Addresses.of(source.toArray(JAVA_BYTE)),
                  Addresses.of(destination.toArray(JAVA_BYTE)),
                  MacAddress.of(frame.asSlice(SOURCE_MAC, 6).toArray(JAVA_BYTE))));
        }
      }
    }
    return frames.stream().distinct().toList();
  }

  /** Returns whether frames have not fitted into the buffer since the last call. */
  public boolean hasOverflowed() {
    int before = seenDrops;
    seenDrops = SocketSyscalls.drops(fd);
    return seenDrops != before;
  }

  /** Closes the socket, which blocks until no CPU is delivering a frame to it. */
  @Override
  public void close() {
    Fd.close(fd);
  }
}
