package dev.sluice.daemon.reload;

import dev.sluice.linux.FileError;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Follows one {@code reload_time_file}. It has no clock, and is asked about once a second. */
final class ReloadSchedule {
  /** More than any line with a time. */
  private static final int MOST_BYTES = 256;

  private final Path file;
  private final ZoneId zone;
  private final BiConsumer<System.Logger.Level, String> log;

  private Content seen = Content.NONE;
  private Instant lastLook;
  private @Nullable Instant due;
  private boolean dated;

  /** The first line of the file, or why it cannot be read; both are empty without a file. */
  private record Content(String line, String fault) {
    static final Content NONE = new Content("", "");
  }

  ReloadSchedule(Path file, ZoneId zone, Instant now, BiConsumer<System.Logger.Level, String> log) {
    this.file = file;
    this.zone = zone;
    this.lastLook = now;
    this.log = log;
  }

  Path file() {
    return file;
  }

  /**
   * Reads the file, and returns true once when its time has come.
   *
   * @param repeat {@code reload_repeat}
   */
  boolean isDue(Instant now, boolean repeat) {
    Content content = read();
    if (!content.equals(seen)) {
      seen = content;
      plan(writtenAt(now));
    }
    lastLook = now;
    if (due == null || now.isBefore(due)) {
      return false;
    }
    due = null;
    log.accept(System.Logger.Level.INFO, "reloading at the time in " + file);
    if (repeat && !dated) {
      plan(now);
    } else {
      delete();
    }
    return true;
  }

  private Content read() {
    try {
      // Opening a pipe would wait for its other end.
      if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
        throw new FileSystemException(file.toString(), null, "it is not a regular file");
      }
      try (InputStream in = Files.newInputStream(file)) {
        String text = new String(in.readNBytes(MOST_BYTES), StandardCharsets.UTF_8);
        return new Content(
            text.replace("\uFEFF", "").strip().lines().findFirst().orElse("").strip(), "");
      }
    } catch (NoSuchFileException _) {
      return Content.NONE;
    } catch (IOException e) {
      return new Content("", FileError.reason(e));
    }
  }

  /** A time that has come between the writing and this look is due, and not tomorrow's. */
  private Instant writtenAt(Instant now) {
    Instant modified = Instant.ofEpochMilli(file.toFile().lastModified());
    Instant since = modified.isAfter(lastLook) ? modified : lastLook;
    return since.isAfter(now) ? now : since;
  }

  private void plan(Instant since) {
    Instant before = due;
    ReloadTime time = ReloadTime.parse(seen.line());
    due = time == null ? null : time.after(since, zone);
    dated = time != null && time.date() != null;
    if (due != null) {
      log.accept(System.Logger.Level.INFO, file + " schedules a reload for " + text(due));
      return;
    }
    if (before != null) {
      log.accept(System.Logger.Level.INFO, "the reload for " + text(before) + " is cancelled");
    }
    if (time != null) {
      warn(seen.line() + " is in the past; write a later time");
    } else if (!seen.fault().isEmpty()) {
      warn(seen.fault() + "; make it a file that the daemon can read");
    } else if (!seen.line().isEmpty()) {
      warn(
          "its first line is not a valid time; write HH:MM:SS or YYYY-MM-DD HH:MM:SS as plain"
              + " text, with Z at the end for UTC");
    }
  }

  private void warn(String why) {
    log.accept(System.Logger.Level.WARNING, file + " schedules no reload: " + why);
  }

  private void delete() {
    try {
      boolean _ = Files.deleteIfExists(file);
      seen = Content.NONE;
    } catch (IOException e) {
      log.accept(
          System.Logger.Level.WARNING,
          "cannot delete %s: %s; delete it, or the next daemon reads it again"
              .formatted(file, FileError.reason(e)));
    }
  }

  private String text(Instant time) {
    return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(time.atZone(zone));
  }
}
