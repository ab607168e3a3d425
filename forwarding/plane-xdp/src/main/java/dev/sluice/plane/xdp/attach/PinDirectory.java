package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.lvs.PlaneException;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.ReplacedPlaneReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The directory in which a plane pins its BPF maps, programs and links. A <em>plane</em> is one
 * loaded set of the BPF programs that forward packets, together with their maps. Pinned objects
 * stay in the kernel, and keep forwarding, when the process dies.
 *
 * <p>The directory is below {@code /sys/fs/bpf/sluice/}. Its name consists of the network
 * namespace's inode number and the instance name, so that several daemons on one host do not
 * interfere. {@code XdpPlane} opens the directory and closes it with the plane. All methods do
 * their I/O on the caller's thread.
 */
public final class PinDirectory implements AutoCloseable {
  private static final Path ROOT = BpfFs.ROOT.resolve("sluice");

  private final @Nullable BpfFs fs;
  private final Path path;

  private PinDirectory(@Nullable BpfFs fs, Path path) {
    this.fs = fs;
    this.path = path;
  }

  /** Returns a placeholder for a plane that pins nothing, as in tests. */
  public static PinDirectory none() {
    return new PinDirectory(null, ROOT);
  }

  /**
   * Opens the directory of an instance, and creates it if it is missing.
   *
   * @throws PlaneException if the directory cannot be created in the BPF file system (bpffs)
   */
  public static PinDirectory open(String instance) {
    Path path = path(instance);
    BpfFs fs = BpfFs.open();
    try {
      fs.makeDirectories(path);
      return new PinDirectory(fs, path);
    } catch (UncheckedIOException e) {
      // Another process may just have unmounted an empty bpffs. Retry once, with a new mount.
      fs.close();
    }
    fs = BpfFs.open();
    try {
      fs.makeDirectories(path);
      return new PinDirectory(fs, path);
    } catch (UncheckedIOException e) {
      fs.close();
      throw new PlaneException("cannot make the directory " + path + ": " + e.getMessage(), e);
    }
  }

  /**
   * Returns whether the plane of a killed daemon, of any version, is still forwarding for this
   * instance: its programs must be attached to a device, and its tables must be readable.
   */
  public static boolean hasOrphanedPlane(String instance) {
    Path path = path(instance);
    try (BpfFs fs = BpfFs.open()) {
      return !fs.list(path).isEmpty()
          && AttachmentManager.isAttached(fs, path)
          && ReplacedPlaneReader.isReadable(fs, path);
    } catch (BpfException | UncheckedIOException e) {
      return false;
    }
  }

  /**
   * Opens the directory of an instance only to call {@link #hasPinnedMaps}, and returns the result.
   * The maps of a running plane are not found if another bpffs has been mounted over the one that
   * has its pins.
   */
  public static boolean containsPlane(String instance) {
    try (PinDirectory directory = open(instance)) {
      boolean used = directory.hasPinnedMaps();
      if (!used) {
        directory.removeIfEmpty();
      }
      return used;
    }
  }

  public static Path path(String instance) {
    return ROOT.resolve(namespaceInode() + "-" + instance);
  }

  private static long namespaceInode() {
    try {
      String link = Files.readSymbolicLink(Path.of("/proc/thread-self/ns/net")).toString();
      return Long.parseLong(link.substring(link.indexOf('[') + 1, link.indexOf(']')));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot tell the network namespace", e);
    }
  }

  /** Returns the BPF file system, or null if this plane pins nothing. */
  public @Nullable BpfFs fs() {
    return fs;
  }

  public Path path() {
    return path;
  }

  /**
   * Returns whether a plane's maps are pinned in this directory, whether or not its programs are
   * attached.
   */
  public boolean hasPinnedMaps() {
    return fs != null && !PlaneMaps.pins(fs, path).isEmpty();
  }

  /** Removes the pins of the maps and programs, so that they do not outlive the daemon. */
  public void unpin() {
    if (fs != null) {
      PlaneMaps.unpin(fs, path);
    }
  }

  /** Removes the pins of the maps and programs, and then the directories that have become empty. */
  public void remove() {
    unpin();
    removeIfEmpty();
    if (fs != null) {
      boolean _ = fs.removeDirectory(ROOT);
    }
  }

  public void removeIfEmpty() {
    if (fs != null) {
      boolean _ = fs.removeDirectory(path);
    }
  }

  @Override
  public void close() {
    if (fs != null) {
      fs.close();
    }
  }
}
