package dev.sluice.linux;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;

/**
 * Text that goes out as the bytes that it came in with, whatever their encoding. It is read as
 * UTF-8; each byte that is none, of Latin-1 most often, stands in it as a character of Unicode's
 * private ones, U+EF80 to U+EFFF, which nobody types.
 */
public final class ByteText {
  private static final int PRIVATE = 0xef00;
  private static final Charset WESTERN = Charset.forName("windows-1252");

  private ByteText() {}

  private static boolean isByte(char c) {
    return c >= PRIVATE + 0x80 && c <= PRIVATE + 0xff;
  }

  /** The text of bytes. */
  public static String of(byte[] bytes) {
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer out = CharBuffer.allocate(bytes.length);
    CoderResult result = decoder.decode(in, out, true);
    while (result.isMalformed()) {
      for (int i = 0; i < result.length(); i++) {
        out.put((char) (PRIVATE + (in.get() & 0xff)));
      }
      result = decoder.decode(in, out, true);
    }
    return out.flip().toString();
  }

  /** The bytes of a text: UTF-8, and those that were none as they were. */
  public static byte[] bytes(String text) {
    int from = 0;
    ByteArrayOutputStream out = null;
    for (int i = 0; i < text.length(); i++) {
      if (isByte(text.charAt(i))) {
        out = out == null ? new ByteArrayOutputStream(text.length() + 16) : out;
        out.writeBytes(text.substring(from, i).getBytes(StandardCharsets.UTF_8));
        out.write(text.charAt(i) - PRIVATE);
        from = i + 1;
      }
    }
    byte[] rest = text.substring(from).getBytes(StandardCharsets.UTF_8);
    if (out == null) {
      return rest;
    }
    out.writeBytes(rest);
    return out.toByteArray();
  }

  /** The text for people: a byte that is no UTF-8 becomes the letter that it is in Latin-1. */
  public static String shown(String text) {
    StringBuilder shown = null;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (isByte(c)) {
        shown = shown == null ? new StringBuilder(text) : shown;
        shown.setCharAt(i, shown(c));
      }
    }
    return shown == null ? text : shown.toString();
  }

  /** One character of a text for people. */
  public static char shown(char c) {
    return isByte(c) ? new String(new byte[] {(byte) c}, WESTERN).charAt(0) : c;
  }
}
