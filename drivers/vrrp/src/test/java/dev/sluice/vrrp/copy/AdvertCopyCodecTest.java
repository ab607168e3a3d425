package dev.sluice.vrrp.copy;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.vrrp.copy.AdvertCopyMessage.Copy;
import dev.sluice.vrrp.copy.AdvertCopyMessage.Reply;
import dev.sluice.vrrp.copy.AdvertCopyMessage.Request;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** V-91. */
class AdvertCopyCodecTest {
  private static final InetAddress A = InetAddress.ofLiteral("192.0.2.1");
  private static final InetAddress B = InetAddress.ofLiteral("192.0.2.2");
  private static final InetAddress C = InetAddress.ofLiteral("192.0.2.3");
  private static final Reply REPLY = new Reply(1, 2, 3, 4);

  private static AdvertCopyCodec codec(String keys) {
    return new AdvertCopyCodec(
        Arrays.stream(keys.split(" ")).map(key -> key.getBytes(StandardCharsets.UTF_8)).toList());
  }

  private static MemorySegment write(String keys, AdvertCopyMessage message) {
    MemorySegment out = MemorySegment.ofArray(new byte[256]);
    return out.asSlice(0, codec(keys).write(message, A, B, out));
  }

  @Test
  void eachKindOfMessageIsReadAsItWasWritten() {
    assertThat(codec("old").read(write("old", REPLY), A, B)).isEqualTo(REPLY);
    var request = new Request(5, -6);
    assertThat(codec("old").read(write("old", request), A, B)).isEqualTo(request);
    byte[] packet = "a packet of at least twenty-eight bytes".getBytes(StandardCharsets.UTF_8);
    MemorySegment datagram = write("old", new Copy(7, 8, MemorySegment.ofArray(packet)));
    var copy = (Copy) requireNonNull(codec("old").read(datagram, A, B));
    assertThat(copy.packet().toArray(JAVA_BYTE)).isEqualTo(packet);
  }

  /** Other versions depend on these bytes, which Python's hmac module has computed. */
  @Test
  void theFormatIsTheDocumentedOne() {
    assertThat(HexFormat.of().formatHex(write("old", REPLY).toArray(JAVA_BYTE)))
        .isEqualTo(
            "565252506d07bd4f058dd86556b3a4f9faed89ec0e88f73a00000000000000000000000000000000"
                + "00000000000000020000000000000001000000000000000200000000000000030000000000000004");
  }

  @ParameterizedTest
  @CsvSource({"old, old new", "old new, old", "old new, new", "new, old new", "old new, old new"})
  void directorsUnderstandEachOtherInEveryStepOfAKeyRotation(String sender, String receiver) {
    assertThat(codec(receiver).read(write(sender, REPLY), A, B)).isEqualTo(REPLY);
  }

  @Test
  void anotherKeyIsRejected() {
    assertThat(codec("new").read(write("old", REPLY), A, B)).isNull();
  }

  @Test
  void aReflectedOrRedirectedDatagramIsRejected() {
    MemorySegment datagram = write("old", REPLY);
    assertThat(codec("old").read(datagram, B, A)).isNull();
    assertThat(codec("old").read(datagram, A, C)).isNull();
    assertThat(codec("old").read(datagram, C, B)).isNull();
  }

  @Test
  void anAlteredOrTruncatedDatagramIsRejected() {
    AdvertCopyCodec receiver = codec("old");
    byte[] bytes = write("old", REPLY).toArray(JAVA_BYTE);
    for (int at = 0; at < bytes.length; at++) {
      byte[] altered = bytes.clone();
      altered[at] ^= 1;
      boolean inUnusedSlot = at >= 24 && at < 44;
      assertThat(receiver.read(MemorySegment.ofArray(altered), A, B))
          .as("byte %d", at)
          .isEqualTo(inUnusedSlot ? REPLY : null);
      assertThat(receiver.read(MemorySegment.ofArray(bytes).asSlice(0, at), A, B)).isNull();
    }
  }
}
