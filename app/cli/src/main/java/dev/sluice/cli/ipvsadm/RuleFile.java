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
 * Saved rules as lines, however an editor saved them: the first bytes tell. They may come one by
 * one, from a pipe that stays open, so no more is waited for than is there.
 */
final class RuleFile {
  private static final int LONGEST_MARK = 3;

  private RuleFile() {}

  static BufferedReader reader(InputStream in) {
    try {
      var again = new PushbackInputStream(in, LONGEST_MARK);
      byte[] head = new byte[LONGEST_MARK];
      int length = Math.max(0, again.read(head));
      int mark = 0;
      Charset charset = StandardCharsets.UTF_8;
      if (begins(head, 0xef, 0xbb, 0xbf)) {
        mark = 3;
      } else if (begins(head, 0xff, 0xfe)) {
        mark = 2;
        charset = StandardCharsets.UTF_16LE;
      } else if (begins(head, 0xfe, 0xff)) {
        mark = 2;
        charset = StandardCharsets.UTF_16BE;
      } else if (length > 1 && head[1] == 0) {
        charset = StandardCharsets.UTF_16LE;
      } else if (length > 1 && head[0] == 0) {
        charset = StandardCharsets.UTF_16BE;
      }
      again.unread(head, mark, length - mark);
      return new BufferedReader(new InputStreamReader(again, charset));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the rules to restore", e);
    }
  }

  private static boolean begins(byte[] head, int... mark) {
    for (int i = 0; i < mark.length; i++) {
      if ((head[i] & 255) != mark[i]) {
        return false;
      }
    }
    return true;
  }
}
