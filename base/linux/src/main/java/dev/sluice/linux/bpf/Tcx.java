package dev.sluice.linux.bpf;

import static dev.sluice.linux.bpf.BpfFeatures.instruction;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.Errno;
import dev.sluice.linux.UnsupportedKernelException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.List;

/**
 * The chain of tcx programs in one direction of a device. They run in their order, and before all
 * clsact filters, until one returns anything but TCX_NEXT.
 */
public record Tcx(int ifindex, boolean egress) {
  private static final int ATTACH_INGRESS = 46;
  private static final int ATTACH_EGRESS = 47;
  private static final int PROG_QUERY = 16;
  private static final int SCHED_CLS = 3;

  /** Without a program to refer to, BPF_F_BEFORE means before all. */
  private static final int BEFORE = 8;

  /** BPF_MPROG_MAX. */
  private static final int MOST_PROGRAMS = 64;

  /** An end of the chain. */
  public enum Place {
    FIRST,
    LAST
  }

  private int type() {
    return egress ? ATTACH_EGRESS : ATTACH_INGRESS;
  }

  /**
   * Attaches a program.
   *
   * @throws UnsupportedKernelException below Linux 6.6
   */
  public BpfLink attach(BpfProgram program, Place place) {
    Bpf.Call call = Bpf.call();
    call.putInt(0, program.fd()).putInt(4, ifindex).putInt(8, type());
    int result = call.putInt(12, place == Place.FIRST ? BEFORE : 0).bpf(Bpf.LINK_CREATE);
    if (result == -Errno.EINVAL || result == -Errno.EOPNOTSUPP) {
      throw new UnsupportedKernelException("tcx", "6.6", "clsact can be used instead");
    }
    if (result < 0) {
      throw Bpf.failure(-result, "attach tcx to the device with index " + ifindex);
    }
    return BpfLink.adopt(result);
  }

  /** The ids of the programs in their order; none without tcx, the device or the permission. */
  public List<Integer> programs() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment ids = arena.allocate(JAVA_INT, MOST_PROGRAMS);
      Bpf.Call call = Bpf.call();
      call.putInt(0, ifindex).putInt(4, type()).putAddress(16, ids).putInt(24, MOST_PROGRAMS);
      return call.bpf(PROG_QUERY) < 0
          ? List.of()
          : Arrays.stream(ids.toArray(JAVA_INT), 0, call.getInt(24)).boxed().toList();
    }
  }

  /**
   * Moves the program of a link to an end of the chain, and returns its new link. The old link is
   * detached, and stays to be closed.
   *
   * <p>A chain holds a program only once, and detaching it first would let packets for a virtual
   * address reach the local stack, which resets their connections. So a stand-in that jumps to the
   * program takes the new place until the old one is free. Meanwhile a packet that the program
   * passes on meets it twice.
   */
  public BpfLink move(BpfLink old, BpfProgram program, Place place) {
    try (BpfMap target = BpfMap.create(MapType.PROG_ARRAY, "sluice_moving", 4, 4, 1, 0);
        Arena arena = Arena.ofConfined()) {
      target.update(0, arena.allocateFrom(JAVA_INT, program.fd()));
      try (BpfProgram standIn = jumpTo(target, arena)) {
        BpfLink moved = attach(standIn, place);
        try {
          old.detach();
          moved.update(program);
          return moved;
        } catch (RuntimeException e) {
          moved.close();
          throw e;
        }
      }
    }
  }

  private static BpfProgram jumpTo(BpfMap target, Arena arena) {
    long[] code = {
      instruction(0x18, 2, 1, 0, target.fd()), // r2 = the map, in two instructions
      0,
      instruction(0xb7, 3, 0, 0, 0), // r3 = 0
      instruction(0x85, 0, 0, 0, 12), // bpf_tail_call(r1, r2, r3)
      instruction(0xb7, 0, 0, 0, -1), // r0 = TCX_NEXT
      instruction(0x95, 0, 0, 0, 0) // exit
    };
    Bpf.Call call = Bpf.call();
    call.putInt(0, SCHED_CLS)
        .putInt(4, code.length)
        .putAddress(8, arena.allocateFrom(JAVA_LONG, code))
        .putAddress(16, arena.allocateFrom("GPL"));
    int result;
    do {
      result = call.bpf(Bpf.PROG_LOAD);
    } while (result == -Errno.EAGAIN); // a signal came
    if (result < 0) {
      throw Bpf.failure(-result, "load the placeholder program for tcx");
    }
    return BpfProgram.adopt(result);
  }
}
