package dev.sluice.bfd.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.codec.BfdAuthentication.Kind;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** RFC 5880 6.7 (B-21). */
class BfdAuthenticatorTest {
  private static final long DETECTION = 150_000_000;

  private static BfdAuthentication with(Kind kind) {
    return kind == Kind.NONE ? BfdAuthentication.none() : BfdAuthentication.of(kind, 7, "s3cret12");
  }

  private static byte[] sealed(BfdAuthenticator sender) {
    byte[] bytes = new byte[BfdControlPacket.MAX_LENGTH];
    int _ = ControlPacketDecoderTest.up().write(MemorySegment.ofArray(bytes));
    int _ = sender.sign(MemorySegment.ofArray(bytes));
    return bytes;
  }

  private static @Nullable BfdCounter hears(BfdAuthenticator receiver, byte[] packet, long at) {
    ControlPacketDecoder decoder = new ControlPacketDecoder();
    assertThat(decoder.load(MemorySegment.ofArray(packet), packet.length)).isNull();
    return receiver.verify(decoder, at, DETECTION);
  }

  @ParameterizedTest
  @EnumSource
  void everyKindUnderstandsItselfAndNoOther(Kind kind) {
    byte[] packet = sealed(new BfdAuthenticator(with(kind), -2));
    for (Kind other : Kind.values()) {
      BfdCounter fault = hears(new BfdAuthenticator(with(other), 0), packet, 0);
      assertThat(fault)
          .isEqualTo(
              other == kind
                  ? null
                  : kind == Kind.NONE
                      ? BfdCounter.AUTH_MISSING
                      : other == Kind.NONE ? BfdCounter.AUTH_UNEXPECTED : BfdCounter.AUTH_TYPE);
    }
  }

  private static @Nullable BfdCounter changed(Kind kind, Consumer<byte[]> change) {
    byte[] packet = sealed(new BfdAuthenticator(with(kind), 1));
    change.accept(packet);
    return hears(new BfdAuthenticator(with(kind), 0), packet, 0);
  }

  @Test
  void eachFaultHasItsName() {
    for (Kind kind : List.of(Kind.SIMPLE, Kind.KEYED_MD5, Kind.METICULOUS_SHA1)) {
      assertThat(changed(kind, b -> b[26] = 8)).isEqualTo(BfdCounter.AUTH_KEY);
      assertThat(changed(kind, b -> b[25] = 3)).isEqualTo(BfdCounter.AUTH_LENGTH);
      assertThat(changed(kind, b -> b[25] = 60)).isEqualTo(BfdCounter.AUTH_LENGTH);
      assertThat(changed(kind, b -> b[33] ^= 1)).isEqualTo(BfdCounter.AUTH_FAILED);
    }
    // The digest covers all of the packet, the password only itself.
    assertThat(changed(Kind.KEYED_SHA1, b -> b[2] = 9)).isEqualTo(BfdCounter.AUTH_FAILED);
    assertThat(changed(Kind.SIMPLE, b -> b[2] = 9)).isNull();
  }

  @Test
  void aReplayIsDropped() {
    for (Kind kind : List.of(Kind.KEYED_MD5, Kind.METICULOUS_MD5)) {
      BfdAuthenticator sender = new BfdAuthenticator(with(kind), -2);
      BfdAuthenticator receiver = new BfdAuthenticator(with(kind), 0);
      byte[] first = sealed(sender);
      byte[] second = sealed(sender);
      byte[] third = sealed(sender);
      assertThat(hears(receiver, first, 0)).isNull();
      assertThat(hears(receiver, first, 1))
          .isEqualTo(kind.meticulous() ? BfdCounter.AUTH_SEQUENCE : null);
      assertThat(hears(receiver, third, 2)).as("one lost, and round the corner").isNull();
      assertThat(hears(receiver, second, 3)).isEqualTo(BfdCounter.AUTH_SEQUENCE);
    }
  }

  @Test
  void aForgedPacketMovesNoSequence() {
    BfdAuthenticator receiver = new BfdAuthenticator(with(Kind.METICULOUS_SHA1), 0);
    byte[] forged =
        sealed(new BfdAuthenticator(BfdAuthentication.of(Kind.METICULOUS_SHA1, 7, "guess"), 900));
    assertThat(hears(receiver, forged, 0)).isEqualTo(BfdCounter.AUTH_FAILED);
    BfdAuthenticator sender = new BfdAuthenticator(with(Kind.METICULOUS_SHA1), 1);
    assertThat(hears(receiver, sealed(sender), 1)).isNull();
  }

  @Test
  void aRestartedPeerIsAcceptedAfterTwiceTheDetectionTime() {
    BfdAuthenticator receiver = new BfdAuthenticator(with(Kind.KEYED_SHA1), 0);
    assertThat(hears(receiver, sealed(new BfdAuthenticator(with(Kind.KEYED_SHA1), 5_000)), 0))
        .isNull();
    BfdAuthenticator restarted = new BfdAuthenticator(with(Kind.KEYED_SHA1), 100);
    assertThat(hears(receiver, sealed(restarted), 2 * DETECTION))
        .isEqualTo(BfdCounter.AUTH_SEQUENCE);
    assertThat(hears(receiver, sealed(restarted), 2 * DETECTION + 1)).isNull();
  }

  @Test
  void aKeyIsChangedWithoutAGap() {
    BfdAuthentication both =
        new BfdAuthentication(
            Kind.KEYED_SHA1,
            List.of(new BfdAuthentication.Key(2, "new"), new BfdAuthentication.Key(1, "old")));
    BfdAuthentication old = BfdAuthentication.of(Kind.KEYED_SHA1, 1, "old");
    BfdAuthentication young = BfdAuthentication.of(Kind.KEYED_SHA1, 2, "new");
    assertThat(hears(new BfdAuthenticator(both, 0), sealed(new BfdAuthenticator(old, 1)), 0))
        .isNull();
    assertThat(hears(new BfdAuthenticator(young, 0), sealed(new BfdAuthenticator(both, 1)), 0))
        .isNull();
  }

  @Test
  void secretsThatNoPacketCanCarryAreRefused() {
    assertThatThrownBy(() -> BfdAuthentication.of(Kind.SIMPLE, 1, "seventeen letters"))
        .hasMessage("the secret of key 1 has 17 bytes, not 1..16");
    assertThatThrownBy(() -> BfdAuthentication.of(Kind.KEYED_SHA1, 256, "x"))
        .hasMessageContaining("key ID 256");
    assertThat(BfdAuthentication.of(Kind.SIMPLE, 1, "hush").toString()).doesNotContain("hush");
  }
}
