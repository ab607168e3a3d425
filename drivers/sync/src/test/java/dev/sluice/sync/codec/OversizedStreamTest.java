package dev.sluice.sync.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.testing.CappedJvm;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A peer that sends without end, in a small heap. */
@Tag("rest")
class OversizedStreamTest {
  @Test
  void theLinkEndsWithTheLimit() throws Exception {
    assertThat(CappedJvm.run(64, Attempts.class).lines())
        .satisfiesExactly(
            frame -> assertThat(frame).isEqualTo("it sent a frame of 65537 bytes"),
            parts -> assertThat(parts).isEqualTo("it sent a change of more than 131072 bytes"),
            small -> assertThat(small).contains("overrides do not fit into the memory"),
            large -> assertThat(large).contains("overrides do not fit into the memory"));
  }

  static final class Attempts {
    public static void main(String[] arguments) throws IOException {
      readUntilRefused(FrameFormat.CHANGE, _ -> new byte[FrameFormat.MAX_FRAME_BYTES]);
      readUntilRefused(FrameFormat.CHANGE_PART, _ -> new byte[1000]);
      readUntilRefused(FrameFormat.CHANGE, i -> change(i, "1"));
      readUntilRefused(FrameFormat.CHANGE, i -> change(i, "x".repeat(30_000)));
    }

    private static byte[] change(int number, String value) {
      ByteBuffer out = ByteBuffer.allocate(200 + value.length());
      Consumer<String> text =
          s -> out.putInt(s.length()).put(s.getBytes(StandardCharsets.US_ASCII));
      List.of("", "service " + number, "", "WEIGHT").forEach(text);
      out.putLong(1).putLong(1).put((byte) 0);
      text.accept("root");
      out.put((byte) 1);
      text.accept(value);
      return Arrays.copyOf(out.array(), out.position());
    }

    private static void readUntilRefused(int type, IntFunction<byte[]> bodies) throws IOException {
      var reader = new FrameReader();
      try {
        for (int i = 0; ; i++) {
          byte[] body = bodies.apply(i);
          var frame =
              ByteBuffer.allocate(5 + body.length)
                  .putInt(1 + body.length)
                  .put((byte) type)
                  .put(body);
          for (var in = new ByteArrayInputStream(frame.array()); in.available() > 0; ) {
            reader.fill(in);
            assertThat(reader.next()).isNull();
          }
        }
      } catch (ProtocolException e) {
        System.out.println(e.getMessage());
      }
    }
  }
}
