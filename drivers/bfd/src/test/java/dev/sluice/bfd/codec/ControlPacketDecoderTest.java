package dev.sluice.bfd.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdState;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Which packets are dropped, and by which counter, in the order of RFC 5880 6.8.6 (B-02, B-17,
 * B-18).
 */
class ControlPacketDecoderTest {
  private static final long SEED = Long.getLong("sluice.bfd.seed", 5880);
  private static final int FUZZED = 200_000;

  private final ControlPacketDecoder decoder = new ControlPacketDecoder();

  static BfdControlPacket up() {
    return new BfdControlPacket(
        0, BfdState.UP, false, false, false, false, 3, 0x1234, 0x5678, 50_000, 50_000, 0);
  }

  private @Nullable BfdCounter judge(int length, Consumer<byte[]> change) {
    byte[] bytes = new byte[BfdControlPacket.LENGTH];
    int _ = up().write(MemorySegment.ofArray(bytes));
    change.accept(bytes);
    return decoder.load(MemorySegment.ofArray(bytes), length);
  }

  private @Nullable BfdCounter judge(Consumer<byte[]> change) {
    return judge(BfdControlPacket.LENGTH, change);
  }

  @Test
  void aGoodPacketPasses() {
    assertThat(judge(_ -> {})).isNull();
    assertThat(decoder.packet()).isEqualTo(up());
  }

  @Test
  void eachFaultHasItsName() {
    assertThat(judge(b -> b[0] = 0)).isEqualTo(BfdCounter.VERSION);
    assertThat(judge(b -> b[0] = 2 << 5)).isEqualTo(BfdCounter.VERSION);
    assertThat(judge(b -> b[3] = 23)).isEqualTo(BfdCounter.LENGTH);
    assertThat(judge(b -> b[1] |= BfdControlPacket.AUTHENTICATED)).isEqualTo(BfdCounter.LENGTH);
    assertThat(judge(b -> b[3] = 25)).isEqualTo(BfdCounter.TRUNCATED);
    assertThat(judge(b -> b[2] = 0)).isEqualTo(BfdCounter.ZERO_MULTIPLIER);
    assertThat(judge(b -> b[1] |= BfdControlPacket.MULTIPOINT)).isEqualTo(BfdCounter.MULTIPOINT);
    assertThat(judge(b -> Arrays.fill(b, 4, 8, (byte) 0))).isEqualTo(BfdCounter.ZERO_DISCRIMINATOR);
    assertThat(judge(b -> Arrays.fill(b, 8, 12, (byte) 0)))
        .isEqualTo(BfdCounter.MISSING_DISCRIMINATOR);
  }

  @Test
  void theFirstFaultCounts() {
    assertThat(
            judge(b -> {
              b[2] = 0;
              Arrays.fill(b, 4, 12, (byte) 0);
            }))
        .isEqualTo(BfdCounter.ZERO_MULTIPLIER);
  }

  @Test
  void datagramsOfEveryLengthAreValidated() {
    assertThat(judge(0, _ -> {})).isEqualTo(BfdCounter.TRUNCATED);
    for (int length = 1; length < BfdControlPacket.LENGTH; length++) {
      assertThat(judge(length, _ -> {})).as("%d bytes", length).isEqualTo(BfdCounter.TRUNCATED);
    }
  }

  @Test
  void withoutOurDiscriminatorAPeerMayBeDown() {
    Consumer<byte[]> unknown = b -> Arrays.fill(b, 8, 12, (byte) 0);
    assertThat(judge(unknown.andThen(b -> b[1] = 1 << 6))).isNull();
    assertThat(judge(unknown.andThen(b -> b[1] = 0))).isNull();
    assertThat(judge(unknown.andThen(b -> b[1] = (byte) (2 << 6))))
        .isEqualTo(BfdCounter.MISSING_DISCRIMINATOR);
  }

  @Test
  void reservedDiagnosticsAreTolerated() {
    assertThat(judge(b -> b[0] |= 31)).isNull();
    assertThat(decoder.packet().diagnostic()).isEqualTo(31);
  }

  @Test
  void aRepeatedPacketAllocatesNothing() {
    LastPacketCache last = new LastPacketCache();
    assertThat(judge(_ -> {})).isNull();
    BfdControlPacket first = last.of(decoder);
    assertThat(judge(_ -> {})).isNull();
    assertThat(last.of(decoder)).isSameAs(first);
    assertThat(judge(b -> b[2] = 9)).isNull();
    assertThat(last.of(decoder).multiplier()).isEqualTo(9);
  }

  /** Every packet is dropped by a counter, or means what its bytes say. */
  @Test
  void noPacketBreaksIt() {
    Random random = new Random(SEED);
    BfdAuthenticator[] associations =
        Arrays.stream(BfdAuthentication.Kind.values())
            .map(kind ->
                kind == BfdAuthentication.Kind.NONE
                    ? BfdAuthentication.none()
                    : BfdAuthentication.of(kind, 1, "secret"))
            .map(authentication -> new BfdAuthenticator(authentication, 1))
            .toArray(BfdAuthenticator[]::new);
    int passed = 0;
    for (int i = 0; i < FUZZED; i++) {
      byte[] bytes = new byte[random.nextInt(300)];
      random.nextBytes(bytes);
      if (bytes.length > 4 && random.nextInt(8) != 0) {
        bytes[0] = (byte) (1 << 5 | (bytes[0] & 0x1f));
        bytes[1] &= ~BfdControlPacket.MULTIPOINT;
        bytes[3] = (byte) random.nextInt(Math.min(256, bytes.length + 2));
      }
      if (decoder.load(MemorySegment.ofArray(bytes), bytes.length) != null) {
        continue;
      }
      passed++;
      byte[] again = new byte[BfdControlPacket.LENGTH];
      int _ = decoder.packet().write(MemorySegment.ofArray(again));
      again[1] |= (byte) (bytes[1] & BfdControlPacket.AUTHENTICATED);
      again[3] = bytes[3];
      assertThat(again).isEqualTo(Arrays.copyOf(bytes, again.length));
      for (BfdAuthenticator association : associations) {
        BfdCounter fault = association.verify(decoder, i, 0);
        boolean good =
            !decoder.authenticated()
                && association.authentication().kind() == BfdAuthentication.Kind.NONE;
        if ((fault == null) != good) {
          throw new AssertionError("seed " + SEED + ", packet " + i + ": the fault is " + fault);
        }
      }
    }
    assertThat(passed).isGreaterThan(FUZZED / 4);
  }
}
