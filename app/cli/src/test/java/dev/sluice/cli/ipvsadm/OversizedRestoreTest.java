package dev.sluice.cli.ipvsadm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.testing.CappedJvm;
import java.io.InputStream;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Endless input to {@code ipvsadm -R}, in a small heap. */
@Tag("rest")
class OversizedRestoreTest {
  @Test
  void itIsRefusedAndChangesNothing() throws Exception {
    assertThat(CappedJvm.run(256, Attempts.class).lines())
        .containsExactly(
            "sluice: line 1 has more than 4096 characters; nothing was applied from line 1 on",
            "sluice: the input has more than 250000 lines; nothing was applied from line 1 on",
            "sluice: the input is larger than 32 MB; nothing was applied from line 8389 on");
  }

  static final class Attempts {
    public static void main(String[] arguments) {
      for (String text :
          List.of(
              "\0",
              "-A -t 192.0.2.10:80\r\n-a -t 192.0.2.10:80 -r 192.0.2.21:80 -g\r\n",
              "#".repeat(4000) + "\n")) {
        var table = new MemoryTable();
        int code = new IpvsadmRuleRestorer(table, Run.NAMES, System.out).add(endless(text));
        assertThat(code).isNotZero();
        assertThat(Run.of(table, List.of("-Sn")).out()).isEmpty();
      }
    }

    private static InputStream endless(String text) {
      return new InputStream() {
        private int position = -1;

        @Override
        public int read() {
          position = (position + 1) % text.length();
          return text.charAt(position);
        }

        @Override
        public int read(byte[] bytes, int from, int length) {
          IntStream.range(from, from + length).forEach(i -> bytes[i] = (byte) read());
          return length;
        }

        @Override
        public int available() {
          return Integer.MAX_VALUE;
        }
      };
    }
  }
}
