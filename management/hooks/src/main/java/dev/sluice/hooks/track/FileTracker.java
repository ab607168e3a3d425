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
 * Watches each {@code track_file} with inotify, and reports the number in the file whenever it
 * changes. Where inotify misses changes (those by other hosts on NFS, and those on FUSE, proc and
 * sysfs), the file is read every second. As a safeguard, all files are also read every ten seconds.
 *
 * <p>{@link FileAndProcessTrackers} creates the tracker, and runs it on its event loop.
 */
final class FileTracker implements AutoCloseable {
  private static final long POLL_NANOS = 1_000_000_000L;

  /** The interval at which all files are read again, in case inotify has missed a change. */
  private static final long RESYNC_INTERVAL_NANOS = 10_000_000_000L;

  private static final Set<String> FILESYSTEMS_WITHOUT_INOTIFY =
      Set.of("nfs", "nfs4", "cifs", "smb3", "9p", "ceph", "proc", "sysfs", "cgroup", "cgroup2");

  private final EventLoop loop;
  private final FileAndProcessTrackers.Sink sink;
  private final Consumer<String> warn;
  private final FileWatch watch = FileWatch.open();
  private final EventLoop.Watch inotifyRegistration;
  private final EventLoop.Timer poll;
  private final Map<String, Entry> entries = new HashMap<>();
  private long nextResyncNanos;

  private static final class Entry {
    final TrackFile config;
    final Path path;
    final boolean polled;
    FileNumber number = new FileNumber(0, "");

    /** Whether the last read failed although the file exists. It is then read every second. */
    boolean stale;

    Entry(TrackFile config, Path path, boolean polled) {
      this.config = config;
      this.path = path;
      this.polled = polled;
    }
  }

  FileTracker(EventLoop loop, FileAndProcessTrackers.Sink sink, Consumer<String> warn) {
    this.loop = loop;
    this.sink = sink;
    this.warn = warn;
    try {
      this.inotifyRegistration =
          loop.watch(watch.fd(), EventLoop.READ, _ -> watch.drain(this::onFileChanged));
    } catch (RuntimeException e) {
      watch.close();
      throw e;
    }
    this.poll = loop.timer(this::poll);
  }

  /** Replaces the set of tracked files, and reports the number in each before it returns. */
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
        writeInitialValue(config, path);
        entry = new Entry(config, path, needsPolling(path));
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
      publish(entry);
    }
    poll.cancel();
    nextResyncNanos = loop.nowNanos() + RESYNC_INTERVAL_NANOS;
    armPoll();
  }

  /**
   * Writes the value of {@code init_file} to the file. The file gets keepalived's mode, because
   * scripts of other users may write to it.
   */
  private void writeInitialValue(TrackFile config, Path path) {
    if (config.initialValue() == null || (Files.exists(path) && !config.overwrite())) {
      return;
    }
    try {
      AtomicFile.write(path, config.initialValue() + "\n", "rw-rw-rw-");
    } catch (IOException e) {
      warn.accept("track_file " + config.name() + ": " + path + " cannot be written: " + e);
    }
  }

  private boolean needsPolling(Path path) {
    Path folder = path.getParent();
    while (folder != null && !Files.isDirectory(folder)) {
      folder = folder.getParent();
    }
    try {
      String type = folder == null ? "" : Files.getFileStore(folder).type();
      return FILESYSTEMS_WITHOUT_INOTIFY.contains(type) || type.startsWith("fuse");
    } catch (IOException e) {
      return true;
    }
  }

  private void onFileChanged(FileWatch.Change change) {
    for (Entry entry : List.copyOf(entries.values())) {
      if (entry.path.equals(change.file())) {
        boolean _ = refresh(entry);
      }
    }
  }

  private void poll() {
    for (Entry entry : List.copyOf(entries.values())) {
      if (entry.polled || entry.stale) {
        boolean _ = refresh(entry);
      }
    }
    if (nextResyncNanos - loop.nowNanos() <= 0) {
      resync();
    }
    armPoll();
  }

  /**
   * Reads the watched files to find changes that inotify has missed. The inotify queue is drained
   * before and after, so that a change whose event is still queued does not count as missed.
   */
  private void resync() {
    nextResyncNanos = loop.nowNanos() + RESYNC_INTERVAL_NANOS;
    watch.drain(this::onFileChanged);
    Set<Path> found = new LinkedHashSet<>();
    for (Entry entry : List.copyOf(entries.values())) {
      if (!entry.polled && refresh(entry)) {
        found.add(entry.path);
      }
    }
    if (!found.isEmpty()) {
      watch.drain(change -> {
        found.remove(change.file());
        onFileChanged(change);
      });
    }
    for (Path path : found) {
      warn.accept("track_file " + path + " changed without a notification: it is watched again");
      watch.remove(path);
      watch.add(path);
    }
  }

  private void armPoll() {
    if (entries.values().stream().anyMatch(entry -> entry.polled || entry.stale)) {
      poll.at(loop.nowNanos() + POLL_NANOS);
    } else if (!entries.isEmpty()) {
      poll.at(nextResyncNanos);
    }
  }

  /** Reads a file and publishes its number if that has changed. Returns whether it has changed. */
  private boolean refresh(Entry entry) {
    FileNumber current = FileNumber.read(entry.path);
    if (current.readFailed() && Files.isRegularFile(entry.path)) {
      // A lack of descriptors or of permission, or an I/O error, says nothing about the number.
      // Reporting 0 would end the FAULT that the file asks for.
      if (!entry.stale) {
        entry.stale = true;
        warn.accept(
            "track_file %s: reading %s fails, so its last number, %d, stays in use"
                .formatted(entry.config.name(), entry.path, entry.number.value()));
        armPoll();
      }
      return false;
    }
    entry.stale = false;
    if (current.equals(entry.number)) {
      return false;
    }
    entry.number = current;
    publish(entry);
    return true;
  }

  private void publish(Entry entry) {
    sink.file(entry.config.name(), entry.number.value(), entry.number.evidence());
  }

  @Override
  public void close() {
    poll.cancel();
    inotifyRegistration.close();
    watch.close();
  }
}
