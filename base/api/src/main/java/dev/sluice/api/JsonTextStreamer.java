package dev.sluice.api;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/**
 * Streams a text of any length in the JSON form of {@link MetricsText}. The daemon escapes the text
 * while it generates it ({@link #write}), and the command unescapes it while it arrives ({@link
 * #copy}). The metrics can reach a hundred megabytes, which neither side should have to keep in
 * memory.
 */
public final class JsonTextStreamer {
  private static final String JSON_PREFIX = "{\"text\":\"";
  private static final String JSON_SUFFIX = "\"}";
  private static final String HEX_DIGITS = "0123456789abcdef";
  private static final int CHUNK_BYTES = 8 << 10;

  /**
   * The maximum number of bytes to which one byte expands: a backslash, a {@code u} and four
   * hexadecimal digits.
   */
  private static final int MAX_ESCAPE_BYTES = 6;

  private JsonTextStreamer() {}

  /** Generates the text that is streamed. */
  @FunctionalInterface
  public interface Source {
    /**
     * Writes the text as UTF-8.
     *
     * @throws IOException if the client has disconnected
     */
    void write(OutputStream out) throws IOException;
  }

  /** Writes a text as one line of JSON. */
  public static void write(Source text, OutputStream out) throws IOException {
    out.write(JSON_PREFIX.getBytes(StandardCharsets.US_ASCII));
    text.write(new Escaping(out));
    out.write(JSON_SUFFIX.getBytes(StandardCharsets.US_ASCII));
  }

  /** Escapes UTF-8 text for use between the quotes of a JSON string. */
  private static final class Escaping extends OutputStream {
    private final OutputStream out;
    private final byte[] escaped = new byte[MAX_ESCAPE_BYTES * CHUNK_BYTES];

    Escaping(OutputStream out) {
      this.out = out;
    }

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] text, int from, int length) throws IOException {
      int end = from + length;
      for (int i = from; i < end; i += CHUNK_BYTES) {
        out.write(escaped, 0, escape(text, i, Math.min(end, i + CHUNK_BYTES), escaped));
      }
    }

    private static int escape(byte[] text, int from, int to, byte[] into) {
      int at = 0;
      for (int i = from; i < to; i++) {
        byte b = text[i];
        if (b == '"' || b == '\\') {
          into[at++] = '\\';
          into[at++] = b;
        } else if (b == '\n') {
          into[at++] = '\\';
          into[at++] = 'n';
        } else if (b >= 0 && b < ' ') {
          into[at++] = '\\';
          into[at++] = 'u';
          into[at++] = '0';
          into[at++] = '0';
          into[at++] = (byte) HEX_DIGITS.charAt(b >> 4);
          into[at++] = (byte) HEX_DIGITS.charAt(b & 15);
        } else {
          into[at++] = b;
        }
      }
      return at;
    }
  }

  /**
   * Unescapes the text in a response and copies it to a stream as UTF-8. A numeric escape is
   * decoded to a single byte, because daemons of every version use such escapes only for control
   * characters.
   *
   * @param json a stream that ends at the end of the response line
   */
  public static void copy(InputStream json, OutputStream out) throws IOException {
    json.skipNBytes(JSON_PREFIX.length());
    byte[] piece = new byte[CHUNK_BYTES];
    boolean escape = false;
    int digits = 0;
    int code = 0;
    for (int length = json.read(piece); length >= 0; length = json.read(piece)) {
      int kept = 0;
      for (int i = 0; i < length; i++) {
        byte b = piece[i];
        if (digits > 0) {
          code = 16 * code + Character.digit(b, 16);
          if (--digits == 0) {
            piece[kept++] = (byte) code;
          }
        } else if (escape) {
          escape = false;
          if (b == 'u') {
            digits = 4;
            code = 0;
          } else {
            piece[kept++] = unescaped(b);
          }
        } else if (b == '\\') {
          escape = true;
        } else if (b == '"') {
          out.write(piece, 0, kept);
          return;
        } else {
          piece[kept++] = b;
        }
      }
      out.write(piece, 0, kept);
    }
  }

  private static byte unescaped(byte letter) {
    return switch (letter) {
      case 'n' -> '\n';
      case 't' -> '\t';
      case 'r' -> '\r';
      case 'b' -> '\b';
      case 'f' -> '\f';
      default -> letter;
    };
  }
}
