package dev.sluice.daemon.reload;

import dev.sluice.config.model.Configuration;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Input.OwnFiles;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.key.ClusterKeys;
import dev.sluice.sync.key.KeyFileException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells the director the digests of the files that a cluster's configuration names, for the
 * comparison with its peers. They are keyed with the cluster's key, so nobody else can test a guess
 * at a token or a password against one.
 */
public final class ReferredFileWatch {
  private static final int TICKS_BETWEEN_POLLS = 2;

  private final Supplier<Configuration> running;
  private final Consumer<Input> director;
  private final Executor disk;
  private final AtomicBoolean polling = new AtomicBoolean();
  private int ticks;

  // The rest belongs to the disk's thread.
  private @Nullable Configuration listedFor;
  private List<ReferredFile> files = List.of();
  private @Nullable ClusterKeys keys;
  private Object keyStamp = "";
  private Map<ReferredFile, Reading> readings = Map.of();
  private List<OwnFiles.File> published = List.of();

  /** {@code file} is null for one that is not compared. */
  private record Reading(Object stamp, OwnFiles.@Nullable File file) {}

  /**
   * Connects the parts.
   *
   * @param disk one thread that may wait for a disk
   */
  public ReferredFileWatch(
      Supplier<Configuration> running, Consumer<Input> director, Executor disk) {
    this.running = running;
    this.director = director;
    this.disk = disk;
  }

  /** Once a second, on the core thread. */
  public void tick() {
    if (ticks++ % TICKS_BETWEEN_POLLS == 0 && polling.compareAndSet(false, true)) {
      Configuration now = running.get();
      disk.execute(() -> {
        try {
          publish(digests(now));
        } finally {
          polling.set(false);
        }
      });
    }
  }

  private void publish(List<OwnFiles.File> next) {
    if (!next.equals(published)) {
      published = next;
      director.accept(new OwnFiles(next));
    }
  }

  @SuppressWarnings("ReferenceEquality") // comparing 100,000 servers is what this avoids
  private List<OwnFiles.File> digests(Configuration configuration) {
    // Without the block, each director has a file of its own, and often scripts of its own.
    if (configuration.cluster() == null || configuration.connectionSync() == null) {
      listedFor = null;
      return List.of();
    }
    if (configuration != listedFor) {
      listedFor = configuration;
      files = ReferredFiles.of(configuration).stream().limit(PeerReport.MOST_FILES).toList();
    }
    ClusterKeys key = files.isEmpty() ? null : key(configuration.connectionSync().key());
    if (key == null) {
      return List.of();
    }
    Map<ReferredFile, Reading> next = new HashMap<>();
    List<OwnFiles.File> all = new ArrayList<>();
    for (ReferredFile file : files) {
      Optional<Path> path = file.locate();
      Object stamp = path.map(ReferredFileWatch::stamp).orElse("missing");
      Reading reading = readings.get(file);
      if (reading == null || !reading.stamp.equals(stamp)) {
        reading = new Reading(stamp, read(file, path.orElse(null), key));
      }
      next.put(file, reading);
      Optional.ofNullable(reading.file).ifPresent(all::add);
    }
    readings = next;
    return all;
  }

  private static OwnFiles.@Nullable File read(
      ReferredFile file, @Nullable Path path, ClusterKeys key) {
    if (path != null && !ReferredFile.isComparable(path)) {
      return null;
    }
    try {
      return new OwnFiles.File(
          file.shown(),
          key.digest(file.name().getBytes(StandardCharsets.UTF_8)),
          path == null ? PeerReport.MISSING_FILE : key.digest(Files.readAllBytes(path)),
          file.kind().individual);
    } catch (IOException _) {
      return null; // It has just been replaced, so the next poll reads it again.
    }
  }

  /** Null: there is none, which connection sync reports. */
  private @Nullable ClusterKeys key(Path file) {
    Object stamp = stamp(file);
    if (!stamp.equals(keyStamp)) {
      keyStamp = stamp;
      readings = Map.of();
      try {
        keys = ClusterKeys.read(file);
      } catch (KeyFileException _) {
        keys = null;
      }
    }
    return keys;
  }

  /** Changes with the contents, even if a copy keeps the time of modification. */
  private static Object stamp(Path file) {
    try {
      return Files.readAttributes(file, "unix:ino,size,ctime");
    } catch (IOException _) {
      return "unreadable";
    }
  }
}
