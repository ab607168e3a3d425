package dev.sluice.daemon.reload;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.sluice.api.RuntimeDir;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.diagnose.otherdaemons.DaemonDirectories;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements keepalived's two files through which other programs coordinate with reloads. A program
 * schedules a reload by writing a time into the {@code reload_time_file} (see {@link
 * ReloadSchedule}). The {@code reload_file} is a marker that exists while a reload runs, so a
 * program can wait for its deletion.
 *
 * <p>{@link #configure} is called on the core thread, and all other methods on the main thread.
 */
public final class ReloadControlFiles {
  private static final System.Logger LOG = System.getLogger(ReloadControlFiles.class.getName());

  private final RuntimeDir runtime;
  private final Supplier<ZoneId> zone;
  private volatile Settings settings =
      new Settings(/* markerFile= */ null, /* timeFile= */ null, /* repeat= */ false);
  private @Nullable ReloadSchedule schedule;

  private record Settings(@Nullable Path markerFile, @Nullable Path timeFile, boolean repeat) {}

  /**
   * Creates an instance that uses no files until {@link #configure} is called.
   *
   * @param zone supplies the time zone of local times; called only if a time file is configured
   */
  public ReloadControlFiles(RuntimeDir runtime, Supplier<ZoneId> zone) {
    this.runtime = runtime;
    this.zone = zone;
  }

  /** Takes the paths of both files from the configuration that is being applied. */
  public void configure(Configuration next) {
    GlobalDefs.Reload reload = next.global().files().reload();
    settings =
        new Settings(
            // An empty name selects the default path, and null means that no marker is used.
            "".equals(reload.reloadFile()) ? defaultMarker(next) : path(reload.reloadFile()),
            path(reload.reloadTimeFile()),
            reload.reloadRepeat());
  }

  /**
   * Returns the default path of the {@code reload_file}. A daemon with {@code --runtime-dir} keeps
   * the file in that directory, and leaves the host-wide path to the host's main daemon.
   */
  private Path defaultMarker(Configuration configuration) {
    return runtime.state().startsWith(runtime.directory())
        ? runtime.directory().resolve("keepalived.reload")
        : DaemonDirectories.keepalivedFile(configuration.process(), ".reload");
  }

  private static @Nullable Path path(@Nullable String name) {
    try {
      return name == null ? null : Path.of(name);
    } catch (InvalidPathException e) {
      LOG.log(System.Logger.Level.WARNING, "{0} is not used: {1}; rename it", name, e.getReason());
      return null;
    }
  }

  /** Reads the time file, and returns true once when the scheduled time has been reached. */
  public boolean pollSchedule(Instant now) {
    Settings current = settings;
    Path file = current.timeFile();
    if (file == null) {
      schedule = null;
      return false;
    }
    if (schedule == null || !schedule.file().equals(file)) {
      schedule = new ReloadSchedule(file, zone.get(), now, LOG::log);
    }
    return schedule.poll(now, current.repeat());
  }

  /**
   * Returns the time until {@link #pollSchedule} should be called again. That is the next full
   * second, because scheduled times are whole seconds. Returns {@code Long.MAX_VALUE} if no time
   * file is configured.
   */
  public long nanosUntilNextPoll(Instant now) {
    Instant next = now.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
    return schedule == null ? Long.MAX_VALUE : ChronoUnit.NANOS.between(now, next);
  }

  /**
   * Deletes the {@code reload_file} after the first configuration has been applied. This releases a
   * program that created the file in order to wait for the start.
   */
  public void onStarted() {
    delete(settings.markerFile());
  }

  /**
   * Creates or truncates the {@code reload_file}, runs a reload, and deletes the file. If the
   * reload changes the file's path, the file at the new path is deleted too.
   */
  public <T> T runWithMarker(Supplier<T> reload) {
    Path oldMarker = settings.markerFile();
    create(oldMarker);
    try {
      return reload.get();
    } finally {
      delete(oldMarker);
      Path newMarker = settings.markerFile();
      if (newMarker != null && !newMarker.equals(oldMarker)) {
        delete(newMarker);
      }
    }
  }

  private static void create(@Nullable Path marker) {
    try {
      if (marker != null) {
        FileError.requireRegularFile(marker);
        AtomicFile.createFolderOf(marker);
        // Truncate the file instead of replacing it, because another program may be waiting for the
        // deletion of this particular inode.
        Files.newByteChannel(
                marker,
                Set.of(CREATE, WRITE, TRUNCATE_EXISTING, LinkOption.NOFOLLOW_LINKS),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-r--r--")))
            .close();
      }
    } catch (IOException e) {
      warn("create", marker, e);
    }
  }

  private static void delete(@Nullable Path marker) {
    try {
      if (marker != null) {
        FileError.requireRegularFile(marker);
        boolean _ = Files.deleteIfExists(marker);
      }
    } catch (IOException e) {
      warn("delete", marker, e);
    }
  }

  private static void warn(String action, @Nullable Path marker, IOException e) {
    LOG.log(
        System.Logger.Level.WARNING,
        "cannot %s the reload_file %s: %s; name a file in a directory that the daemon may write to"
            .formatted(action, marker, FileError.reason(e)));
  }
}
