package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.linux.MacAddress;
import java.lang.foreign.MemorySegment;

/** Tells the programs about devices: their MACs, and which of them take frames from XDP. */
public final class XdpDevices {
  private final MemorySegment devices;

  public XdpDevices(MemorySegment devices) {
    this.devices = devices;
  }

  private static long line(int ifindex) {
    return (long) (ifindex % Layout.DEVICES) * Layout.Device.SIZE;
  }

  /**
   * Writes a device's entry. Only one with XDP takes the slot of another device.
   *
   * @param flags {@code Layout.DEVICE_…}
   */
  public void write(int ifindex, MacAddress mac, int flags) {
    long at = line(ifindex);
    int present = devices.get(JAVA_INT, at + Layout.Device.IFINDEX);
    if (present != 0 && present != ifindex && (flags & Layout.DEVICE_XDP) == 0) {
      return;
    }
    for (int i = 0; i < 6; i++) {
      devices.set(JAVA_BYTE, at + Layout.Device.MAC + i, mac.bytes()[i]);
    }
    devices.set(JAVA_SHORT, at + Layout.Device.FLAGS, (short) flags);
    SharedMemory.putInt(devices, at + Layout.Device.IFINDEX, ifindex);
  }

  /** Whether it was written with {@link Layout#DEVICE_XMIT}. */
  public boolean takesFrames(int ifindex) {
    long at = line(ifindex);
    return devices.get(JAVA_INT, at + Layout.Device.IFINDEX) == ifindex
        && (devices.get(JAVA_SHORT, at + Layout.Device.FLAGS) & Layout.DEVICE_XMIT) != 0;
  }

  /** Whether tc gets frames that the device's XDP program has not seen. */
  public boolean missesXdp(int ifindex) {
    return SharedMemory.getInt(devices, line(ifindex) + Layout.Device.XDP_MISSED) != 0;
  }

  /** A device without the program, or gone. */
  public void forget(int ifindex) {
    long at = line(ifindex);
    if (devices.get(JAVA_INT, at + Layout.Device.IFINDEX) == ifindex) {
      devices.set(JAVA_INT, at + Layout.Device.IFINDEX, 0);
      devices.set(JAVA_INT, at + Layout.Device.XDP_MISSED, 0);
    }
  }
}
