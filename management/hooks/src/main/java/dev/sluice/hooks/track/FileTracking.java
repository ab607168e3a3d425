package dev.sluice.hooks.track;

import dev.sluice.config.model.track.FileNumber;
import dev.sluice.config.model.track.TrackFile;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.loop.FileWatch;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Follows the {@code track_file}s by inotify. Where inotify does not report changes (by other
 * machines on NFS; on FUSE, proc and sysfs) the file is read every second. Used by one thread.
 */
final class FileTracking implements AutoCloseable {
  private static final long POLL_NANOS = 1_000_000_000L;

  /** Interval at which all files are read, whatever inotify reports. */
  private static final long COMPARE_NANOS = 10_000_000_000L;

  private static final Set<String> SILENT =
      Set.of("nfs", "nfs4", "cifs", "smb3", "9p", "ceph", "proc", "sysfs", "cgroup", "cgroup2");

  private final EventLoop loop;
  private final Trackings.Sink sink;
  private final Consumer<String> warn;
  private final FileWatch watch = FileWatch.open();
  private final EventLoop.Watch ready;
  private final EventLoop.Timer poll;
  private final Map<String, Entry> entries = new HashMap<>();
  private long compareNanos;

  private static final class Entry {
    final TrackFile config;
    final Path path;
    final boolean polled;
    FileNumber number = new FileNumber(0, "");

    Entry(TrackFile config, Path path, boolean polled) {
      this.config = config;
      this.path = path;
      this.polled = polled;
    }
  }

  FileTracking(EventLoop loop, Trackings.Sink sink, Consumer<String> warn) {
    this.loop = loop;
    this.sink = sink;
    this.warn = warn;
    this.ready = loop.watch(watch.fd(), EventLoop.READ, _ -> watch.drain(this::changed));
    this.poll = loop.timer(this::poll);
  }

  /** Tracks exactly these files, and reports the number of each before it returns. */
  void apply(List<TrackFile> desired) {
    Map<String, Entry> before = new HashMap<>(entries);
    entries.clear();
    for (TrackFile config : desired) {
      Entry old = before.get(config.name());
      Entry entry;
      if (old != null && old.config.file().equals(config.file())) {
        entry = new Entry(config, old.path, old.polled);
      } else {
        Path path = Path.of(config.file()).toAbsolutePath().normalize();
        begin(config, path);
        entry = new Entry(config, path, silent(path));
      }
      entries.put(config.name(), entry);
    }
    Set<Path> wanted = new HashSet<>();
    entries.values().forEach(entry -> wanted.add(entry.path));
    before.values().stream()
        .map(entry -> entry.path)
        .filter(path -> !wanted.contains(path))
        .forEach(watch::remove);
    for (Entry entry : entries.values()) {
      watch.add(entry.path);
      entry.number = FileNumber.read(entry.path);
      tell(entry);
    }
    poll.cancel();
    compareNanos = loop.nowNanos() + COMPARE_NANOS;
    armPoll();
  }

  /**
   * Creates the file for {@code init_file}; with keepalived's mode, because scripts of other users
   * may write to it.
   */
  private void begin(TrackFile config, Path path) {
    if (config.initialValue() == null || (Files.exists(path) && !config.overwrite())) {
      return;
    }
    try {
      AtomicFile.write(path, config.initialValue() + "\n", "rw-rw-rw-");
    } catch (IOException e) {
      warn.accept("track_file " + config.name() + ": " + path + " cannot be written: " + e);
    }
  }

  private boolean silent(Path path) {
    Path folder = path.getParent();
    while (folder != null && !Files.isDirectory(folder)) {
      folder = folder.getParent();
    }
    try {
      String type = folder == null ? "" : Files.getFileStore(folder).type();
      return SILENT.contains(type) || type.startsWith("fuse");
    } catch (IOException e) {
      return true;
    }
  }

  private void changed(FileWatch.Change change) {
    for (Entry entry : List.copyOf(entries.values())) {
      if (entry.path.equals(change.file())) {
        boolean _ = look(entry);
      }
    }
  }

  private void poll() {
    for (Entry entry : List.copyOf(entries.values())) {
      if (entry.polled) {
        boolean _ = look(entry);
      }
    }
    if (compareNanos - loop.nowNanos() <= 0) {
      compare();
    }
    armPoll();
  }

  /** Finds changes that inotify has not reported: its queue is read before and after the files. */
  private void compare() {
    compareNanos = loop.nowNanos() + COMPARE_NANOS;
    watch.drain(this::changed);
    Set<Path> found = new LinkedHashSet<>();
    for (Entry entry : List.copyOf(entries.values())) {
      if (!entry.polled && look(entry)) {
        found.add(entry.path);
      }
    }
    if (!found.isEmpty()) {
      watch.drain(change -> {
        found.remove(change.file());
        changed(change);
      });
    }
    for (Path path : found) {
      warn.accept("track_file " + path + " changed without a notification: it is watched again");
      watch.remove(path);
      watch.add(path);
    }
  }

  private void armPoll() {
    if (entries.values().stream().anyMatch(entry -> entry.polled)) {
      poll.at(loop.nowNanos() + POLL_NANOS);
    } else if (!entries.isEmpty()) {
      poll.at(compareNanos);
    }
  }

  /** Reads a file; returns whether its number has changed. */
  private boolean look(Entry entry) {
    FileNumber now = FileNumber.read(entry.path);
    if (now.equals(entry.number)) {
      return false;
    }
    entry.number = now;
    tell(entry);
    return true;
  }

  private void tell(Entry entry) {
    sink.file(entry.config.name(), entry.number.value(), entry.number.evidence());
  }

  @Override
  public void close() {
    poll.cancel();
    ready.close();
    watch.close();
  }
}
