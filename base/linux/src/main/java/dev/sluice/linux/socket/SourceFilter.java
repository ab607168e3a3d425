package dev.sluice.linux.socket;

import dev.sluice.linux.socket.SocketFilter.Instruction;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Lets the kernel pass on to a UDP socket only what certain machines send, as a program of classic
 * BPF (the kernel's Documentation/networking/filter.rst).
 *
 * @param senders of the socket's family; empty, or more than {@link #MOST}: everybody
 * @param leastTtl TTL or hop limit; 0: any
 */
public record SourceFilter(Collection<InetAddress> senders, int leastTtl) {
  /** A program has 4,096 instructions, and an IPv6 address takes nine. */
  static final int MOST = 450;

  private static final int LOAD_WORD = 0x20;
  private static final int LOAD_BYTE = 0x30;
  private static final int JUMP_EQUAL = 0x15;
  private static final int JUMP_NOT_LESS = 0x35;
  private static final int RETURN = 0x06;
  private static final int ALL = 0xffff;

  /** SKF_NET_OFF: offsets count from the IP header. */
  private static final int IP_HEADER = -0x100000;

  private static final int TTL4 = 8;
  private static final int SOURCE4 = 12;
  private static final int TTL6 = 7;
  private static final int SOURCE6 = 8;

  public SourceFilter {
    senders = List.copyOf(senders);
  }

  void attach(int fd, boolean v4) {
    List<Instruction> program = new ArrayList<>();
    program.add(new Instruction(LOAD_BYTE, 0, 0, IP_HEADER + (v4 ? TTL4 : TTL6)));
    program.add(new Instruction(JUMP_NOT_LESS, 1, 0, leastTtl));
    program.add(new Instruction(RETURN, 0, 0, 0));
    boolean everybody = senders.isEmpty() || senders.size() > MOST;
    for (InetAddress sender : everybody ? List.<InetAddress>of() : senders) {
      ByteBuffer address = ByteBuffer.wrap(sender.getAddress());
      while (address.hasRemaining()) {
        int at = IP_HEADER + (v4 ? SOURCE4 : SOURCE6) + address.position();
        program.add(new Instruction(LOAD_WORD, 0, 0, at));
        int word = address.getInt();
        // Past the rest of this address, and past its return.
        int rest = address.remaining() / Integer.BYTES * 2 + 1;
        program.add(new Instruction(JUMP_EQUAL, 0, rest, word));
      }
      program.add(new Instruction(RETURN, 0, 0, ALL));
    }
    program.add(new Instruction(RETURN, 0, 0, everybody ? ALL : 0));
    SocketFilter.attach(fd, program, "UDP socket");
  }
}
