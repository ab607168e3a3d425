package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.linux.MacAddress;
import java.lang.foreign.MemorySegment;

/**
 * Reads and writes the BPF map that describes network devices to the programs: the MAC address of
 * each device, and flags such as whether XDP can redirect frames to it.
 *
 * <p>A device's slot is its interface index modulo the size of the map, so two devices can compete
 * for one slot. The package {@code attach} updates the map on the thread that owns the plane.
 */
public final class DeviceTable {
  private final MemorySegment devices;

  public DeviceTable(MemorySegment devices) {
    this.devices = devices;
  }

  private static long offsetOf(int ifindex) {
    return (long) (ifindex % Layout.DEVICES) * Layout.Device.SIZE;
  }

  /**
   * Writes a device's entry. If another device occupies the slot, only a device with XDP replaces
   * it.
   *
   * @param flags a combination of the constants {@code Layout.DEVICE_…}
   */
  public void write(int ifindex, MacAddress mac, int flags) {
    long offset = offsetOf(ifindex);
    int currentIfindex = devices.get(JAVA_INT, offset + Layout.Device.IFINDEX);
    if (currentIfindex != 0 && currentIfindex != ifindex && (flags & Layout.DEVICE_XDP) == 0) {
      return;
    }
    for (int i = 0; i < 6; i++) {
      devices.set(JAVA_BYTE, offset + Layout.Device.MAC + i, mac.bytes()[i]);
    }
    devices.set(JAVA_SHORT, offset + Layout.Device.FLAGS, (short) flags);
    SharedMemory.putInt(devices, offset + Layout.Device.IFINDEX, ifindex);
  }

  /**
   * Returns whether XDP can redirect frames to a device, that is, whether its entry has {@link
   * Layout#DEVICE_XMIT}.
   */
  public boolean acceptsRedirects(int ifindex) {
    long offset = offsetOf(ifindex);
    return devices.get(JAVA_INT, offset + Layout.Device.IFINDEX) == ifindex
        && (devices.get(JAVA_SHORT, offset + Layout.Device.FLAGS) & Layout.DEVICE_XMIT) != 0;
  }

  /**
   * Returns whether the tc program has received frames that the device's XDP program did not see.
   * That shows that the driver has dropped the XDP program.
   */
  public boolean isXdpBypassed(int ifindex) {
    return SharedMemory.getInt(devices, offsetOf(ifindex) + Layout.Device.XDP_MISSED) != 0;
  }

  /** Removes the entry of a device that has disappeared or no longer has a program. */
  public void remove(int ifindex) {
    long offset = offsetOf(ifindex);
    if (devices.get(JAVA_INT, offset + Layout.Device.IFINDEX) == ifindex) {
      devices.set(JAVA_INT, offset + Layout.Device.IFINDEX, 0);
      devices.set(JAVA_INT, offset + Layout.Device.XDP_MISSED, 0);
    }
  }
}
