package dev.sluice.daemon.order;

import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.StateFile;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A copy of the director's standby in the state directory, for a drain that a reboot must not end.
 * Only an operator ends it: a director that was elected for lack of another returns to standby. The
 * file has a line with the time and the name of each instance, and one with only a time if
 * announced addresses are drained. Thread-safe.
 */
final class MachineDrain {
  private final StateFile file;
  private boolean active;
  private boolean interrupted;
  private Map<String, Instant> instances = Map.of();
  private @Nullable Instant announcedSince;

  /** Reads the file. */
  MachineDrain(Path path, Executor disk) {
    file =
        StateFile.persistent(
            path, "drains of this machine", "rw-r--r--", Checksum.FIRST_LINE, disk);
    file.load(MachineDrain::parse)
        .ifPresent(stored -> {
          active = true;
          announcedSince = stored.remove("");
          instances = Map.copyOf(stored);
        });
  }

  private static Map<String, Instant> parse(String text) {
    Map<String, Instant> since = new TreeMap<>();
    for (String line : text.lines().toList()) {
      String[] words = line.split(" ", 2);
      since.put(words.length == 2 ? words[1] : "", Instant.parse(words[0]));
    }
    return since;
  }

  /** The instances that are on standby for such a drain, and since when. */
  synchronized Map<String, Instant> instances() {
    return active ? instances : Map.of();
  }

  /** Since when the announced addresses are drained by it; null: they are not. */
  synchronized @Nullable Instant announcedSince() {
    return active ? announcedSince : null;
  }

  /** Makes the present standby, which may be just beginning, survive a reboot. */
  synchronized void begin(Map<String, Instant> standby) {
    instances = standby;
    interrupted = false;
    active = true;
    write();
  }

  /** Ends it, on an operator's order. */
  synchronized void end() {
    if (active) {
      active = false;
      file.keep(null);
    }
  }

  /** Whether its instances have left standby without an order, and should return to it. */
  synchronized boolean isInterrupted() {
    return active && interrupted;
  }

  /** Takes the instances that are on standby now. */
  synchronized void onStandby(Map<String, Instant> since) {
    interrupted = active && since.size() < instances.size();
    if (!interrupted) {
      instances = since;
    }
    if (active) {
      write();
    }
  }

  /** Takes since when the announced addresses are drained; null: they are not. */
  synchronized void onAnnounced(@Nullable Instant since) {
    announcedSince = since;
    if (active) {
      write();
    }
  }

  private void write() {
    var text = new StringBuilder(announcedSince == null ? "" : announcedSince + "\n");
    new TreeMap<>(instances).forEach((name, since) -> text.append(since + " " + name + "\n"));
    file.keep(text.isEmpty() ? null : text.toString());
  }

  StateFile file() {
    return file;
  }
}
