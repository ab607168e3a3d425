package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.IngressProgramOrder;
import dev.sluice.lvs.DataPlane.Attachment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Detects tc programs of other applications that receive a device's packets before sluice's data
 * plane, the BPF programs that forward packets, does. It logs a warning, and adds their names to
 * the device's status.
 *
 * <p>The kernel sends no notification of such programs, so the devices are polled in rotation. The
 * plane is never attached again to regain the first position, because two daemons that both
 * insisted on it would take it from each other forever.
 *
 * <p>{@link DeviceAttachmentMonitor} polls on the thread that owns the plane.
 */
final class ForeignProgramMonitor {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");
  private static final int DEVICES_PER_POLL = 8;

  private volatile Map<Integer, String> namesByIfindex = Map.of();
  private int cursor;

  /** Reads the order of the tc programs on the next few devices. */
  void poll(List<Attachment> devices) {
    List<Attachment> attached = devices.stream().filter(a -> a.hook() != null).toList();
    Map<Integer, String> updated = new HashMap<>();
    attached.forEach(a -> updated.put(a.index(), namesByIfindex.getOrDefault(a.index(), "")));
    for (int i = 0; i < Math.min(DEVICES_PER_POLL, attached.size()); i++) {
      cursor = (cursor + 1) % attached.size();
      Attachment device = attached.get(cursor);
      String programNames = readPrecedingPrograms(device.index());
      // Store the names, and warn only if they differ from those of the previous poll.
      if (!programNames.equals(updated.put(device.index(), programNames))
          && !programNames.isEmpty()) {
        LOG.log(
            System.Logger.Level.WARNING,
            "on {0} the plane gets only the packets that other programs pass on: {1}; see"
                + " ''sluice doctor''",
            device.name(),
            programNames);
      }
    }
    namesByIfindex = updated;
  }

  private static String readPrecedingPrograms(int ifindex) {
    try {
      return IngressProgramOrder.of(ifindex)
          .map(order -> IngressProgramOrder.names(order.before()))
          .orElse("");
    } catch (SyscallException e) {
      return ""; // the device has just been removed
    }
  }

  /**
   * Returns the device's status with the names of the preceding programs added to its reason. May
   * be called from any thread.
   */
  Attachment annotate(Attachment device) {
    String programNames = namesByIfindex.getOrDefault(device.index(), "");
    return programNames.isEmpty()
        ? device
        : new Attachment(
            device.name(),
            device.index(),
            device.hook(),
            device.reason() + "; other programs get its packets first at tc: " + programNames,
            device.refused());
  }
}
