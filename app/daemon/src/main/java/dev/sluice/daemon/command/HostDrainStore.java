package dev.sluice.daemon.command;

import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Stores a <em>host drain</em> ({@code sluice drain machine}), which moves this host's VIPs to
 * other directors and must survive a reboot. A drain puts VRRP instances on <em>standby</em>, so
 * that they do not preempt. The ordinary record of these instances is in the runtime directory and
 * is lost at a reboot. While a host drain is active, this class keeps a copy in the state
 * directory.
 *
 * <p>Only an operator ends the drain. If an instance becomes master because no other director is
 * available, the drain is <em>interrupted</em>, and {@link HandoverCommandHandler} returns the
 * instance to standby as soon as possible.
 *
 * <p>The file has one line per instance, with a time and the name. A line with only a time means
 * that the announced addresses, which are advertised to routers through BIRD or FRR, are drained.
 * Thread-safe.
 */
final class HostDrainStore {
  private final StateFile file;
  private boolean active;
  private boolean interrupted;
  private Map<String, Instant> instances = Map.of();
  private @Nullable Instant announcedDrainedSince;

  /** Loads the file. The drain is active if a valid file exists. */
  HostDrainStore(Path path, Executor disk) {
    file =
        StateFile.persistent(
            path, "drains of this machine", "rw-r--r--", StateFileChecksum.FIRST_LINE, disk);
    file.load(HostDrainStore::parse)
        .ifPresent(stored -> {
          active = true;
          // parse() stores the line without an instance's name under the empty key.
          announcedDrainedSince = stored.remove("");
          instances = Map.copyOf(stored);
        });
  }

  private static Map<String, Instant> parse(String text) {
    Map<String, Instant> since = new TreeMap<>();
    for (String line : text.lines().toList()) {
      String[] fields = line.split(" ", 2);
      since.put(fields.length == 2 ? fields[1] : "", Instant.parse(fields[0]));
    }
    return since;
  }

  /**
   * Returns the instances that the host drain keeps on standby, each with the time at which its
   * standby began. The map is empty if no host drain is active.
   */
  synchronized Map<String, Instant> instances() {
    return active ? instances : Map.of();
  }

  /**
   * Returns since when the host drain applies to the announced addresses, or null if it does not.
   */
  synchronized @Nullable Instant announcedDrainedSince() {
    return active ? announcedDrainedSince : null;
  }

  /**
   * Begins a host drain, which makes the current standby survive a reboot. Instances that are only
   * about to enter standby are added by {@link #onStandbyChanged}.
   */
  synchronized void begin(Map<String, Instant> standby) {
    instances = standby;
    interrupted = false;
    active = true;
    write();
  }

  /** Ends the host drain and removes the file. Called for an operator's command. */
  synchronized void end() {
    if (active) {
      active = false;
      file.save(null);
    }
  }

  /** Returns whether instances have left standby without a command, and should return to it. */
  synchronized boolean isInterrupted() {
    return active && interrupted;
  }

  /**
   * Records the instances that are on standby now. If an active drain has lost instances, it is
   * marked as interrupted and keeps its earlier list.
   */
  synchronized void onStandbyChanged(Map<String, Instant> since) {
    interrupted = active && since.size() < instances.size();
    if (!interrupted) {
      instances = since;
    }
    if (active) {
      write();
    }
  }

  /**
   * Records since when the announced addresses are drained. Null means that they are not drained.
   */
  synchronized void onAnnouncedDrainChanged(@Nullable Instant since) {
    announcedDrainedSince = since;
    if (active) {
      write();
    }
  }

  private void write() {
    var text = new StringBuilder(announcedDrainedSince == null ? "" : announcedDrainedSince + "\n");
    new TreeMap<>(instances).forEach((name, since) -> text.append(since + " " + name + "\n"));
    file.save(text.isEmpty() ? null : text.toString());
  }

  StateFile file() {
    return file;
  }
}
