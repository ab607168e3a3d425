package dev.sluice.linux;

import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.LostState;
import dev.sluice.linux.state.StateFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Sysctls that this process changes for as long as it runs. Their former values are kept in a file,
 * too: a process that is killed restores nothing, so its successor does. A value that somebody else
 * has set meanwhile stays. Thread-safe.
 */
public final class TemporarySysctls {
  private static final System.Logger LOG = System.getLogger("dev.sluice.linux");
  private static final String BOOT = "kernel.random.boot_id";
  private static final String LOSS = "sysctls that a killed daemon changed cannot be restored";
  private static final String TITLE = "sluice sysctls 1 ";
  private static final String SEPARATOR = "\t";

  /** The changed settings, in the order of their changes. */
  private static final Map<Key, Loan> LOANS = new LinkedHashMap<>();

  private static @Nullable Path file;

  /** Whether the file could not be written, so that it lacks changes. */
  private static boolean behind;

  private TemporarySysctls() {}

  /** A setting in a network namespace. */
  private record Key(long namespace, String name) {}

  /**
   * A changed setting.
   *
   * @param before the machine's value
   * @param ours what we wrote
   */
  private record Loan(String before, String ours) {}

  /**
   * From now on former values are kept in this file. What a killed process left there counts as
   * changed by this one, unless the machine has been restarted since.
   */
  public static synchronized void keepIn(Path kept) {
    file = kept;
    StateFile.load(kept, Checksum.SECOND_LINE, LOSS, TemporarySysctls::lines)
        .filter(lines -> lines.getFirst().equals(title()))
        .ifPresent(lines -> restore(kept, lines.subList(1, lines.size())));
  }

  private static List<String> lines(String text) {
    if (!text.startsWith(TITLE)) {
      throw new IllegalArgumentException("no title");
    }
    return text.lines().toList();
  }

  private static void restore(Path kept, List<String> lines) {
    boolean whole = true;
    for (String line : lines) {
      whole &= read(line.split(SEPARATOR, -1));
    }
    if (!whole) {
      LostState.setAside(kept, LOSS, "a line is not valid");
      write();
    }
  }

  private static boolean read(String[] words) {
    if (words.length != 4) {
      return false;
    }
    try {
      var _ = Sysctl.path(words[1]);
      LOANS.put(new Key(Long.parseLong(words[0]), words[1]), new Loan(words[2], words[3]));
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  /**
   * Changes a setting; one that this kernel has not, or that has the value, is left alone.
   *
   * @param name as {@link Sysctl} has it
   * @throws SyscallException when it may not be changed
   */
  public static synchronized void borrow(String name, String value) {
    borrow(Map.of(name, value));
  }

  /**
   * Changes several settings, in the map's order.
   *
   * @throws SyscallException the first refusal, when the others are changed
   */
  public static synchronized void borrow(Map<String, String> values) {
    Map<String, String> changes = new LinkedHashMap<>();
    values.forEach((name, value) -> {
      if (lend(name, value)) {
        changes.put(name, value);
      }
    });
    if (changes.isEmpty()) {
      return;
    }
    write(); // first: we may be killed between the two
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

  /** Notes the former value; false where nothing is to be changed. */
  private static boolean lend(String name, String value) {
    String present = Sysctl.read(name).map(TemporarySysctls::plain).orElse(null);
    if (present == null) {
      return false;
    }
    var key = new Key(NetworkNamespace.currentInode(), name);
    Loan known = LOANS.get(key);
    if (known != null && !known.ours().equals(present)) {
      LOANS.remove(key); // somebody else's by now
      known = null;
    }
    if (present.equals(value)) {
      return false;
    }
    LOANS.put(key, new Loan(known == null ? present : known.before(), value));
    return true;
  }

  /** Gives a setting its former value, if it was changed here. */
  public static synchronized void giveBack(String name) {
    giveBack(List.of(name));
  }

  /** Gives several settings their former values, in this order. */
  public static synchronized void giveBack(List<String> names) {
    long here = NetworkNamespace.currentInode();
    boolean any = false;
    for (String name : names) {
      any |= giveBack(new Key(here, name));
    }
    if (any) {
      write();
    }
  }

  /**
   * Gives all settings of the calling thread's network namespace their former values, the last
   * change first.
   */
  public static synchronized void giveBackAll() {
    long here = NetworkNamespace.currentInode();
    List<Key> all = LOANS.keySet().stream().filter(key -> key.namespace() == here).toList();
    all.reversed().forEach(TemporarySysctls::giveBack);
    if (!all.isEmpty()) {
      write();
    }
  }

  /** Housekeeping: a disk that was full may have room by now. */
  public static synchronized void tick() {
    if (behind) {
      write();
    }
  }

  private static boolean giveBack(Key key) {
    Loan loan = LOANS.remove(key);
    if (loan == null) {
      return false;
    }
    try {
      // Its device may be gone.
      if (Sysctl.read(key.name()).filter(v -> plain(v).equals(loan.ours())).isPresent()) {
        Sysctl.write(key.name(), loan.before());
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.WARNING, "{0} stays changed: {1}", key.name(), e.getMessage());
    }
    return true;
  }

  private static void write() {
    Path to = file;
    if (to == null) {
      return;
    }
    try {
      if (LOANS.isEmpty()) {
        Files.deleteIfExists(to);
        behind = false;
        return;
      }
      var lines = new ArrayList<>(List.of(title()));
      LOANS.forEach((key, loan) ->
          lines.add(
              String.join(
                  SEPARATOR,
                  Long.toString(key.namespace()),
                  key.name(),
                  loan.before(),
                  loan.ours())));
      AtomicFile.write(to, Checksum.SECOND_LINE.add(String.join("\n", lines) + "\n"), "rw-r--r--");
      behind = false;
    } catch (IOException e) {
      if (!behind) {
        LOG.log(
            System.Logger.Level.WARNING,
            "if the daemon is killed, the sysctls that it changed will not be restored: cannot write {0}: {1}; it is"
                + " retried every second",
            to,
            FileError.reason(e));
      }
      behind = true;
    }
  }

  private static String title() {
    return TITLE + Sysctl.read(BOOT).orElse("");
  }

  /** Values of several numbers have tabulators between them. */
  private static String plain(String value) {
    return value.replace('\t', ' ');
  }
}
