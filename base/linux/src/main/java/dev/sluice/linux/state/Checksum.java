package dev.sluice.linux.state;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * Where a stored text carries its checksum. It is near the beginning, so that a cut cannot remove
 * it and leave content, and in a form that older versions skip. Their own files have none: those
 * are accepted if they end as a whole file does, and their parser has to be strict.
 */
public enum Checksum {
  /** Nowhere: the parser of the text notices a cut. */
  NONE("", ""),
  /** A first line without blanks or tabs. */
  FIRST_LINE("#checksum=", "\n"),
  /** The same behind a title line. */
  SECOND_LINE("#checksum=", "\n"),
  /** The first field of a JSON object that has other fields. */
  JSON("\"checksum\":\"", "\",");

  private final String prefix;
  private final String suffix;

  Checksum(String prefix, String suffix) {
    this.prefix = prefix;
    this.suffix = suffix;
  }

  /** The CRC-32C of some bytes, as eight hexadecimal digits. */
  public static String of(byte[] bytes) {
    var crc = new CRC32C();
    crc.update(bytes);
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }

  /** The text as it is stored. */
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
   * A stored text without its checksum.
   *
   * @throws IllegalArgumentException it is cut off or damaged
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
    if (text.isEmpty() || !add(text).equals(stored)) {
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
