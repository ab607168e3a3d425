package dev.sluice.linux.socket;

import dev.sluice.linux.socket.SocketFilter.Instruction;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * A classic BPF filter (the kernel's Documentation/networking/filter.rst) that makes the kernel
 * drop datagrams from unknown senders, or with too low a TTL, before they reach a {@link
 * UdpSocket}. BFD uses it to protect its sessions against floods.
 *
 * @param senders the allowed source addresses, in the socket's family; if there are none, or more
 *     than {@link #MAX_SENDERS}, all senders are allowed
 * @param minTtl the minimum TTL or hop limit, or 0 for any
 */
public record SenderAddressFilter(Collection<InetAddress> senders, int minTtl) {
  /**
   * The maximum number of senders. A program may have 4,096 instructions, and each IPv6 address
   * takes nine.
   */
  static final int MAX_SENDERS = 450;

  private static final int LOAD_WORD = 0x20;
  private static final int LOAD_BYTE = 0x30;
  private static final int JUMP_EQUAL = 0x15;
  private static final int JUMP_NOT_LESS = 0x35;
  private static final int RETURN = 0x06;
  private static final int ACCEPT_WHOLE_PACKET = 0xffff;

  /** SKF_NET_OFF: offsets count from the IP header. */
  private static final int IP_HEADER = -0x100000;

  private static final int TTL4 = 8;
  private static final int SOURCE4 = 12;
  private static final int TTL6 = 7;
  private static final int SOURCE6 = 8;

  public SenderAddressFilter {
    senders = List.copyOf(senders);
  }

  void attach(int fd, boolean v4) {
    List<Instruction> program = new ArrayList<>();
    program.add(new Instruction(LOAD_BYTE, 0, 0, IP_HEADER + (v4 ? TTL4 : TTL6)));
    program.add(new Instruction(JUMP_NOT_LESS, 1, 0, minTtl));
    program.add(new Instruction(RETURN, 0, 0, 0));
    boolean allowAll = senders.isEmpty() || senders.size() > MAX_SENDERS;
    for (InetAddress sender : allowAll ? List.<InetAddress>of() : senders) {
      ByteBuffer address = ByteBuffer.wrap(sender.getAddress());
      while (address.hasRemaining()) {
        int at = IP_HEADER + (v4 ? SOURCE4 : SOURCE6) + address.position();
        program.add(new Instruction(LOAD_WORD, 0, 0, at));
        int word = address.getInt();
        // On a mismatch, jump over the remaining comparisons for this address and over its return
        // instruction.
        int rest = address.remaining() / Integer.BYTES * 2 + 1;
        program.add(new Instruction(JUMP_EQUAL, 0, rest, word));
      }
      program.add(new Instruction(RETURN, 0, 0, ACCEPT_WHOLE_PACKET));
    }
    program.add(new Instruction(RETURN, 0, 0, allowAll ? ACCEPT_WHOLE_PACKET : 0));
    SocketFilter.attach(fd, program, "UDP socket");
  }
}
