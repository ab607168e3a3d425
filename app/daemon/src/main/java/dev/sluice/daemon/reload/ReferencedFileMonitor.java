package dev.sluice.daemon.reload;

import dev.sluice.config.model.Configuration;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorInput.LocalFiles;
import dev.sluice.linux.thread.BackgroundPoll;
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
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes digests of the scripts, certificates and other files that a cluster's configuration
 * refers to. It posts them to the {@code Director}, which compares them with the digests of the
 * other hosts to detect differences. The digests are keyed with the cluster key, the secret that
 * all directors share, so that an outsider cannot use them to test a guessed token or password.
 *
 * <p>{@link #tick} runs on the core thread, and starts a poll on the disk executor every two
 * seconds. A file is read again only if its metadata has changed.
 */
public final class ReferencedFileMonitor {
  private static final long POLL_INTERVAL_NANOS = 2_000_000_000L;

  private final Supplier<Configuration> running;
  private final Consumer<DirectorInput> director;
  private final BackgroundPoll poll;

  // The following fields are confined to the disk executor.
  private @Nullable Configuration listedConfiguration;
  private List<ReferencedFile> files = List.of();
  private @Nullable ClusterKeys keys;
  private Object keyFileVersion = "";
  private Map<ReferencedFile, CachedDigest> digestCache = Map.of();
  private List<LocalFiles.File> published = List.of();

  /**
   * The cached digest of one file.
   *
   * @param version the file's metadata when it was read
   * @param file the digests, or null if the file is not compared
   */
  private record CachedDigest(Object version, LocalFiles.@Nullable File file) {}

  /**
   * Creates the monitor.
   *
   * @param disk a single-threaded executor that may block on disk I/O
   */
  public ReferencedFileMonitor(
      Supplier<Configuration> running, Consumer<DirectorInput> director, Executor disk) {
    this.running = running;
    this.director = director;
    this.poll = new BackgroundPoll("polling files", disk, POLL_INTERVAL_NANOS);
  }

  /** Starts a poll if the interval has elapsed and none is running. Called once a second. */
  public void tick(long nowNanos) {
    Configuration configuration = running.get();
    poll.startIfDue(nowNanos, () -> publish(computeDigests(configuration)));
  }

  private void publish(List<LocalFiles.File> next) {
    if (!next.equals(published)) {
      published = next;
      director.accept(new LocalFiles(next));
    }
  }

  @SuppressWarnings("ReferenceEquality") // equals() would compare up to 100,000 servers
  private List<LocalFiles.File> computeDigests(Configuration configuration) {
    // Without a cluster block, each director has its own configuration file and often its own
    // scripts, so there is nothing to compare.
    if (configuration.cluster() == null || configuration.connectionSync() == null) {
      listedConfiguration = null;
      return List.of();
    }
    if (configuration != listedConfiguration) {
      listedConfiguration = configuration;
      files =
          ReferencedFileCollector.collect(configuration).stream()
              .limit(PeerReport.MAX_FILES)
              .toList();
    }
    ClusterKeys key =
        files.isEmpty() ? null : loadClusterKeys(configuration.connectionSync().key());
    if (key == null) {
      return List.of();
    }
    Map<ReferencedFile, CachedDigest> next = new HashMap<>();
    List<LocalFiles.File> all = new ArrayList<>();
    for (ReferencedFile file : files) {
      Optional<Path> path = file.locate();
      Object version = path.map(ReferencedFileMonitor::fileVersion).orElse("missing");
      CachedDigest cached = digestCache.get(file);
      // A file may lack its digest only because the last read has failed.
      if (cached == null || cached.file == null || !cached.version.equals(version)) {
        cached = new CachedDigest(version, digestFile(file, path.orElse(null), key));
      }
      next.put(file, cached);
      Optional.ofNullable(cached.file).ifPresent(all::add);
    }
    digestCache = next;
    return all;
  }

  private static LocalFiles.@Nullable File digestFile(
      ReferencedFile file, @Nullable Path path, ClusterKeys key) {
    if (path != null && !ReferencedFile.isComparable(path)) {
      return null;
    }
    try {
      return new LocalFiles.File(
          file.displayName(),
          key.digest(file.name().getBytes(StandardCharsets.UTF_8)),
          path == null ? PeerReport.MISSING_FILE : key.digest(Files.readAllBytes(path)),
          file.kind().perDirector);
    } catch (IOException _) {
      return null; // The file has just been replaced, so the next poll reads it again.
    }
  }

  /**
   * Returns the cluster keys, and reloads them if the key file has changed. Returns null if they
   * cannot be read; connection sync reports that error.
   */
  private @Nullable ClusterKeys loadClusterKeys(Path file) {
    Object version = fileVersion(file);
    if (keys == null || !version.equals(keyFileVersion)) {
      keyFileVersion = version;
      digestCache = Map.of();
      try {
        keys = ClusterKeys.read(file);
      } catch (KeyFileException _) {
        keys = null;
      }
    }
    return keys;
  }

  /**
   * Returns a value that changes whenever the file's contents change. It uses the inode, the size
   * and the ctime, because a copy may preserve the modification time.
   */
  static Object fileVersion(Path file) {
    try {
      return Files.readAttributes(file, "unix:ino,size,ctime");
    } catch (IOException _) {
      return "unreadable";
    }
  }
}
