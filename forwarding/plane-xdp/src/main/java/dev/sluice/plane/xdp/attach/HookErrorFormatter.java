package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.netlink.Link;

/**
 * Explains to the operator why the kernel refused to attach a BPF program to a device, and how to
 * fix that. {@link AttachmentManager} puts the texts into the log and into {@code sluice status}.
 */
final class HookErrorFormatter {
  /**
   * Every driver with XDP accepts this MTU. Some refuse XDP from 1,501 bytes on, and most from
   * 3,500.
   */
  private static final int DEFAULT_MTU = 1500;

  private HookErrorFormatter() {}

  /** Returns the explanation as a clause that can be embedded in a sentence. */
  static String format(RuntimeException e, BpfHook hook, Link link) {
    if (!(e instanceof SyscallException syscallError)) {
      return String.valueOf(e.getMessage());
    }
    if (isHookOccupied(e)) {
      return formatOccupied(link);
    }
    if (hook != BpfHook.XDP_NATIVE) {
      return String.valueOf(e.getMessage());
    }
    return formatDriverError(syscallError.errno(), link);
  }

  /**
   * Guesses why a driver has refused native XDP. The kernel does not pass the driver's error
   * message to a caller that attaches through a BPF link, and the errno is ambiguous. If the MTU is
   * too large, veth returns ERANGE; virtio_net, i40e and ionic return EINVAL; and igc, vmxnet3 and
   * mvpp2 return EOPNOTSUPP. virtio_net also returns EOPNOTSUPP for offloads that are incompatible
   * with XDP.
   */
  private static String formatDriverError(int errno, Link link) {
    String errnoName = Errno.name(errno);
    if (link.mtu() > DEFAULT_MTU || errno == Errno.ERANGE) {
      return "the driver answers %s, as many do with an MTU of %d; if the MTU is the cause, 'ip link set dev %s mtu %d' helps, and belongs in the saved network configuration"
          .formatted(errnoName, link.mtu(), link.name(), DEFAULT_MTU);
    }
    return errno == Errno.EOPNOTSUPP
        ? "the driver has no native XDP, or not with its present offloads ('dmesg' may say more)"
        : "the driver answers " + errnoName + " ('dmesg' may say more)";
  }

  /**
   * Returns whether the attempt failed because another program is attached to the hook. That
   * program may be detached later.
   */
  static boolean isHookOccupied(RuntimeException e) {
    return e instanceof SyscallException syscallError
        && (syscallError.errno() == Errno.EBUSY || syscallError.errno() == Errno.EEXIST);
  }

  static String describeProgram(BpfProgram.ProgramInfo program) {
    return "XDP program " + program.id() + " '" + program.name() + "'";
  }

  private static String formatOccupied(Link link) {
    BpfProgram.ProgramInfo program = BpfProgram.onXdpOf(link.index());
    return (program == null ? "another XDP program" : describeProgram(program))
        + " is attached there; see it with 'ip -d link show "
        + link.name()
        + "', detach it with 'ip link set dev "
        + link.name()
        + " xdp off' or, where a link holds it, by ending its owner";
  }
}
