package dev.sluice.config;

import dev.sluice.linux.ByteText;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;

/**
 * A text as editors and other systems save it: with a byte order mark, in UTF-16, with the line
 * ends of an old Macintosh. All that the bytes themselves reveal is undone here, once for all files
 * that people write; bytes of any other encoding pass through as they are ({@link ByteText}).
 *
 * @param text without mark, its lines ended by LF or CR LF
 * @param form how it was saved
 * @param loneReturns lines were ended by CR alone
 */
public record SavedText(String text, Form form, boolean loneReturns) {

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

    private final String words;

    Form(String words) {
      this.words = words;
    }

    /** As a sentence says it. */
    public String words() {
      return words;
    }
  }

  /** So many bytes are looked at for the pattern of UTF-16 without a mark. */
  private static final int SAMPLE = 512;

  /** Reads a file's bytes. */
  public static SavedText of(byte[] bytes) {
    if (begins(bytes, 0xff, 0xfe, 0, 0)) {
      return other(bytes, 4, Form.UTF_32, Charset.forName("UTF-32LE"));
    }
    if (begins(bytes, 0, 0, 0xfe, 0xff)) {
      return other(bytes, 4, Form.UTF_32, Charset.forName("UTF-32BE"));
    }
    if (begins(bytes, 0xff, 0xfe)) {
      return other(bytes, 2, Form.UTF_16, StandardCharsets.UTF_16LE);
    }
    if (begins(bytes, 0xfe, 0xff)) {
      return other(bytes, 2, Form.UTF_16, StandardCharsets.UTF_16BE);
    }
    if (everySecondIsZero(bytes, 1)) {
      return other(bytes, 0, Form.UTF_16, StandardCharsets.UTF_16LE);
    }
    if (everySecondIsZero(bytes, 0)) {
      return other(bytes, 0, Form.UTF_16, StandardCharsets.UTF_16BE);
    }
    String fast = new String(bytes, StandardCharsets.UTF_8);
    return fast.indexOf('\ufffd') < 0 || isUtf8(bytes)
        ? of(fast)
        : lines(ByteText.of(bytes), Form.BYTES);
  }

  /** Reads characters that may begin with a byte order mark. */
  public static SavedText of(String text) {
    return text.startsWith("\ufeff")
        ? lines(text.substring(1), Form.UTF_8_MARKED)
        : lines(text, Form.UTF_8);
  }

  /** Whether keepalived, and others that know bytes and LF only, read the same in it. */
  public boolean plain() {
    return !loneReturns
        && switch (form) {
          case UTF_8, BYTES -> true;
          case UTF_8_MARKED, UTF_16, UTF_32 -> false;
        };
  }

  private static SavedText other(byte[] bytes, int from, Form form, Charset charset) {
    return lines(new String(bytes, from, bytes.length - from, charset), form);
  }

  private static SavedText lines(String text, Form form) {
    boolean lone = text.indexOf('\n') < 0 && text.indexOf('\r') >= 0 && !onlyAtEnd(text);
    return new SavedText(lone ? text.replace('\r', '\n') : text, form, lone);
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

  /** English text in UTF-16: all high bytes are zero, and no low one. */
  private static boolean everySecondIsZero(byte[] bytes, int first) {
    int end = Math.min(bytes.length & ~1, SAMPLE);
    for (int i = 0; i < end; i++) {
      if ((bytes[i] == 0) != (i % 2 == first)) {
        return false;
      }
    }
    return end >= 4;
  }

  /** The replacement character was written so, and does not stand for bytes that are no UTF-8. */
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
