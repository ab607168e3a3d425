package dev.sluice.bfd.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bfd.BfdSettings.Timing;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.BfdControlPacket;
import dev.sluice.bfd.codec.ControlPacketDecoder;
import dev.sluice.bfd.codec.GoldenFrames;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Recorded conversations of real daemons, with the machine in the place of each side: it hears what
 * that side heard, and must be in the state that the real one then sent.
 */
@Tag("golden")
class ConversationTest {
  /** A daemon may have written its packet before it read the one that crossed it on the wire. */
  private static final long CROSSING_NANOS = 5_000_000;

  /** A control packet of a recording. */
  private record Said(GoldenFrames.Frame frame, BfdControlPacket packet, boolean ours) {
    static Said of(GoldenFrames.Frame frame, String mac) {
      ControlPacketDecoder decoder = new ControlPacketDecoder();
      byte[] payload = frame.payload();
      assertThat(decoder.load(MemorySegment.ofArray(payload), payload.length)).isNull();
      boolean ours = frame.comment().contains(" " + mac + " > ");
      return new Said(frame, decoder.packet(), ours);
    }
  }

  @TestFactory
  Stream<DynamicTest> everySide() {
    return GoldenFrames.byFile("bfd-").entrySet().stream()
        // There the real ones go down as their echo does not return; we send none.
        .filter(file -> !file.getKey().contains("echo"))
        .flatMap(file ->
            Stream.of("02:00:00:00:01:00", "02:00:00:00:02:00")
                .map(mac ->
                    DynamicTest.dynamicTest(
                        file.getKey() + " as " + mac,
                        () ->
                            replay(file.getValue().stream().map(f -> Said.of(f, mac)).toList()))));
  }

  /** As the side was configured: what it tells when it is Up, or at the end. */
  private static SessionTester inPlaceOf(List<Said> all) {
    List<Said> ours = all.stream().filter(Said::ours).toList();
    BfdControlPacket packet =
        ours.stream()
            .map(Said::packet)
            .filter(p -> p.state() == BfdState.UP)
            .findFirst()
            .orElse(ours.getLast().packet());
    return new SessionTester(
        SessionTester.settings(50, 3)
            .with(
                new Timing(
                    Duration.of(packet.minTxMicros(), ChronoUnit.MICROS),
                    Duration.of(packet.minRxMicros(), ChronoUnit.MICROS),
                    Duration.ofSeconds(1),
                    packet.multiplier(),
                    Duration.ZERO)));
  }

  private static void replay(List<Said> conversation) {
    SessionTester trial = inPlaceOf(conversation);
    long start = trial.now;
    long changed = start;
    BfdState before = trial.session.state();
    @Nullable BfdControlPacket unheard = null;
    boolean spoke = false;
    for (Said said : conversation) {
      long at = start + said.frame().micros() * 1_000;
      trial.waits(Math.max(0, (at - trial.now) / SessionTester.MILLI));
      trial.now = Math.max(trial.now, at);
      BfdState state = trial.session.state();
      BfdControlPacket packet = said.packet();
      if (said.ours()) {
        if (!spoke && unheard != null && packet.yours() != 0) {
          state = trial.hears(unheard).session.state();
        }
        spoke = true;
        boolean crossed = packet.state() == before && at - changed < CROSSING_NANOS;
        if (!crossed) {
          assertThat(state).as(said.frame().toString()).isEqualTo(packet.state());
        }
      } else if (!spoke) {
        // It was not there yet, or heard only the last one.
        unheard = packet;
      } else if (said.frame().comment().contains(" ttl 255 ")) {
        trial.hears(packet);
      }
      if (trial.session.state() != state) {
        before = state;
        changed = trial.now;
      }
    }
    assertThat(spoke).isTrue();
  }
}
