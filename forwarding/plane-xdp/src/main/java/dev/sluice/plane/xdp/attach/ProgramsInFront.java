package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.IngressOrder;
import dev.sluice.lvs.Plane.Attachment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Names other programs at tc that get a device's packets before the plane. The kernel sends no
 * notification of them, so the devices are polled in turn. Nothing is attached again: two daemons
 * that both insist on the first place would take it from each other for ever.
 */
final class ProgramsInFront {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");
  private static final int DEVICES_PER_POLL = 8;

  private volatile Map<Integer, String> names = Map.of();
  private int next;

  /** Reads the order on the next few devices. */
  void poll(List<Attachment> devices) {
    List<Attachment> attached = devices.stream().filter(a -> a.hook() != null).toList();
    Map<Integer, String> now = new HashMap<>();
    attached.forEach(a -> now.put(a.index(), names.getOrDefault(a.index(), "")));
    for (int i = 0; i < Math.min(DEVICES_PER_POLL, attached.size()); i++) {
      next = (next + 1) % attached.size();
      Attachment device = attached.get(next);
      String found = read(device.index());
      if (!found.equals(now.put(device.index(), found)) && !found.isEmpty()) {
        LOG.log(
            System.Logger.Level.WARNING,
            "on {0} the plane gets only the packets that other programs pass on: {1}; see"
                + " ''sluice doctor''",
            device.name(),
            found);
      }
    }
    names = now;
  }

  private static String read(int ifindex) {
    try {
      return IngressOrder.of(ifindex).map(order -> IngressOrder.names(order.before())).orElse("");
    } catch (SyscallException e) {
      return ""; // the device has just gone
    }
  }

  /** The device with those programs in its reason; any thread. */
  Attachment addTo(Attachment device) {
    String found = names.getOrDefault(device.index(), "");
    return found.isEmpty()
        ? device
        : new Attachment(
            device.name(),
            device.index(),
            device.hook(),
            device.reason() + "; other programs get its packets first at tc: " + found,
            device.refused());
  }
}
