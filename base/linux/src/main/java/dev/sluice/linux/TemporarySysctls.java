package dev.sluice.linux;

import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.DamagedStateFiles;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Changes sysctls for the lifetime of the daemon, and restores their original values afterward. The
 * drivers and data planes set what they need, such as {@code arp_ignore}, and the daemon calls
 * {@link #revertAll} when it stops.
 *
 * <p>A killed process cannot restore anything, so the original values are also stored in a file,
 * from which the next daemon takes them over. A setting that somebody else has changed in the
 * meantime is not restored. Thread-safe.
 */
public final class TemporarySysctls {
  private static final System.Logger LOG = System.getLogger("dev.sluice.linux");
  private static final String BOOT_ID_SYSCTL = "kernel.random.boot_id";
  private static final String LOSS_CONSEQUENCE =
      "sysctls that a killed daemon changed cannot be restored";
  private static final String TITLE = "sluice sysctls 1 ";
  private static final String SEPARATOR = "\t";

  /** The changed settings, in the order of their changes. */
  private static final Map<Key, Change> CHANGES = new LinkedHashMap<>();

  private static @Nullable Path file;

  /** Whether the last write of the file failed, so that the file lacks some changes. */
  private static boolean fileOutdated;

  private TemporarySysctls() {}

  /** A setting in a network namespace. */
  private record Key(long namespace, String name) {}

  /**
   * A setting that this process has changed.
   *
   * @param original the value before the change
   * @param applied the value that this process wrote
   */
  private record Change(String original, String applied) {}

  /**
   * Stores the original values in this file from now on. Changes that a killed process has recorded
   * there are adopted, unless the host has rebooted since.
   */
  public static synchronized void persistTo(Path stateFile) {
    file = stateFile;
    StateFile.load(
            stateFile, StateFileChecksum.SECOND_LINE, LOSS_CONSEQUENCE, TemporarySysctls::lines)
        .filter(lines -> lines.getFirst().equals(title()))
        .ifPresent(lines -> loadChanges(stateFile, lines.subList(1, lines.size())));
  }

  private static List<String> lines(String text) {
    if (!text.startsWith(TITLE)) {
      throw new IllegalArgumentException("no title");
    }
    return text.lines().toList();
  }

  private static void loadChanges(Path stateFile, List<String> lines) {
    boolean allValid = true;
    for (String line : lines) {
      allValid &= parseChange(line.split(SEPARATOR, -1));
    }
    if (!allValid) {
      DamagedStateFiles.setAside(stateFile, LOSS_CONSEQUENCE, "a line is not valid");
      saveStateFile();
    }
  }

  private static boolean parseChange(String[] fields) {
    if (fields.length != 4) {
      return false;
    }
    try {
      var _ = Sysctl.path(fields[1]);
      CHANGES.put(new Key(Long.parseLong(fields[0]), fields[1]), new Change(fields[2], fields[3]));
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  /**
   * Changes a setting and remembers its original value. Does nothing if the kernel has no such
   * setting, or if the setting already has this value.
   *
   * @param name the name in the syntax of {@link Sysctl}
   * @throws SyscallException if the kernel refuses the change
   */
  public static synchronized void set(String name, String value) {
    set(Map.of(name, value));
  }

  /**
   * Changes several settings, in the map's order.
   *
   * @throws SyscallException the first failure, after all other settings have been tried
   */
  public static synchronized void set(Map<String, String> values) {
    Map<String, String> changes = new LinkedHashMap<>();
    values.forEach((name, value) -> {
      if (recordOriginal(name, value)) {
        changes.put(name, value);
      }
    });
    if (changes.isEmpty()) {
      return;
    }
    // Save the original values first, because the process may be killed after changing a setting.
    saveStateFile();
    List<SyscallException> refusals = new ArrayList<>();
    changes.forEach((name, value) -> {
      try {
        Sysctl.write(name, value);
      } catch (SyscallException e) {
        refusals.add(e);
      }
    });
    if (!refusals.isEmpty()) {
      throw refusals.getFirst();
    }
  }

  /** Records the original value of a setting. Returns false if the setting needs no change. */
  private static boolean recordOriginal(String name, String value) {
    String present = Sysctl.read(name).map(TemporarySysctls::normalizeTabs).orElse(null);
    if (present == null) {
      return false;
    }
    var key = new Key(NetworkNamespace.currentInode(), name);
    Change known = CHANGES.get(key);
    if (known != null && !known.applied().equals(present)) {
      CHANGES.remove(key); // Somebody else has changed the setting since.
      known = null;
    }
    if (present.equals(value)) {
      return false;
    }
    CHANGES.put(key, new Change(known == null ? present : known.original(), value));
    return true;
  }

  /** Restores the original value of a setting, if this class changed it. */
  public static synchronized void revert(String name) {
    revert(List.of(name));
  }

  /**
   * Restores the original values of several settings, in the given order.
   *
   * @throws SyscallException for a transient error, after which the call can be repeated
   */
  public static synchronized void revert(List<String> names) {
    long here = NetworkNamespace.currentInode();
    int before = CHANGES.size();
    try {
      names.forEach(name -> revert(new Key(here, name)));
    } finally {
      if (CHANGES.size() != before) {
        saveStateFile();
      }
    }
  }

  /**
   * Restores all changed settings of the calling thread's network namespace, starting with the
   * latest change.
   */
  public static synchronized void revertAll() {
    long here = NetworkNamespace.currentInode();
    List<Key> all = CHANGES.keySet().stream().filter(key -> key.namespace() == here).toList();
    var retry = new StopRetry();
    for (Key key : all.reversed()) {
      try {
        retry.run(() -> revert(key));
      } catch (SyscallException e) {
        warnStaysChanged(key, e);
      }
    }
    if (!all.isEmpty()) {
      saveStateFile();
    }
  }

  /** Retries a failed write of the file, because a full disk may have space again. */
  public static synchronized void tick() {
    if (fileOutdated) {
      saveStateFile();
    }
  }

  private static void revert(Key key) {
    Change change = CHANGES.remove(key);
    if (change == null) {
      return;
    }
    try {
      // The setting may no longer exist, because its device may have been removed.
      if (Sysctl.read(key.name())
          .filter(v -> normalizeTabs(v).equals(change.applied()))
          .isPresent()) {
        Sysctl.write(key.name(), change.original());
      }
    } catch (SyscallException e) {
      if (e.isTransient()) {
        CHANGES.put(key, change);
        throw e;
      }
      warnStaysChanged(key, e);
    }
  }

  private static void warnStaysChanged(Key key, SyscallException e) {
    LOG.log(System.Logger.Level.WARNING, "{0} stays changed: {1}", key.name(), e.getMessage());
  }

  private static void saveStateFile() {
    Path to = file;
    if (to == null) {
      return;
    }
    try {
      if (CHANGES.isEmpty()) {
        Files.deleteIfExists(to);
        fileOutdated = false;
        return;
      }
      var lines = new ArrayList<>(List.of(title()));
      CHANGES.forEach((key, change) ->
          lines.add(
              String.join(
                  SEPARATOR,
                  Long.toString(key.namespace()),
                  key.name(),
                  change.original(),
                  change.applied())));
      AtomicFile.write(
          to, StateFileChecksum.SECOND_LINE.add(String.join("\n", lines) + "\n"), "rw-r--r--");
      fileOutdated = false;
    } catch (SyscallException _) {
      fileOutdated = true; // The boot ID could not be read.
    } catch (IOException e) {
      if (!fileOutdated) {
        LOG.log(
            System.Logger.Level.WARNING,
            "if the daemon is killed, the sysctls that it changed will not be restored: cannot write {0}: {1}; it is"
                + " retried every second",
            to,
            FileError.reason(e));
      }
      fileOutdated = true;
    }
  }

  private static String title() {
    return TITLE + Sysctl.read(BOOT_ID_SYSCTL).orElse("");
  }

  /**
   * Replaces the tabs with which the kernel separates the numbers of a multi-value setting by
   * spaces.
   */
  private static String normalizeTabs(String value) {
    return value.replace('\t', ' ');
  }
}
