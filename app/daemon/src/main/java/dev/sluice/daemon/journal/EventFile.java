package dev.sluice.daemon.journal;

import dev.sluice.api.ApiJson;
import dev.sluice.api.event.Event;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores the events of one category in an append-only file, with one checksummed line of JSON per
 * event.
 *
 * <p>A full file is renamed to {@code NAME.1}, replacing the previous file of that name. Reading
 * covers both files, and skips lines that are incomplete or were not written by sluice. This class
 * is not thread-safe: {@link EventWriter} runs all operations on one thread.
 */
final class EventFile {
  /**
   * The size at which the file is rotated. It holds more than {@link EventCategory#CAPACITY}
   * ordinary events.
   */
  static final int MAX_BYTES = 1 << 20;

  /** A longer line is not stored, because it would displace hundreds of other events. */
  private static final int MAX_LINE_BYTES = 1 << 16;

  private static final String LINE_PREFIX = "{\"checksum\":";
  private static final Pattern ID_PATTERN = Pattern.compile("\\{\"id\":(\\d{1,18}),");

  private final Path current;
  private final Path previous;

  EventFile(Path path) {
    this.current = path;
    this.previous = path.resolveSibling(path.getFileName() + ".1");
  }

  Path path() {
    return current;
  }

  /**
   * Appends events. After a failure it is safe to append the same events again.
   *
   * @param sync whether the events must survive a power failure
   */
  void append(List<Event> events, boolean sync) throws IOException {
    AtomicFile.createFolderOf(current);
    FileError.requireRegularFile(current);
    byte[] lines = encode(events);
    if (Files.exists(current) && Files.size(current) + lines.length >= MAX_BYTES) {
      Path _ = Files.move(current, previous, StandardCopyOption.ATOMIC_MOVE);
    }
    try (FileChannel file =
        FileChannel.open(
            current,
            Set.of(
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                LinkOption.NOFOLLOW_LINKS),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
      long size = file.size();
      OutputStream out = Channels.newOutputStream(file.position(size));
      if (size > 0 && !read(file, size - 1).equals("\n")) {
        out.write('\n'); // End an incomplete last line, so that it does not corrupt the next line.
      }
      out.write(lines);
      if (sync) {
        file.force(false);
        if (size == 0) {
          AtomicFile.syncFolderOf(current);
        }
      }
    }
  }

  private static byte[] encode(List<Event> events) {
    var all = new ByteArrayOutputStream();
    for (Event event : events) {
      byte[] line =
          (StateFileChecksum.JSON.add(ApiJson.toJson(event)) + "\n")
              .getBytes(StandardCharsets.UTF_8);
      if (line.length <= MAX_LINE_BYTES) {
        all.writeBytes(line);
      }
    }
    return all.toByteArray();
  }

  /** Returns the ID of the newest event, or 0 if none is found. Reads only the end of each file. */
  long lastId() {
    for (Path file : List.of(current, previous)) {
      for (String line : tail(file, MAX_LINE_BYTES).reversed()) {
        long id = id(verifyLine(line));
        if (id > 0) {
          return id;
        }
      }
    }
    return 0;
  }

  /**
   * Returns up to {@code maxCount} of the newest events whose IDs are below the given ID, newest
   * first.
   */
  List<Event> readBefore(long id, int maxCount) {
    List<Event> found = new ArrayList<>();
    long upperBound = id;
    for (Path file : List.of(current, previous)) {
      for (String line : tail(file, MAX_BYTES).reversed()) {
        String json = verifyLine(line);
        long lineId = id(json);
        // IDs only increase, so this test also skips events that were appended twice.
        Event event = lineId > 0 && lineId < upperBound ? parse(json) : null;
        if (event != null) {
          upperBound = lineId;
          found.add(event);
          if (found.size() == maxCount) {
            return found;
          }
        }
      }
    }
    return found;
  }

  /** Returns the lines in the last bytes of a file, or an empty list if the file cannot be read. */
  private static List<String> tail(Path file, int bytes) {
    if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      return List.of();
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      return read(channel, Math.max(0, channel.size() - bytes)).lines().toList();
    } catch (IOException _) {
      // In this case appending fails too, and reports the reason.
      return List.of();
    }
  }

  private static String read(FileChannel file, long from) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(Math.clamp(file.size() - from, 0, MAX_BYTES));
    int count = 1;
    while (bytes.hasRemaining() && count > 0) {
      count = file.read(bytes, from + bytes.position());
    }
    return new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8);
  }

  /**
   * Returns the JSON of a line, or an empty string if the line is damaged or was not written by
   * sluice.
   */
  private static String verifyLine(String line) {
    try {
      return line.startsWith(LINE_PREFIX) ? StateFileChecksum.JSON.verify(line) : "";
    } catch (IllegalArgumentException _) {
      return "";
    }
  }

  /**
   * Returns the event's ID, or 0 if it has none. Uses a regular expression, so that the daemon's
   * start does not wait for the JSON library to load.
   */
  private static long id(String json) {
    Matcher id = ID_PATTERN.matcher(json);
    return id.lookingAt() ? Long.parseLong(id.group(1)) : 0;
  }

  /** Parses an event. Returns null if the JSON is invalid or lacks a required field. */
  private static @Nullable Event parse(String json) {
    try {
      Event event = ApiJson.from(Event.class, json);
      Instant _ = Instant.parse(event.at());
      return Stream.of(event.type(), event.level(), event.text()).allMatch(Objects::nonNull)
          ? event
          : null;
    } catch (RuntimeException _) {
      return null;
    }
  }
}
