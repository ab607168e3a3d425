package dev.sluice.plane.xdp;

import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.ClsactFilter;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.plane.xdp.attach.PinDirectory;
import dev.sluice.plane.xdp.options.PlaneOptions;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * Detects and removes the BPF programs and maps that a killed daemon, of any version, has left in
 * the kernel.
 *
 * <p>The class loads no program and reads no table, so it also works when the plane itself cannot
 * be adopted. {@code XdpPlaneFactory} calls it, and the system calls run on the caller's thread.
 */
public final class OrphanedPlane {
  private OrphanedPlane() {}

  /** Returns whether anything is pinned in the BPF file system for the plane with these options. */
  public static boolean exists(PlaneOptions options) {
    try (BpfFs fs = BpfFs.open()) {
      return !fs.list(PinDirectory.path(options.instance())).isEmpty();
    } catch (BpfException | UncheckedIOException e) {
      return false;
    }
  }

  /** Detaches the programs from all devices, and unpins the maps so that the kernel frees them. */
  public static void remove(PlaneOptions options) {
    if (!exists(options)) {
      return;
    }
    // A clsact filter belongs to its device and has no pin, so it must be detached explicitly.
    try (RtnetlinkClient netlink = RtnetlinkClient.open()) {
      for (Link link : netlink.links()) {
        ClsactFilter.detachBoth(link.index());
      }
    }
    Path directory = PinDirectory.path(options.instance());
    try (BpfFs fs = BpfFs.open()) {
      // The kernel detaches a BPF link when its last pin is removed.
      for (String file : fs.list(directory)) {
        boolean _ = fs.unpin(directory.resolve(file));
      }
      boolean _ = fs.removeDirectory(directory);
    }
  }
}
