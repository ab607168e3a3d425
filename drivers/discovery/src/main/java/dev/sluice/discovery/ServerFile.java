package dev.sluice.discovery;

import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.text.ParseException;
import java.util.ArrayList;
import java.util.List;

/** A file of servers, as people and tools write it. */
final class ServerFile {
  private static final int MOST_BYTES = 1 << 20;
  private static final String FORM = "write ADDRESS [PORT] [weight N] on each line";

  private ServerFile() {}

  /** Its servers. Links are followed: Kubernetes mounts every file of a ConfigMap as one. */
  static Listing read(Path file) throws SourceException {
    try {
      var attributes = Files.readAttributes(file, PosixFileAttributes.class);
      if (!attributes.isRegularFile()) {
        throw new IOException("it is not a regular file"); // Opening a pipe would wait.
      }
      try (var in = Files.newInputStream(file)) {
        byte[] bytes = in.readNBytes(MOST_BYTES + 1);
        if (bytes.length > MOST_BYTES) {
          throw new SourceException(
              "it is larger than 1 MB", "give the path of the file that lists the servers");
        }
        return parse(
            decode(bytes), attributes.permissions().contains(PosixFilePermission.OTHERS_READ));
      }
    } catch (IOException e) {
      throw new SourceException(
          "it cannot be read: " + FileError.reason(e), "check the program that writes it");
    }
  }

  /** UTF-16 behind its byte order mark, as PowerShell writes it; else UTF-8, or Latin-1. */
  private static String decode(byte[] bytes) {
    int mark = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
    if (mark == 0xfeff || mark == 0xfffe) {
      return new String(bytes, StandardCharsets.UTF_16);
    }
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException _) {
      // Comments may be in any encoding, also behind the byte order mark of UTF-8.
      return new String(bytes, StandardCharsets.ISO_8859_1)
          .replace("\u00ef\u00bb\u00bf", "")
          .replace("\u00c2\u00a0", " ");
    }
  }

  /**
   * A single faulty line refuses all: the rest may be as wrong.
   *
   * @param worldReadable else it is quoted only if it looks like a list of servers: a wrong path or
   *     link must not put a secret into the status
   */
  static Listing parse(String text, boolean worldReadable) throws SourceException {
    List<String> lines = text.lines().toList();
    List<FoundServer> servers = new ArrayList<>();
    int columns = 0;
    for (int i = 0; i < lines.size(); i++) {
      var line = new ServerLine(lines.get(i));
      if (servers.isEmpty() && line.columns() > 0) {
        columns = line.columns();
        continue;
      }
      try {
        servers.addAll(line.servers(columns == 3));
      } catch (ParseException e) {
        throw new SourceException(
            mayQuote(lines, worldReadable)
                ? "line %d, %s, is not a valid server: %s"
                    .formatted(i + 1, ServerLine.quote(lines.get(i)), e.getMessage())
                : "line " + (i + 1) + " is not a valid server (not quoted, as the file is private)",
            FORM);
      }
    }
    // What a full disk leaves of 192.0.2.21 may be 192.0.2.2, and the rest would look removed.
    String rest = text.substring(Math.max(text.lastIndexOf('\n'), text.lastIndexOf('\r')) + 1);
    if (rest.isBlank() || servers.isEmpty()) {
      return new Listing(servers, null);
    }
    return new Listing(
        servers,
        new Listing.Doubt(
            "line %d, %s, has no line break, as if the file were cut off"
                .formatted(lines.size(), ServerLine.quote(rest)),
            "end the last line with a line break, too; if its writer does, see whether the disk is"
                + " full"));
  }

  private static boolean mayQuote(List<String> lines, boolean worldReadable) {
    return worldReadable || lines.stream().anyMatch(l -> new ServerLine(l).beginsWithAddress());
  }
}
