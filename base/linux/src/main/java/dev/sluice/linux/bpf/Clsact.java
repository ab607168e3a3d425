package dev.sluice.linux.bpf;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Sys;
import dev.sluice.linux.SyscallException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * A program at the ingress or egress of a clsact queueing discipline, for kernels before tcx. It
 * stays with the device; our filter is the one with this handle and priority.
 */
public final class Clsact {
  private static final CFunction HOOK_CREATE = LibBpf.bind("bpf_tc_hook_create");
  private static final CFunction ATTACH = LibBpf.bind("bpf_tc_attach");
  private static final CFunction DETACH = LibBpf.bind("bpf_tc_detach");
  private static final CFunction QUERY = LibBpf.bind("bpf_tc_query");

  private static final int HOOK_BYTES = 24;
  private static final int OPTS_BYTES = 32;
  private static final int INGRESS = 1;
  private static final int EGRESS = 2;
  private static final int HANDLE = 0x51c;
  private static final int PRIORITY = 0x51c;
  private static final int REPLACE = 1;

  private Clsact() {}

  /** Attaches; a filter of ours that is there already is replaced without a gap. */
  public static void attachIngress(BpfProgram program, int ifindex) {
    attach(program, ifindex, INGRESS);
  }

  /** Attaches for packets that leave; a filter of ours that is there is replaced without a gap. */
  public static void attachEgress(BpfProgram program, int ifindex) {
    // An ingress qdisc has one list for both directions: this filter would replace our other one.
    int arriving = programId(ifindex, INGRESS);
    if (arriving != 0 && arriving == programId(ifindex, EGRESS)) {
      throw new SyscallException(
          "netlink",
          Errno.EEXIST,
          "attach to the egress of the device with index " + ifindex,
          "it has an ingress qdisc; replace that with clsact");
    }
    attach(program, ifindex, EGRESS);
  }

  private static void attach(BpfProgram program, int ifindex, int where) {
    String attempt =
        "attach to clsact "
            + (where == INGRESS ? "ingress" : "egress")
            + " of the device with index "
            + ifindex;
    try (Arena arena = Arena.ofConfined()) {
      Sys.CallState state = Sys.CallState.in(arena);
      MemorySegment hook = hook(arena, ifindex, where);
      LibBpf.listen(); // mostly it is there, which libbpf would print as an error
      int result = HOOK_CREATE.call(state, address(hook));
      String _ = LibBpf.words();
      if (result < 0 && result != -Errno.EEXIST) {
        throw new SyscallException("netlink", -result, attempt);
      }
      MemorySegment opts = opts(arena);
      opts.set(JAVA_INT, 8, program.fd());
      opts.set(JAVA_INT, 12, REPLACE);
      result = ATTACH.call(state, address(hook), address(opts));
      if (result < 0) {
        throw new SyscallException("netlink", -result, attempt);
      }
    }
  }

  /** Takes our filter away; false when there is none. */
  public static boolean detachIngress(int ifindex) {
    return detach(ifindex, INGRESS);
  }

  /** Takes our filter for packets that leave away; false when there is none. */
  public static boolean detachEgress(int ifindex) {
    return detach(ifindex, EGRESS);
  }

  /** Takes both our filters away, from a device that may have none. */
  public static void detachQuietly(int ifindex) {
    LibBpf.listen(); // libbpf would print the kernel's refusal as an error
    boolean _ = detachIngress(ifindex);
    boolean _ = detachEgress(ifindex);
    String _ = LibBpf.words();
  }

  private static boolean detach(int ifindex, int where) {
    try (Arena arena = Arena.ofConfined()) {
      Sys.CallState state = Sys.CallState.in(arena);
      int result = DETACH.call(state, address(hook(arena, ifindex, where)), address(opts(arena)));
      return result == 0;
    }
  }

  /** The program of our filter; 0: there is none. */
  private static int programId(int ifindex, int where) {
    try (Arena arena = Arena.ofConfined()) {
      Sys.CallState state = Sys.CallState.in(arena);
      MemorySegment opts = opts(arena);
      LibBpf.listen(); // libbpf would print a missing filter as an error
      int result = QUERY.call(state, address(hook(arena, ifindex, where)), address(opts));
      String _ = LibBpf.words();
      return result == 0 ? opts.get(JAVA_INT, 16) : 0;
    }
  }

  private static MemorySegment hook(Arena arena, int ifindex, int where) {
    MemorySegment hook = arena.allocate(HOOK_BYTES, 8);
    hook.set(JAVA_LONG, 0, HOOK_BYTES);
    hook.set(JAVA_INT, 8, ifindex);
    hook.set(JAVA_INT, 12, where);
    return hook;
  }

  private static MemorySegment opts(Arena arena) {
    MemorySegment opts = arena.allocate(OPTS_BYTES, 8);
    opts.set(JAVA_LONG, 0, OPTS_BYTES);
    opts.set(JAVA_INT, 20, HANDLE);
    opts.set(JAVA_INT, 24, PRIORITY);
    return opts;
  }
}
