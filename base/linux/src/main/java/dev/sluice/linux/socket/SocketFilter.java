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
 * Lets the kernel pass on to a raw socket only what its owner wants, as a program of classic BPF
 * (the kernel's Documentation/networking/filter.rst): all of its conditions must hold. Offsets
 * count from the start of what follows the IP headers.
 */
public final class SocketFilter {
  private static final int SO_ATTACH_FILTER = 26;

  /** {@code struct sock_filter} and {@code struct sock_fprog}. */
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
  private static final int ALL = 0xffff;

  private final List<Instruction> conditions = new ArrayList<>();

  /** {@code struct sock_filter}. */
  record Instruction(int code, int whenTrue, int whenFalse, int operand) {}

  /** A filter that passes everything. */
  public SocketFilter() {}

  /** The 16 bits there, in network order, are these. */
  public SocketFilter half(int offset, int value) {
    return condition(LOAD_HALF, offset, 0xffff, value);
  }

  /** The 16 bits there, in network order, are one of these. */
  public SocketFilter within(int offset, int least, int most) {
    conditions.add(new Instruction(LOAD_HALF, 0, 0, offset));
    conditions.add(new Instruction(JUMP_NOT_LESS, 0, 1, least));
    conditions.add(new Instruction(JUMP_GREATER, 0, 1, most));
    conditions.add(new Instruction(RETURN, 0, 0, 0));
    return this;
  }

  /** The 32 bits at any of these offsets, in network order, are any of these values. */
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

  /** These bits of the byte there are so. */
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

  /** Gives it to a socket; {@code v4}: what that receives begins with the IPv4 header. */
  void attach(int fd, boolean v4, String what) {
    List<Instruction> program = new ArrayList<>(conditions);
    program.addFirst(
        v4 ? new Instruction(LOAD_HEADER_LENGTH, 0, 0, 0) : new Instruction(LOAD_X, 0, 0, 0));
    program.add(new Instruction(RETURN, 0, 0, ALL));
    attach(fd, program, what);
  }

  /** Gives a program to a socket. */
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
      MemorySegment value = ThreadBuffers.mine().option;
      value.set(JAVA_SHORT, 0, (short) program.size());
      value.set(JAVA_LONG, 8, address(code));
      Sockets.check(
          Sockets.option(fd, Sockets.SOL_SOCKET, SO_ATTACH_FILTER, PROGRAM_BYTES),
          "setsockopt",
          "filter what a " + what + " receives");
    }
  }
}
