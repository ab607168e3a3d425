package dev.sluice.linux.netlink;

import dev.sluice.linux.KernelVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;

/**
 * Describes whether a network device supports XDP redirects, which the data plane needs to know to
 * choose between the XDP and tc hooks. Since Linux 6.3 the kernel reports this through the generic
 * netlink family {@code netdev}. On older kernels support is assumed, except for a few drivers that
 * are known to lack it.
 *
 * @param redirects whether an XDP program on this device can redirect frames to other devices
 * @param takesFrames whether this device can transmit frames that other devices redirect to it;
 *     some drivers can do so only while they have an XDP program themselves
 */
public record XdpFeatures(boolean redirects, boolean takesFrames) {
  /** The drivers that support XDP_PASS, XDP_DROP and XDP_TX, but not XDP_REDIRECT. */
  private static final Set<String> WITHOUT_REDIRECT =
      Set.of("ixgbevf", "mlx4_core", "nfp", "nicvf");

  private static final int NETLINK_GENERIC = 16;
  private static final int CONTROL = 0x10;
  private static final int GET_FAMILY = 3;
  private static final int FAMILY_ID = 1;
  private static final int FAMILY_NAME = 2;
  private static final int GET_DEVICE = 1;
  private static final int DEVICE_IFINDEX = 1;
  private static final int DEVICE_XDP_FEATURES = 3;

  /** The size of struct genlmsghdr, which has a command, a version and two reserved bytes. */
  private static final int HEADER = 4;

  // This and the next two constants are NETDEV_XDP_ACT bits.
  private static final int BASIC = 1;
  private static final int REDIRECT = 2;
  private static final int XMIT = 4;

  /** The features of a device in the calling thread's namespace. */
  public static XdpFeatures of(Link link) {
    return of(link.name(), link.index());
  }

  /** The features of a device by its name and index. */
  public static XdpFeatures of(String device, int ifindex) {
    String attempt = "ask for the XDP features of " + device;
    try (NetlinkSocket socket = NetlinkSocket.open(NETLINK_GENERIC)) {
      int[] family = new int[1];
      var _ = header(socket, CONTROL, GET_FAMILY).attributeString(FAMILY_NAME, "netdev");
      var refusal = socket.sendAndAwaitAck(in -> family[0] = value(in, FAMILY_ID), attempt);
      if (refusal != null || family[0] == 0) {
        return ofDriver(device);
      }
      int[] features = new int[1];
      var _ = header(socket, family[0], GET_DEVICE).attributeU32(DEVICE_IFINDEX, ifindex);
      refusal = socket.sendAndAwaitAck(in -> features[0] = value(in, DEVICE_XDP_FEATURES), attempt);
      return refusal == null ? ofBits(features[0]) : ofDriver(device);
    }
  }

  /** Whether the device removes VLAN tags before an XDP program can see them. */
  public static boolean hidesTags(Link link) {
    try (CarrierProbe probe = CarrierProbe.open()) {
      return probe.stripsTags(link.name());
    }
  }

  private static XdpFeatures ofDriver(String device) {
    boolean able = true;
    try {
      Path driver = Path.of("/sys/class/net", device, "device", "driver").toRealPath();
      able = redirects(String.valueOf(driver.getFileName()), KernelVersion.current());
    } catch (IOException _) {
      // The device has no driver, or no longer exists.
    }
    return new XdpFeatures(able, able);
  }

  static boolean redirects(String driver, KernelVersion kernel) {
    boolean tooEarly = driver.equals("hv_netvsc") && !kernel.atLeast(5, 19);
    return !WITHOUT_REDIRECT.contains(driver) && !tooEarly;
  }

  private static XdpFeatures ofBits(int bits) {
    // Without any XDP support, attaching fails later with a more useful error.
    boolean unsupported = (bits & BASIC) == 0;
    return new XdpFeatures(unsupported || (bits & REDIRECT) != 0, (bits & XMIT) != 0);
  }

  private static NetlinkWriter header(NetlinkSocket socket, int type, int command) {
    return socket.request(type, RtnetlinkConstants.NLM_F_ACK).u8(command).u8(1).u16(0);
  }

  /**
   * Returns the lower 16 bits of an attribute, or 0 if it is missing. Every value that this class
   * reads fits in 16 bits.
   */
  private static int value(NetlinkReader in, int attribute) {
    in.attributes(HEADER);
    while (in.nextAttribute()) {
      if (in.attributeType() == attribute) {
        return in.attributeU8(0) | in.attributeU8(1) << 8;
      }
    }
    return 0;
  }
}
