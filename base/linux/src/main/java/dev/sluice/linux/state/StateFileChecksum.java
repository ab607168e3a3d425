package dev.sluice.linux.state;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The formats in which a state file embeds a CRC-32C of its text, so that truncation or damage is
 * detected when the file is read. {@link #add} inserts the checksum, and {@link #verify} checks and
 * removes it.
 *
 * <p>The checksum is near the beginning, so truncation cannot remove it and still leave content.
 * Its syntax is one that older versions of sluice skip. Files written by those versions have no
 * checksum. They are accepted if they end like a complete file, so their parser must be strict.
 */
public enum StateFileChecksum {
  /** No checksum. The text's own parser must detect truncation. */
  NONE("", ""),
  /** The checksum is the first line, which contains no spaces or tabs. */
  FIRST_LINE("#checksum=", "\n"),
  /** The checksum is the second line, after a title line. */
  SECOND_LINE("#checksum=", "\n"),
  /** The checksum is the first field of a JSON object, which must have other fields too. */
  JSON("\"checksum\":\"", "\",");

  private final String prefix;
  private final String suffix;

  StateFileChecksum(String prefix, String suffix) {
    this.prefix = prefix;
    this.suffix = suffix;
  }

  /** The CRC-32C of some bytes, as eight hexadecimal digits. */
  public static String of(byte[] bytes) {
    return of(Stream.of(bytes));
  }

  /** Returns the checksum of the concatenated parts. */
  public static String of(Stream<byte[]> parts) {
    var crc = new CRC32C();
    parts.forEachOrdered(crc::update);
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }

  /** Returns the text with its checksum inserted. */
  public String add(String text) {
    if (this == NONE) {
      return text;
    }
    int at = position(text);
    return text.substring(0, at)
        + prefix
        + of(text.getBytes(StandardCharsets.UTF_8))
        + suffix
        + text.substring(at);
  }

  /**
   * Verifies a stored text, and returns it without its checksum.
   *
   * @throws IllegalArgumentException if the text is truncated or damaged
   */
  public String verify(String stored) {
    if (this == NONE) {
      return stored;
    }
    int at = position(stored);
    if (!stored.startsWith(prefix, at)) {
      boolean ends = this == JSON ? stored.stripTrailing().endsWith("}") : stored.endsWith("\n");
      if (!ends || at >= stored.length()) {
        throw new IllegalArgumentException("it is cut off");
      }
      return stored;
    }
    int end = stored.indexOf(suffix, at + prefix.length());
    String text = end < 0 ? "" : stored.substring(0, at) + stored.substring(end + suffix.length());
    if (text.isEmpty()
        || !stored
            .substring(at + prefix.length(), end)
            .equals(of(text.getBytes(StandardCharsets.UTF_8)))) {
      throw new IllegalArgumentException("it does not match its checksum");
    }
    return text;
  }

  private int position(String text) {
    return switch (this) {
      case NONE, FIRST_LINE -> 0;
      case SECOND_LINE -> text.indexOf('\n') + 1;
      case JSON -> 1;
    };
  }
}
