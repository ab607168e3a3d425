package dev.sluice.linux.netlink;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.socket.SocketSyscalls;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Polls a network device's driver for its link state with ioctl(2) (netdevice(7), linux/ethtool.h,
 * linux/mii.h). Some drivers never report a carrier change to the kernel, so netlink sends no
 * notification. VRRP uses this class for {@code linkbeat_use_polling}.
 *
 * <p>A probe works in the network namespace of the thread that opened it. Only one thread may use
 * it.
 */
public final class CarrierProbe implements AutoCloseable {
  private static final int AF_INET = 2;
  private static final long SIOCGIFFLAGS = 0x8913;
  private static final long SIOCETHTOOL = 0x8946;
  private static final long SIOCGMIIPHY = 0x8947;
  private static final long SIOCGMIIREG = 0x8948;
  private static final int ETHTOOL_GLINK = 0x0a;
  private static final int ETHTOOL_GFLAGS = 0x25;
  private static final int ETH_FLAG_RXVLAN = 1 << 8;
  private static final short MII_STATUS = 1;
  private static final int MII_LINK = 0x4;

  /** {@code struct ifreq}: the name, then a union. */
  private static final int IFREQ_BYTES = 40;

  private static final int IFREQ_UNION_OFFSET = 16;

  private static final CFunction IOCTL = Sys.bind("ioctl");

  private final Arena arena = Arena.ofShared();
  private final MemorySegment request = arena.allocate(IFREQ_BYTES, 8);
  private final MemorySegment value = arena.allocate(8, 8);
  private final int fd;

  /**
   * The interface through which the link state is read. The constants' names match the values in
   * the configuration.
   */
  public enum PollMethod {
    /** Asks the driver for ethtool's "link detected". */
    ETHTOOL,
    /** Reads the transceiver's status register. */
    MII,
    /** Reads the kernel's IFF_RUNNING flag. */
    IOCTL
  }

  private CarrierProbe() {
    try {
      fd =
          SocketSyscalls.open(
              AF_INET, SocketSyscalls.SOCK_DGRAM, 0, "open a socket to poll the link state");
    } catch (RuntimeException e) {
      arena.close();
      throw e;
    }
  }

  /** A probe of the calling thread's namespace. */
  public static CarrierProbe open() {
    return new CarrierProbe();
  }

  /**
   * Returns whether the device has a carrier, or empty if the device does not exist or does not
   * support the method.
   */
  public Optional<Boolean> carrier(String device, PollMethod method) {
    if (!select(device)) {
      return Optional.empty();
    }
    return switch (method) {
      case ETHTOOL -> ethtool(ETHTOOL_GLINK).map(link -> link != 0);
      case MII -> mii();
      case IOCTL ->
          ioctl(SIOCGIFFLAGS)
              ? Optional.of((request.get(JAVA_SHORT, IFREQ_UNION_OFFSET) & Link.IFF_RUNNING) != 0)
              : Optional.empty();
    };
  }

  /**
   * Returns whether the device strips VLAN tags on receive (ethtool's {@code rxvlan}). Returns true
   * if that cannot be determined.
   */
  boolean stripsTags(String device) {
    return !select(device)
        || ethtool(ETHTOOL_GFLAGS).map(flags -> (flags & ETH_FLAG_RXVLAN) != 0).orElse(true);
  }

  private boolean select(String device) {
    byte[] name = device.getBytes(StandardCharsets.UTF_8);
    if (name.length >= IFREQ_UNION_OFFSET) {
      return false;
    }
    request.fill((byte) 0);
    MemorySegment.copy(name, 0, request, JAVA_BYTE, 0, name.length);
    return true;
  }

  private Optional<Integer> ethtool(int command) {
    value.set(JAVA_INT, 0, command);
    value.set(JAVA_INT, 4, 0);
    request.set(ADDRESS, IFREQ_UNION_OFFSET, value);
    return ioctl(SIOCETHTOOL) ? Optional.of(value.get(JAVA_INT, 4)) : Optional.empty();
  }

  private Optional<Boolean> mii() {
    if (!ioctl(SIOCGMIIPHY)) {
      return Optional.empty();
    }
    // The link bit latches at 0 after a link loss until it is read, so only the second read gives
    // the current state.
    for (int i = 0; i < 2; i++) {
      request.set(JAVA_SHORT, IFREQ_UNION_OFFSET + 2, MII_STATUS);
      if (!ioctl(SIOCGMIIREG)) {
        return Optional.empty();
      }
    }
    return Optional.of((request.get(JAVA_SHORT, IFREQ_UNION_OFFSET + 6) & MII_LINK) != 0);
  }

  private boolean ioctl(long what) {
    int result = IOCTL.call(ThreadBuffers.current().errno, fd, what, address(request));
    return result >= 0;
  }

  @Override
  public void close() {
    Fd.close(fd);
    arena.close();
  }
}
