package dev.sluice.config;

import dev.sluice.linux.LosslessUtf8;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;

/**
 * The decoded text of a hand-edited file, together with the encoding that was detected.
 *
 * <p>Editors may save a file with a byte order mark, in UTF-16 or UTF-32, or with CR as the line
 * ending. This class normalizes everything that can be detected from the bytes. Bytes in any other
 * encoding pass through unchanged (see {@link LosslessUtf8}).
 *
 * @param text the text without a byte order mark, with lines that end in LF or CR LF
 * @param form the detected encoding
 * @param loneReturns whether the file's lines ended in CR alone
 */
public record DecodedFileText(String text, Form form, boolean loneReturns) {

  /** The encoding of a text. */
  public enum Form {
    /** UTF-8, or ASCII. */
    UTF_8("UTF-8"),
    /** UTF-8 behind a byte order mark. */
    UTF_8_MARKED("UTF-8 with a byte order mark"),
    UTF_16("UTF-16"),
    UTF_32("UTF-32"),
    /** None of these: Latin-1, most often. */
    BYTES("another encoding than UTF-8");

    private final String description;

    Form(String description) {
      this.description = description;
    }

    /** Returns the encoding's name for use in a message. */
    public String description() {
      return description;
    }
  }

  /** The number of bytes that are examined to detect UTF-16 without a byte order mark. */
  private static final int SAMPLE_BYTES = 512;

  /** Reads a file's bytes. */
  public static DecodedFileText of(byte[] bytes) {
    if (begins(bytes, 0xff, 0xfe, 0, 0)) {
      return decode(bytes, 4, Form.UTF_32, Charset.forName("UTF-32LE"));
    }
    if (begins(bytes, 0, 0, 0xfe, 0xff)) {
      return decode(bytes, 4, Form.UTF_32, Charset.forName("UTF-32BE"));
    }
    if (begins(bytes, 0xff, 0xfe)) {
      return decode(bytes, 2, Form.UTF_16, StandardCharsets.UTF_16LE);
    }
    if (begins(bytes, 0xfe, 0xff)) {
      return decode(bytes, 2, Form.UTF_16, StandardCharsets.UTF_16BE);
    }
    if (everySecondIsZero(bytes, 1)) {
      return decode(bytes, 0, Form.UTF_16, StandardCharsets.UTF_16LE);
    }
    if (everySecondIsZero(bytes, 0)) {
      return decode(bytes, 0, Form.UTF_16, StandardCharsets.UTF_16BE);
    }
    String fast = new String(bytes, StandardCharsets.UTF_8);
    return fast.indexOf('\ufffd') < 0 || isUtf8(bytes)
        ? of(fast)
        : normalizeLineEnds(LosslessUtf8.of(bytes), Form.BYTES);
  }

  /** Reads characters that may begin with a byte order mark. */
  public static DecodedFileText of(String text) {
    return text.startsWith("\ufeff")
        ? normalizeLineEnds(text.substring(1), Form.UTF_8_MARKED)
        : normalizeLineEnds(text, Form.UTF_8);
  }

  /**
   * Returns whether keepalived, which only understands plain bytes and LF, would read the same
   * text.
   */
  public boolean plain() {
    return !loneReturns
        && switch (form) {
          case UTF_8, BYTES -> true;
          case UTF_8_MARKED, UTF_16, UTF_32 -> false;
        };
  }

  private static DecodedFileText decode(byte[] bytes, int from, Form form, Charset charset) {
    return normalizeLineEnds(new String(bytes, from, bytes.length - from, charset), form);
  }

  private static DecodedFileText normalizeLineEnds(String text, Form form) {
    boolean lone = text.indexOf('\n') < 0 && text.indexOf('\r') >= 0 && !onlyAtEnd(text);
    return new DecodedFileText(lone ? text.replace('\r', '\n') : text, form, lone);
  }

  private static boolean onlyAtEnd(String text) {
    return text.indexOf('\r') == text.length() - 1;
  }

  private static boolean begins(byte[] bytes, int... with) {
    if (bytes.length < with.length) {
      return false;
    }
    for (int i = 0; i < with.length; i++) {
      if ((bytes[i] & 255) != with[i]) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns whether the bytes resemble English text in UTF-16, in which every high byte is zero and
   * no low byte is.
   */
  private static boolean everySecondIsZero(byte[] bytes, int first) {
    int end = Math.min(bytes.length & ~1, SAMPLE_BYTES);
    for (int i = 0; i < end; i++) {
      if ((bytes[i] == 0) != (i % 2 == first)) {
        return false;
      }
    }
    return end >= 4;
  }

  /**
   * Returns whether the bytes are valid UTF-8. This distinguishes a literal U+FFFD in the file from
   * one that replaces malformed bytes.
   */
  private static boolean isUtf8(byte[] bytes) {
    try {
      var _ =
          StandardCharsets.UTF_8
              .newDecoder()
              .onMalformedInput(CodingErrorAction.REPORT)
              .onUnmappableCharacter(CodingErrorAction.REPORT)
              .decode(ByteBuffer.wrap(bytes));
      return true;
    } catch (CharacterCodingException e) {
      return false;
    }
  }
}
