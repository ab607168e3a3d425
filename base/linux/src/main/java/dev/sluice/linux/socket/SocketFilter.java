package dev.sluice.linux.socket;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.linux.ThreadBuffers;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds a classic BPF program (the kernel's Documentation/networking/filter.rst) with which the
 * kernel drops unwanted packets before they reach a {@link RawIpSocket}. Each method adds one
 * condition, and a packet must meet all conditions. Offsets are relative to the first byte after
 * the IP headers. The builder is not thread-safe.
 */
public final class SocketFilter {
  private static final int SO_ATTACH_FILTER = 26;

  /**
   * The size of {@code struct sock_filter}. The next constant is the size of {@code struct
   * sock_fprog}.
   */
  private static final int INSTRUCTION_BYTES = 8;

  private static final int PROGRAM_BYTES = 16;

  private static final int LOAD_HEADER_LENGTH = 0xb1;
  private static final int LOAD_X = 0x01;
  private static final int LOAD_WORD = 0x40;
  private static final int LOAD_HALF = 0x48;
  private static final int LOAD_BYTE = 0x50;
  private static final int AND = 0x54;
  private static final int JUMP_EQUAL = 0x15;
  private static final int JUMP_GREATER = 0x25;
  private static final int JUMP_NOT_LESS = 0x35;
  private static final int RETURN = 0x06;
  private static final int ACCEPT_WHOLE_PACKET = 0xffff;

  private final List<Instruction> conditions = new ArrayList<>();

  /** {@code struct sock_filter}. */
  record Instruction(int code, int whenTrue, int whenFalse, int operand) {}

  /** A filter that passes everything. */
  public SocketFilter() {}

  /** Requires the 16 bits at the offset, in network byte order, to equal the value. */
  public SocketFilter half(int offset, int value) {
    return condition(LOAD_HALF, offset, 0xffff, value);
  }

  /**
   * Requires the 16 bits at the offset, in network byte order, to be between {@code min} and {@code
   * max}, inclusive.
   */
  public SocketFilter within(int offset, int min, int max) {
    conditions.add(new Instruction(LOAD_HALF, 0, 0, offset));
    conditions.add(new Instruction(JUMP_NOT_LESS, 0, 1, min));
    conditions.add(new Instruction(JUMP_GREATER, 0, 1, max));
    conditions.add(new Instruction(RETURN, 0, 0, 0));
    return this;
  }

  /**
   * Requires the 32 bits at one of these offsets, in network byte order, to equal one of these
   * values.
   */
  public SocketFilter anyWord(List<Integer> offsets, List<Integer> values) {
    int end = conditions.size() + offsets.size() * (1 + values.size());
    for (int offset : offsets) {
      conditions.add(new Instruction(LOAD_WORD, 0, 0, offset));
      for (int value : values) {
        conditions.add(new Instruction(JUMP_EQUAL, end - conditions.size(), 0, value));
      }
    }
    conditions.add(new Instruction(RETURN, 0, 0, 0));
    return this;
  }

  /** Requires the byte at the offset, after masking, to equal the value. */
  public SocketFilter bits(int offset, int mask, int value) {
    return condition(LOAD_BYTE, offset, mask, value);
  }

  private SocketFilter condition(int load, int offset, int mask, int value) {
    conditions.add(new Instruction(load, 0, 0, offset));
    conditions.add(new Instruction(AND, 0, 0, mask));
    conditions.add(new Instruction(JUMP_EQUAL, 1, 0, value));
    conditions.add(new Instruction(RETURN, 0, 0, 0));
    return this;
  }

  /**
   * Attaches this filter to a socket. {@code v4} means that packets begin with an IPv4 header,
   * which the program then skips.
   */
  void attach(int fd, boolean v4, String what) {
    List<Instruction> program = new ArrayList<>(conditions);
    program.addFirst(
        v4 ? new Instruction(LOAD_HEADER_LENGTH, 0, 0, 0) : new Instruction(LOAD_X, 0, 0, 0));
    program.add(new Instruction(RETURN, 0, 0, ACCEPT_WHOLE_PACKET));
    attach(fd, program, what);
  }

  /** Attaches a complete classic BPF program to a socket. */
  static void attach(int fd, List<Instruction> program, String what) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment code = arena.allocate((long) program.size() * INSTRUCTION_BYTES, 8);
      for (int i = 0; i < program.size(); i++) {
        Instruction one = program.get(i);
        long at = (long) i * INSTRUCTION_BYTES;
        code.set(JAVA_SHORT, at, (short) one.code());
        code.set(JAVA_BYTE, at + 2, (byte) one.whenTrue());
        code.set(JAVA_BYTE, at + 3, (byte) one.whenFalse());
        code.set(JAVA_INT, at + 4, one.operand());
      }
      MemorySegment value = ThreadBuffers.current().option;
      value.set(JAVA_SHORT, 0, (short) program.size());
      value.set(JAVA_LONG, 8, address(code));
      SocketSyscalls.check(
          SocketSyscalls.option(fd, SocketSyscalls.SOL_SOCKET, SO_ATTACH_FILTER, PROGRAM_BYTES),
          "setsockopt",
          "filter what a " + what + " receives");
    }
  }
}
