package dev.sluice.discovery;

import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A file with a server on each line. */
final class ServerFile {
  private static final int MOST_BYTES = 1 << 20;

  private ServerFile() {}

  /** Its servers. A single faulty line refuses all: the rest may be as wrong. */
  static List<FoundServer> read(Path file) throws SourceException {
    List<FoundServer> servers = new ArrayList<>();
    int number = 0;
    String text = text(file);
    for (String whole : text.lines().toList()) {
      number++;
      String line = whole.split("#", 2)[0].strip();
      if (line.isEmpty()) {
        continue;
      }
      FoundServer server = FoundServer.parse(line);
      if (server == null) {
        // Not quoted: who may ask for the status may not be allowed to read the file.
        throw new SourceException(
            "line " + number + " is no server", "write ADDRESS [PORT] [weight N] on each line");
      }
      servers.add(server);
    }
    // What a full disk leaves of 192.0.2.21 may be 192.0.2.2, and the rest would look removed.
    if (!text.substring(Math.max(text.lastIndexOf('\n'), text.lastIndexOf('\r')) + 1).isBlank()) {
      throw new SourceException(
          "line " + number + " has no end, as if the file were cut off",
          "end the last line with a line break, too; if its writer does, see whether the disk is full");
    }
    return servers;
  }

  private static String text(Path file) throws SourceException {
    try {
      FileError.demandRegular(file);
      try (var in = Files.newInputStream(file)) {
        byte[] bytes = in.readNBytes(MOST_BYTES + 1);
        if (bytes.length > MOST_BYTES) {
          throw new SourceException("it is larger than 1 MB", "name the file with the servers");
        }
        // Editors on Windows begin with a byte order mark.
        return new String(bytes, StandardCharsets.UTF_8).replaceFirst("^\ufeff", "");
      }
    } catch (IOException e) {
      throw new SourceException(
          "it cannot be read: " + FileError.reason(e), "see to the program that writes it");
    }
  }
}
