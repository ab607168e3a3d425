package dev.sluice.api;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/**
 * A {@link MetricsText} of any length: sent while it is made, and copied while it arrives. It may
 * have a hundred megabytes, which neither side should need memory for.
 */
public final class LongText {
  private static final String HEAD = "{\"text\":\"";
  private static final String END = "\"}";
  private static final String DIGITS = "0123456789abcdef";
  private static final int PIECE = 8 << 10;

  /** Bytes that one byte can become: an escape with its code. */
  private static final int LONGEST_ESCAPE = 6;

  private LongText() {}

  /** Makes a text. */
  @FunctionalInterface
  public interface Source {
    /**
     * Writes the text as UTF-8.
     *
     * @throws IOException when the client is gone
     */
    void write(OutputStream out) throws IOException;
  }

  /** Writes a text as one line of JSON. */
  public static void write(Source text, OutputStream out) throws IOException {
    out.write(HEAD.getBytes(StandardCharsets.US_ASCII));
    text.write(new Escaping(out));
    out.write(END.getBytes(StandardCharsets.US_ASCII));
  }

  /** Turns UTF-8 into what stands between the quotes of a JSON string. */
  private static final class Escaping extends OutputStream {
    private final OutputStream out;
    private final byte[] escaped = new byte[LONGEST_ESCAPE * PIECE];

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
      for (int i = from; i < end; i += PIECE) {
        out.write(escaped, 0, escape(text, i, Math.min(end, i + PIECE), escaped));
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
          into[at++] = (byte) DIGITS.charAt(b >> 4);
          into[at++] = (byte) DIGITS.charAt(b & 15);
        } else {
          into[at++] = b;
        }
      }
      return at;
    }
  }

  /**
   * Copies the text of a line of JSON, as UTF-8. Daemons of every version write only control
   * characters by their code.
   *
   * @param json ends with the line
   */
  public static void copy(InputStream json, OutputStream out) throws IOException {
    json.skipNBytes(HEAD.length());
    byte[] piece = new byte[PIECE];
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
