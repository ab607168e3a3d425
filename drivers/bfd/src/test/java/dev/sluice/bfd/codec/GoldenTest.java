package dev.sluice.bfd.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.BfdAuthentication.Kind;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Frames recorded from real keepalived, FRR and BIRD: decode, compare with the recorder's own
 * decoding, verify the authentication in the order of their arrival, encode again to the same
 * bytes.
 */
@Execution(ExecutionMode.SAME_THREAD)
@Tag("golden")
class GoldenTest {
  private static final Pattern CONTROL =
      Pattern.compile(
          "\\S+ \\S+ > \\S+ BFD (\\S+):(\\d+) > (\\S+):3784 ttl (\\d+) (\\w+) \\[(\\w*)\\]"
              + " diag (\\d+) mult (\\d+) my 0x(\\w+) your 0x(\\w+) tx (\\d+) rx (\\d+)"
              + " echo (\\d+) udp ok");
  private static final Pattern ECHO =
      Pattern.compile("(\\S+) \\S+ > \\S+ udp (\\S+) > (\\S+) type None");

  /** As the list of recordings says. */
  private static final int KEY = 7;

  private static final String PASSWORD = "s3cret12";

  @TestFactory
  Stream<DynamicNode> recordings() {
    return GoldenFrames.byFile("bfd-").entrySet().stream()
        .map(file -> {
          Map<String, BfdAuthenticator> receivers = new HashMap<>();
          return DynamicContainer.dynamicContainer(
              file.getKey(),
              file.getValue().stream()
                  .map(frame ->
                      DynamicTest.dynamicTest(frame.toString(), () -> replay(frame, receivers))));
        });
  }

  private static void replay(GoldenFrames.Frame frame, Map<String, BfdAuthenticator> receivers) {
    byte[] payload = frame.payload();
    Matcher echo = ECHO.matcher(frame.comment());
    if (echo.matches()) {
      echo(frame, echo, payload);
      return;
    }
    Matcher m = CONTROL.matcher(frame.comment());
    assertThat(m.matches()).as("a line we understand: %s", frame.comment()).isTrue();
    control(frame, m, payload, receivers);
  }

  /**
   * Echo is no message to us: it is addressed to its own sender, and goes back there by the
   * kernel's forwarding (RFC 5881 4). A receiver that took it for a control packet would drop it.
   */
  private static void echo(GoldenFrames.Frame frame, Matcher m, byte[] payload) {
    assertThat(m.group(2)).as("to its sender").isEqualTo(m.group(3));
    byte[] bytes = frame.bytes();
    assertThat((bytes[36] & 0xff) << 8 | (bytes[37] & 0xff)).as("port").isEqualTo(3785);
    assertThat(new ControlPacketDecoder().load(MemorySegment.ofArray(payload), payload.length))
        .isEqualTo(BfdCounter.VERSION);
  }

  private static void control(
      GoldenFrames.Frame frame,
      Matcher m,
      byte[] payload,
      Map<String, BfdAuthenticator> receivers) {
    String flags = m.group(6);
    BfdControlPacket wanted =
        new BfdControlPacket(
            Integer.parseInt(m.group(7)),
            state(m.group(5)),
            flags.contains("P"),
            flags.contains("F"),
            flags.contains("C"),
            flags.contains("D"),
            Integer.parseInt(m.group(8)),
            Integer.parseUnsignedInt(m.group(9), 16),
            Integer.parseUnsignedInt(m.group(10), 16),
            Long.parseLong(m.group(11)),
            Long.parseLong(m.group(12)),
            Long.parseLong(m.group(13)));
    ControlPacketDecoder decoder = new ControlPacketDecoder();
    assertThat(decoder.load(MemorySegment.ofArray(payload), payload.length)).isNull();
    assertThat(decoder.packet()).isEqualTo(wanted);

    BfdAuthentication authentication = authentication(frame.file());
    BfdAuthenticator receiver =
        receivers.computeIfAbsent(m.group(1), _ -> new BfdAuthenticator(authentication, 0));
    long detection = 150_000_000;
    assertThat(receiver.verify(decoder, frame.micros() * 1_000, detection))
        .as("authentication")
        .isNull();

    int sequence =
        payload.length < 32 ? 0 : MemorySegment.ofArray(payload).get(BfdControlPacket.INT, 28);
    byte[] out = new byte[BfdControlPacket.MAX_LENGTH];
    MemorySegment packet = MemorySegment.ofArray(out);
    int _ = wanted.write(packet);
    int length = new BfdAuthenticator(authentication, sequence).sign(packet);
    assertThat(Arrays.copyOf(out, length)).isEqualTo(payload);
  }

  private static BfdState state(String word) {
    return Stream.of(BfdState.values())
        .filter(s -> s.label().equals(word))
        .findFirst()
        .orElseThrow();
  }

  private static BfdAuthentication authentication(String file) {
    Kind kind = kind(file);
    return kind == null ? BfdAuthentication.none() : BfdAuthentication.of(kind, KEY, PASSWORD);
  }

  private static @Nullable Kind kind(String file) {
    String prefix = "bfd-bird-auth-";
    if (!file.startsWith(prefix)) {
      return null;
    }
    String name = file.substring(prefix.length(), file.length() - ".hex".length());
    return Kind.valueOf(
        name.replace("meticulous-keyed", "meticulous").replace('-', '_').toUpperCase(Locale.ROOT));
  }
}
