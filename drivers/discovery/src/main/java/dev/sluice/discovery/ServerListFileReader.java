package dev.sluice.discovery;

import dev.sluice.linux.DecodedText;
import dev.sluice.linux.FileError;
import dev.sluice.linux.LimitedFile;
import dev.sluice.linux.LosslessUtf8;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.text.ParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;

/**
 * Reads the file of a {@code real_server file} source. The parser accepts what people and tools
 * commonly write, such as CSV with a header or UTF-16, and leaves each line to {@link
 * ServerListLineParser}. {@link ServerSourcePoller} and {@link ServerListFileValidator} call it on
 * their own threads.
 */
final class ServerListFileReader {
  private static final int MAX_BYTES = 1 << 20;
  private static final String SYNTAX_REMEDY =
      "write ADDRESS [PORT] [weight N] on each line, or CSV with a column titled address";

  /** A row whose weight would become its port if the empty cell were skipped. */
  private static final Pattern EMPTY_PORT =
      Pattern.compile("[\\s\"]*(?:[\\d.]+|[\\p{XDigit}:]+)[\\s\"]*[,;][\\s\"]*[,;][\\s\"]*\\d");

  /** A large file needs megabytes while it is parsed, so only two of them are read at a time. */
  private static final Semaphore LARGE_READS = new Semaphore(2);

  private static final int SMALL_BYTES = 32 << 10;

  private ServerListFileReader() {}

  /**
   * Reads and parses the file. Symbolic links are followed, because Kubernetes mounts every file of
   * a ConfigMap as a link.
   */
  static ServerListing read(Path file) throws ServerSourceException {
    try {
      var attributes = Files.readAttributes(file, PosixFileAttributes.class);
      if (!attributes.isRegularFile()) {
        throw new IOException("it is not a regular file"); // Opening a pipe would block.
      }
      int permits = attributes.size() > SMALL_BYTES ? 1 : 0;
      LARGE_READS.acquireUninterruptibly(permits);
      try {
        return parse(
            LosslessUtf8.forDisplay(DecodedText.of(LimitedFile.read(file, MAX_BYTES)).text()),
            attributes.permissions().contains(PosixFilePermission.OTHERS_READ));
      } finally {
        LARGE_READS.release(permits);
      }
    } catch (LimitedFile.TooLargeException e) {
      throw new ServerSourceException(
          FileError.reason(e), "give the path of the file that lists the servers");
    } catch (IOException e) {
      throw new ServerSourceException(
          "it cannot be read: " + FileError.reason(e), "check the program that writes it");
    }
  }

  /**
   * Parses the text of a file. One invalid line rejects the entire file, because the other lines
   * may be wrong too.
   *
   * @param worldReadable whether everybody may read the file. If not, errors quote a line only if
   *     the file resembles a list of servers, so that a wrong path or link cannot put a secret into
   *     the status
   */
  static ServerListing parse(String text, boolean worldReadable) throws ServerSourceException {
    List<String> lines = text.lines().toList();
    ServerListing listing;
    try {
      listing = parseTableOrLines(lines);
    } catch (ParseException e) {
      int i = e.getErrorOffset();
      throw new ServerSourceException(
          mayQuote(lines, worldReadable)
              ? "line %d, %s, is not a valid server: %s"
                  .formatted(i + 1, ServerListLineParser.quote(lines.get(i)), e.getMessage())
              : "line " + (i + 1) + " is not a valid server (not quoted, as the file is private)",
          SYNTAX_REMEDY);
    }
    List<DiscoveredServer> servers = listing.servers();
    // A missing final line break suggests truncation. A full disk may cut 192.0.2.21 to 192.0.2.2,
    // and the servers after it would seem to have been removed.
    String rest = text.substring(Math.max(text.lastIndexOf('\n'), text.lastIndexOf('\r')) + 1);
    if (rest.isBlank() || servers.isEmpty()) {
      return listing;
    }
    return new ServerListing(
        servers,
        new ServerListing.TruncationHint(
            "line %d, %s, has no line break, as if the file were cut off"
                .formatted(lines.size(), ServerListLineParser.quote(rest)),
            "end the last line with a line break, too; if its writer does, see whether the disk is"
                + " full"),
        listing.ignoredColumns());
  }

  /**
   * Reads a file with a header by its columns. Below the header {@code address,port[,weight]},
   * lines of the plain format are valid too.
   *
   * @throws ParseException with the index of the line as its offset
   */
  private static ServerListing parseTableOrLines(List<String> lines) throws ParseException {
    ServerListTable table = ServerListTable.find(lines);
    if (table == null) {
      return parseLines(lines);
    }
    Reading asTable = () -> new ServerListing(table.servers(), null, table.ignoredColumns());
    Reading asLines = () -> parseLines(lines);
    return table.mayBePlain() ? firstValid(asLines, asTable) : firstValid(asTable, asLines);
  }

  private interface Reading {
    ServerListing read() throws ParseException;
  }

  /** If both readings fail, the one that came further has the better message. */
  private static ServerListing firstValid(Reading first, Reading second) throws ParseException {
    try {
      return first.read();
    } catch (ParseException inFirst) {
      try {
        return second.read();
      } catch (ParseException inSecond) {
        throw inSecond.getErrorOffset() > inFirst.getErrorOffset() ? inSecond : inFirst;
      }
    }
  }

  private static ServerListing parseLines(List<String> lines) throws ParseException {
    List<DiscoveredServer> servers = new ArrayList<>();
    int columns = 0;
    for (int i = 0; i < lines.size(); i++) {
      var line = new ServerListLineParser(lines.get(i));
      if (servers.isEmpty() && line.headerColumns() > 0) {
        columns = line.headerColumns();
        continue;
      }
      if (columns == 3 && EMPTY_PORT.matcher(lines.get(i)).lookingAt()) {
        throw new ParseException("its port may be empty only if all lines are CSV", i);
      }
      try {
        servers.addAll(line.servers(columns == 3));
      } catch (ParseException e) {
        throw new ParseException(e.getMessage(), i);
      }
    }
    return new ServerListing(servers, null);
  }

  private static boolean mayQuote(List<String> lines, boolean worldReadable) {
    return worldReadable
        || lines.stream().anyMatch(l -> new ServerListLineParser(l).beginsWithAddress());
  }
}
