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
 * The files by which other programs order and await reloads: {@code reload_time_file} and {@code
 * reload_file}. On the main thread, but for {@link #configure}.
 */
public final class ReloadFiles {
  private static final System.Logger LOG = System.getLogger(ReloadFiles.class.getName());

  private final RuntimeDir runtime;
  private final Supplier<ZoneId> zone;
  private volatile Settings settings =
      new Settings(/* marker= */ null, /* time= */ null, /* repeat= */ false);
  private @Nullable ReloadSchedule schedule;

  private record Settings(@Nullable Path marker, @Nullable Path time, boolean repeat) {}

  /**
   * Begins without files.
   *
   * @param zone of local times; asked only if there is a time file
   */
  public ReloadFiles(RuntimeDir runtime, Supplier<ZoneId> zone) {
    this.runtime = runtime;
    this.zone = zone;
  }

  /** Takes the names from the configuration that runs. */
  public void configure(Configuration next) {
    GlobalDefs.Reload reload = next.global().files().reload();
    settings =
        new Settings(
            "".equals(reload.reloadFile()) ? defaultMarker(next) : path(reload.reloadFile()),
            path(reload.reloadTimeFile()),
            reload.reloadRepeat());
  }

  /** A daemon with {@code --runtime-dir} leaves the machine's names to the main one. */
  private Path defaultMarker(Configuration of) {
    return runtime.state().startsWith(runtime.directory())
        ? runtime.directory().resolve("keepalived.reload")
        : DaemonDirectories.keepalivedFile(of.process(), ".reload");
  }

  private static @Nullable Path path(@Nullable String name) {
    try {
      return name == null ? null : Path.of(name);
    } catch (InvalidPathException e) {
      LOG.log(System.Logger.Level.WARNING, "{0} is not used: {1}; rename it", name, e.getReason());
      return null;
    }
  }

  /** Reads the time file, and returns true once when its time has come. */
  public boolean isDue(Instant now) {
    Settings wanted = settings;
    Path file = wanted.time();
    if (file == null) {
      schedule = null;
      return false;
    }
    if (schedule == null || !schedule.file().equals(file)) {
      schedule = new ReloadSchedule(file, zone.get(), now, LOG::log);
    }
    return schedule.isDue(now, wanted.repeat());
  }

  /** The time until {@link #isDue} wants to be asked: at each full second, as times are such. */
  public long nanosToNextLook(Instant now) {
    Instant next = now.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
    return schedule == null ? Long.MAX_VALUE : ChronoUnit.NANOS.between(now, next);
  }

  /** The first configuration runs: ends the wait of those who have made the {@code reload_file}. */
  public void started() {
    delete(settings.marker());
  }

  /** Runs a reload while the {@code reload_file} exists and is empty. */
  public <T> T during(Supplier<T> reload) {
    Path before = settings.marker();
    create(before);
    try {
      return reload.get();
    } finally {
      delete(before);
      Path after = settings.marker();
      if (after != null && !after.equals(before)) {
        delete(after);
      }
    }
  }

  private static void create(@Nullable Path marker) {
    try {
      if (marker != null) {
        FileError.demandRegular(marker);
        AtomicFile.createFolderOf(marker);
        // In place: others may wait for the deletion of this very file.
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
        FileError.demandRegular(marker);
        boolean _ = Files.deleteIfExists(marker);
      }
    } catch (IOException e) {
      warn("delete", marker, e);
    }
  }

  private static void warn(String verb, @Nullable Path marker, IOException e) {
    LOG.log(
        System.Logger.Level.WARNING,
        "cannot %s the reload_file %s: %s; name a file in a directory that the daemon may write to"
            .formatted(verb, marker, FileError.reason(e)));
  }
}
