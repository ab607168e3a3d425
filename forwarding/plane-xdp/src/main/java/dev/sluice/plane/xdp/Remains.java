package dev.sluice.plane.xdp;

import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.Clsact;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.plane.xdp.attach.PinDirectory;
import dev.sluice.plane.xdp.options.Options;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * What a killed daemon has left of its plane, of whatever version. Nothing here loads a program or
 * reads a table, so it works where the plane itself could not be taken over.
 */
public final class Remains {
  private Remains() {}

  /** Whether anything is pinned for this plane. */
  public static boolean exist(Options options) {
    try (BpfFs fs = BpfFs.open()) {
      return !fs.list(PinDirectory.path(options.instance())).isEmpty();
    } catch (BpfException | UncheckedIOException e) {
      return false;
    }
  }

  /** Takes the programs off the devices, and frees the tables. */
  public static void remove(Options options) {
    if (!exist(options)) {
      return;
    }
    // Filters at clsact belong to their device, and are pinned nowhere.
    try (RouteNetlink netlink = RouteNetlink.open()) {
      for (Link link : netlink.links()) {
        Clsact.detachQuietly(link.index());
      }
    }
    Path directory = PinDirectory.path(options.instance());
    try (BpfFs fs = BpfFs.open()) {
      // A link ends with its last pin.
      for (String file : fs.list(directory)) {
        boolean _ = fs.unpin(directory.resolve(file));
      }
      boolean _ = fs.removeDirectory(directory);
    }
  }
}
