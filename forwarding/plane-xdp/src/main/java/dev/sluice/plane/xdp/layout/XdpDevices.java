package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.linux.MacAddress;
import java.lang.foreign.MemorySegment;

/** Tells the XDP program about devices: their MACs, and which of them take frames from XDP. */
public final class XdpDevices {
  private final MemorySegment devices;

  public XdpDevices(MemorySegment devices) {
    this.devices = devices;
  }

  private static long line(int ifindex) {
    return (long) (ifindex % Layout.DEVICES) * Layout.DEVICE_BYTES;
  }

  /**
   * A device with the program on it.
   *
   * @param sendsItself it can send a frame out of where it came from (XDP_TX)
   * @param takesFrames it sends what programs on other devices redirect
   */
  public void write(int ifindex, MacAddress mac, boolean sendsItself, boolean takesFrames) {
    long at = line(ifindex);
    for (int i = 0; i < 6; i++) {
      devices.set(JAVA_BYTE, at + Layout.DEVICE_MAC + i, mac.bytes()[i]);
    }
    int flags = (sendsItself ? Layout.DEVICE_TX : 0) | (takesFrames ? Layout.DEVICE_XMIT : 0);
    devices.set(JAVA_SHORT, at + Layout.DEVICE_FLAGS, (short) flags);
    SharedMemory.putInt(devices, at + Layout.DEVICE_IFINDEX, ifindex);
  }

  /** A macvlan at tc, where the program needs only its MAC. It takes no other device's slot. */
  public void writeVirtualMac(int ifindex, MacAddress mac) {
    int present = devices.get(JAVA_INT, line(ifindex) + Layout.DEVICE_IFINDEX);
    if (present == 0 || present == ifindex) {
      write(ifindex, mac, false, false);
    }
  }

  /** Whether it was written so. */
  public boolean takesFrames(int ifindex) {
    long at = line(ifindex);
    return devices.get(JAVA_INT, at + Layout.DEVICE_IFINDEX) == ifindex
        && (devices.get(JAVA_SHORT, at + Layout.DEVICE_FLAGS) & Layout.DEVICE_XMIT) != 0;
  }

  /** A device without the program, or gone. */
  public void forget(int ifindex) {
    long at = line(ifindex);
    if (devices.get(JAVA_INT, at + Layout.DEVICE_IFINDEX) == ifindex) {
      devices.set(JAVA_INT, at + Layout.DEVICE_IFINDEX, 0);
    }
  }
}
