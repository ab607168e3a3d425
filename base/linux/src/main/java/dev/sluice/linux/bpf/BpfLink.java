package dev.sluice.linux.bpf;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.UnsupportedKernelException;
import java.lang.foreign.MemorySegment;

/**
 * A BPF link: the kernel object that attaches a program to a network device, at the XDP hook or at
 * tcx. The program stays attached as long as a descriptor or a pin ({@link BpfFs}) of the link
 * exists, and {@link #update} replaces it atomically. This object owns its descriptor.
 */
public final class BpfLink implements AutoCloseable {
  private static final int ATTACH_XDP = 37;
  private static final int LINK_TYPE_XDP = 6;
  private static final int LINK_TYPE_TCX = 11;

  private final int fd;

  private BpfLink(int fd) {
    this.fd = fd;
  }

  /** The mode of an XDP attachment. */
  public enum Mode {
    /** The program runs in the driver. */
    NATIVE(4),
    /** The program runs in the network stack after the driver, on a socket buffer. */
    GENERIC(2);

    private final int flag;

    Mode(int flag) {
      this.flag = flag;
    }
  }

  /**
   * The kernel's description of a link.
   *
   * @param ifindex the index of the device, or 0 if the device has been removed
   */
  public record LinkInfo(Kind kind, int id, int programId, int ifindex) {}

  /** The type of a link. sluice creates only XDP and tcx links. */
  public enum Kind {
    XDP,
    TCX,
    OTHER
  }

  /**
   * Attaches a program to the XDP hook of a device.
   *
   * @throws dev.sluice.linux.SyscallException with EBUSY or EEXIST if another program is attached;
   *     if the driver refuses, the errno varies and may be EOPNOTSUPP, EINVAL or ERANGE
   */
  public static BpfLink attachXdp(BpfProgram program, int ifindex, Mode mode) {
    BpfSyscall.Call call = BpfSyscall.call();
    call.putInt(0, program.fd()).putInt(4, ifindex).putInt(8, ATTACH_XDP).putInt(12, mode.flag);
    return new BpfLink(
        call.bpf(BpfSyscall.LINK_CREATE, "attach XDP to the device with index " + ifindex));
  }

  /**
   * Attaches a program at the end of a device's tcx ingress chain.
   *
   * @throws UnsupportedKernelException before Linux 6.6
   */
  public static BpfLink attachTcxIngress(BpfProgram program, int ifindex) {
    return new TcxChain(ifindex, false).attach(program, TcxChain.Position.LAST);
  }

  /** Takes ownership of a link's descriptor, such as one that was opened from a pin. */
  public static BpfLink adopt(int fd) {
    return new BpfLink(fd);
  }

  /** The descriptor; this object closes it. */
  public int fd() {
    return fd;
  }

  /** Reads the link's current description from the kernel. */
  public LinkInfo info() {
    MemorySegment i = BpfSyscall.info(fd, "read the description of a BPF link");
    Kind kind =
        switch (i.get(JAVA_INT, 0)) {
          case LINK_TYPE_XDP -> Kind.XDP;
          case LINK_TYPE_TCX -> Kind.TCX;
          default -> Kind.OTHER;
        };
    return new LinkInfo(kind, i.get(JAVA_INT, 4), i.get(JAVA_INT, 8), i.get(JAVA_INT, 16));
  }

  /**
   * Replaces the link's program atomically, so that every packet runs through either the old or the
   * new program.
   */
  public void update(BpfProgram program) {
    BpfSyscall.Call call = BpfSyscall.call();
    call.putInt(0, fd).putInt(4, program.fd());
    call.bpf(BpfSyscall.LINK_UPDATE, "replace the program of a BPF link");
  }

  /**
   * Detaches the program from the device immediately, even if other descriptors or pins of the link
   * exist.
   */
  public void detach() {
    BpfSyscall.Call call = BpfSyscall.call();
    call.putInt(0, fd);
    call.bpf(BpfSyscall.LINK_DETACH, "detach a BPF link");
  }

  /** Closes the descriptor. The program stays attached if the link is pinned. */
  @Override
  public void close() {
    BpfSyscall.close(fd);
  }
}
