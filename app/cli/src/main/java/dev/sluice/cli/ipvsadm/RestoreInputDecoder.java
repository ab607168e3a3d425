package dev.sluice.cli.ipvsadm;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/**
 * Opens the input of {@code ipvsadm -R} as text, and detects UTF-8 or UTF-16 from the first bytes,
 * with or without a byte order mark. The rules may arrive one at a time from a pipe that stays
 * open, so the detection does not wait for more bytes than its first read returns.
 */
final class RestoreInputDecoder {
  private static final int MAX_BOM_BYTES = 3;

  private RestoreInputDecoder() {}

  static BufferedReader reader(InputStream in) {
    try {
      var pushback = new PushbackInputStream(in, MAX_BOM_BYTES);
      byte[] head = new byte[MAX_BOM_BYTES];
      int length = Math.max(0, pushback.read(head));
      int bomLength = 0;
      Charset charset = StandardCharsets.UTF_8;
      if (startsWith(head, 0xef, 0xbb, 0xbf)) {
        bomLength = 3;
      } else if (startsWith(head, 0xff, 0xfe)) {
        bomLength = 2;
        charset = StandardCharsets.UTF_16LE;
      } else if (startsWith(head, 0xfe, 0xff)) {
        bomLength = 2;
        charset = StandardCharsets.UTF_16BE;
        // Without a byte order mark, the zero byte of an ASCII character reveals UTF-16.
      } else if (length > 1 && head[1] == 0) {
        charset = StandardCharsets.UTF_16LE;
      } else if (length > 1 && head[0] == 0) {
        charset = StandardCharsets.UTF_16BE;
      }
      pushback.unread(head, bomLength, length - bomLength);
      return new BufferedReader(new InputStreamReader(pushback, charset));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the rules to restore", e);
    }
  }

  private static boolean startsWith(byte[] head, int... mark) {
    for (int i = 0; i < mark.length; i++) {
      if ((head[i] & 255) != mark[i]) {
        return false;
      }
    }
    return true;
  }
}
