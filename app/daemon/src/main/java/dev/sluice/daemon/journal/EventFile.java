package dev.sluice.daemon.journal;

import dev.sluice.api.Api;
import dev.sluice.api.event.Event;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.Checksum;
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
 * Events on the disk: a line of JSON each, with a checksum. A full file becomes {@code NAME.1} and
 * replaces the one before. Lines that are torn or foreign are skipped. For one thread.
 */
final class EventFile {
  /** More than {@link EventClass#CAPACITY} ordinary events. */
  static final int MAX_BYTES = 1 << 20;

  /** A longer line is left out: it would displace hundreds. */
  private static final int MAX_LINE_BYTES = 1 << 16;

  private static final String BEGINNING = "{\"checksum\":";
  private static final Pattern ID = Pattern.compile("\\{\"id\":(\\d{1,18}),");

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
   * Appends events. After a failure they may be appended again.
   *
   * @param sync whether they have to survive a power cut
   */
  void append(List<Event> events, boolean sync) throws IOException {
    AtomicFile.createFolderOf(current);
    FileError.demandRegular(current);
    byte[] lines = lines(events);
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
        out.write('\n'); // A torn line must not take the next one with it.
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

  private static byte[] lines(List<Event> events) {
    var all = new ByteArrayOutputStream();
    for (Event event : events) {
      byte[] line = (Checksum.JSON.add(Api.toJson(event)) + "\n").getBytes(StandardCharsets.UTF_8);
      if (line.length <= MAX_LINE_BYTES) {
        all.writeBytes(line);
      }
    }
    return all.toByteArray();
  }

  /** The number of the newest event, from the end of the file; 0: none is found there. */
  long lastId() {
    for (Path file : List.of(current, previous)) {
      for (String line : tail(file, MAX_LINE_BYTES).reversed()) {
        long id = id(verified(line));
        if (id > 0) {
          return id;
        }
      }
    }
    return 0;
  }

  /** The newest events with a number below this one, the newest first. */
  List<Event> before(long id, int most) {
    List<Event> found = new ArrayList<>();
    long below = id;
    for (Path file : List.of(current, previous)) {
      for (String line : tail(file, MAX_BYTES).reversed()) {
        String json = verified(line);
        long number = id(json);
        // Numbers only grow, so this also skips what was appended twice.
        Event event = number > 0 && number < below ? parse(json) : null;
        if (event != null) {
          below = number;
          found.add(event);
          if (found.size() == most) {
            return found;
          }
        }
      }
    }
    return found;
  }

  /** The last lines of a file; none if it cannot be read. */
  private static List<String> tail(Path file, int bytes) {
    if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      return List.of();
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      return read(channel, Math.max(0, channel.size() - bytes)).lines().toList();
    } catch (IOException _) {
      // Appending fails as well then, and says why.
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

  /** The JSON of a line; empty: it is damaged, or not ours. */
  private static String verified(String line) {
    try {
      return line.startsWith(BEGINNING) ? Checksum.JSON.verify(line) : "";
    } catch (IllegalArgumentException _) {
      return "";
    }
  }

  /** Without the JSON library, which a start should not wait for; 0: it has none. */
  private static long id(String json) {
    Matcher id = ID.matcher(json);
    return id.lookingAt() ? Long.parseLong(id.group(1)) : 0;
  }

  /** Null: it lacks what every event has. */
  private static @Nullable Event parse(String json) {
    try {
      Event event = Api.from(Event.class, json);
      Instant _ = Instant.parse(event.at());
      return Stream.of(event.type(), event.level(), event.text()).allMatch(Objects::nonNull)
          ? event
          : null;
    } catch (RuntimeException _) {
      return null;
    }
  }
}
