package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.netlink.Link;

/** Why a device did not take a program, and what helps. */
final class HookRefusal {
  /** Every driver with XDP takes this MTU; some refuse from 1,501 bytes on, most from 3,500. */
  private static final int ORDINARY_MTU = 1500;

  private HookRefusal() {}

  /** In a sentence's part. */
  static String words(RuntimeException e, Hook hook, Link link) {
    if (!(e instanceof SyscallException s)) {
      return String.valueOf(e.getMessage());
    }
    if (isOccupied(e)) {
      return occupied(link);
    }
    if (hook != Hook.XDP_NATIVE) {
      return String.valueOf(e.getMessage());
    }
    return ofDriver(s.errno(), link);
  }

  /**
   * The kernel tells a driver's reason to nobody who attaches by a link, and the same errno has
   * several: too long packets are ERANGE to veth, EINVAL to virtio_net, i40e and ionic, EOPNOTSUPP
   * to igc, vmxnet3 and mvpp2; offloads that XDP does not go with are EOPNOTSUPP to virtio_net.
   */
  private static String ofDriver(int errno, Link link) {
    String name = Errno.name(errno);
    if (link.mtu() > ORDINARY_MTU || errno == Errno.ERANGE) {
      return "the driver answers %s, as many do with an MTU of %d; if the MTU is the cause, 'ip link set dev %s mtu %d' helps, and belongs in the saved network configuration"
          .formatted(name, link.mtu(), link.name(), ORDINARY_MTU);
    }
    return errno == Errno.EOPNOTSUPP
        ? "the driver has no native XDP, or not with its present offloads ('dmesg' may say more)"
        : "the driver answers " + name + " ('dmesg' may say more)";
  }

  /** Whether somebody else's program is there, which may go. */
  static boolean isOccupied(RuntimeException e) {
    return e instanceof SyscallException s
        && (s.errno() == Errno.EBUSY || s.errno() == Errno.EEXIST);
  }

  static String described(BpfProgram.ProgramInfo other) {
    return "XDP program " + other.id() + " '" + other.name() + "'";
  }

  private static String occupied(Link link) {
    BpfProgram.ProgramInfo other = BpfProgram.onXdpOf(link.index());
    return (other == null ? "another XDP program" : described(other))
        + " is attached there; see it with 'ip -d link show "
        + link.name()
        + "', detach it with 'ip link set dev "
        + link.name()
        + " xdp off' or, where a link holds it, by ending its owner";
  }
}
