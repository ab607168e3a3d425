package dev.sluice.daemon.order;

import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.StateFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;

/**
 * The file with the instances that an operator told to leave the mastership to others, for the next
 * daemon: a line for each, with the time and the name.
 */
final class StandingBack {
  private final Path file;
  private Map<String, Instant> written;

  /** Reads the file. */
  StandingBack(Path file) {
    this.file = file;
    this.written =
        StateFile.load(
                file,
                Checksum.FIRST_LINE,
                "the record of earlier switchovers is lost",
                StandingBack::parse)
            .orElse(Map.of());
  }

  private static Map<String, Instant> parse(String text) {
    Map<String, Instant> since = new TreeMap<>();
    for (String line : text.lines().toList()) {
      int gap = line.indexOf(' ');
      since.put(line.substring(gap + 1), Instant.parse(line.substring(0, gap)));
    }
    return since;
  }

  /** The instances, and since when. */
  synchronized Map<String, Instant> since() {
    return Map.copyOf(written);
  }

  /** Writes them down, if that is news. */
  synchronized void store(Map<String, Instant> next) throws IOException {
    if (next.equals(written)) {
      return;
    }
    written = next;
    if (next.isEmpty()) {
      Files.deleteIfExists(file);
      return;
    }
    var text = new StringBuilder();
    next.forEach((name, since) -> text.append(since).append(' ').append(name).append('\n'));
    AtomicFile.write(file, Checksum.FIRST_LINE.add(text.toString()), "rw-r--r--");
  }
}
