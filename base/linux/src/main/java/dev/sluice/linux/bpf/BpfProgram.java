package dev.sluice.linux.bpf;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.netlink.RtnetlinkClient;
import java.lang.foreign.MemorySegment;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A handle to a BPF program that is loaded in the kernel. It can be attached to a device ({@link
 * BpfLink}, {@link TcxChain}, {@link ClsactFilter}) or run on a single packet with {@link
 * #testRun}. This object owns its file descriptor, and may be used from several threads.
 */
public final class BpfProgram implements AutoCloseable {
  /** The programs that this process has open. Reopening one by its ID needs CAP_SYS_ADMIN. */
  private static final Set<BpfProgram> OPEN = new HashSet<>();

  private static final CFunction FCNTL = Sys.bind("fcntl");
  private static final int F_DUPFD_CLOEXEC = 1030;

  private final int fd;
  private final ProgramInfo info;

  private BpfProgram(int fd, ProgramInfo info) {
    this.fd = fd;
    this.info = info;
  }

  /**
   * The kernel's description of a program.
   *
   * @param type the value of {@code enum bpf_prog_type}: 3 is tc and 6 is XDP
   * @param xlatedInstructions the number of instructions after the verifier has rewritten the
   *     program
   * @param verifiedInstructions the number of instructions that the verifier processed, or 0 before
   *     Linux 5.16
   * @param jitedBytes the size of the machine code, or 0 if this process may not see it
   */
  public record ProgramInfo(
      int type,
      int id,
      String name,
      int xlatedInstructions,
      int verifiedInstructions,
      int jitedBytes) {}

  /**
   * Takes ownership of a program's descriptor. The descriptor is closed if its description cannot
   * be read.
   */
  public static BpfProgram adopt(int fd) {
    try {
      MemorySegment i = BpfSyscall.info(fd, "read the description of a BPF program");
      var program =
          new BpfProgram(
              fd,
              new ProgramInfo(
                  i.get(JAVA_INT, 0),
                  i.get(JAVA_INT, 4),
                  BpfSyscall.fixedString(i, 64, 16),
                  i.get(JAVA_INT, 20) / 8,
                  i.get(JAVA_INT, 216),
                  i.get(JAVA_INT, 16)));
      synchronized (OPEN) {
        OPEN.add(program);
      }
      return program;
    } catch (RuntimeException e) {
      BpfSyscall.close(fd);
      throw e;
    }
  }

  /**
   * Returns the XDP program that is attached to a device, whether it is sluice's or not. Returns
   * null if there is none, or if it cannot be opened.
   */
  public static @Nullable ProgramInfo onXdpOf(int ifindex) {
    int id;
    try (RtnetlinkClient netlink = RtnetlinkClient.open()) {
      id = netlink.xdpProgram(ifindex);
    }
    if (id == 0) {
      return null;
    }
    try (BpfProgram program = byId(id)) {
      return program == null ? null : program.info;
    }
  }

  /**
   * Opens the program with this ID. Returns null if the program no longer exists, or if this
   * process lacks CAP_SYS_ADMIN and has not opened the program in another way.
   */
  public static @Nullable BpfProgram byId(int id) {
    int fd = BpfSyscall.call().putInt(0, id).bpf(BpfSyscall.PROG_GET_FD_BY_ID);
    synchronized (OPEN) {
      for (BpfProgram open : OPEN) {
        if (fd < 0 && open.info.id() == id) {
          fd = FCNTL.call(ThreadBuffers.current().errno, open.fd, F_DUPFD_CLOEXEC, 0);
        }
      }
    }
    return fd < 0 ? null : adopt(fd);
  }

  /** The descriptor; this object closes it. */
  public int fd() {
    return fd;
  }

  /** The kernel's description. */
  public ProgramInfo info() {
    return info;
  }

  /**
   * The result of BPF_PROG_TEST_RUN.
   *
   * @param returned the program's return value
   * @param outBytes the packet's length after the last repetition, even if the output buffer was
   *     smaller
   * @param nanos the mean duration of one repetition
   */
  public record TestRun(int returned, int outBytes, int nanos) {}

  /**
   * Runs the program on a packet without sending anything.
   *
   * @param in the frame, of at least 14 bytes
   * @param out a buffer for the resulting frame, or {@link MemorySegment#NULL}
   * @param context a {@code struct xdp_md} or {@code struct __sk_buff}, or {@link
   *     MemorySegment#NULL} for none
   * @param repeat the number of runs; the packet is not reset between them
   */
  public TestRun testRun(MemorySegment in, MemorySegment out, MemorySegment context, int repeat) {
    BpfSyscall.Call call = BpfSyscall.call();
    call.putInt(0, fd)
        .putInt(8, (int) in.byteSize())
        .putInt(12, (int) out.byteSize())
        .putAddress(16, in)
        .putAddress(24, out)
        .putInt(32, repeat)
        .putInt(40, (int) context.byteSize())
        .putAddress(48, context);
    int result;
    do {
      result = call.bpf(BpfSyscall.PROG_TEST_RUN);
    } while (result == -Errno.EINTR);
    if (result < 0 && result != -Errno.ENOSPC) {
      throw BpfSyscall.failure(-result, "test-run the BPF program " + info.name);
    }
    return new TestRun(call.getInt(4), call.getInt(12), call.getInt(36));
  }

  /** Returns a second handle to the same program, which must be closed separately. */
  public BpfProgram duplicate() {
    return new BpfProgram(BpfSyscall.duplicate(fd), info);
  }

  /** Closes the descriptor; a link or a pin keeps the program alive. */
  @Override
  public void close() {
    synchronized (OPEN) {
      OPEN.remove(this);
    }
    BpfSyscall.close(fd);
  }
}
