package dev.sluice.daemon.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.trace.LogLevelAnswer;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("The process has one log.")
class LogLevelOverrideTest {
  private final LogWriter writer = LogWriter.instance();
  private final List<Runnable> timers = new ArrayList<>();
  private long nowNanos;
  private final LogLevelOverride override =
      new LogLevelOverride(Level.INFO, () -> nowNanos, (_, task) -> timers.add(task));

  @AfterEach
  void restoreTheLevel() {
    writer.threshold(Level.INFO);
    writer.flush(30_000);
  }

  @Test
  void theLevelReturnsWhenTheLatestChangeExpires() {
    var _ = override.set("debug", Duration.ofSeconds(10));
    var _ = override.set("debug", Duration.ofSeconds(60));
    nowNanos = Duration.ofSeconds(10).toNanos();
    timers.getFirst().run();
    assertThat(override.current()).isEqualTo(new LogLevelAnswer("debug", "info", 50));
    assertThat(writer.isEnabled(Level.DEBUG)).isTrue();

    timers.getLast().run();
    assertThat(override.current()).isEqualTo(new LogLevelAnswer("info", "info", 0));
    assertThat(writer.isEnabled(Level.DEBUG)).isFalse();
  }

  @Test
  void theStartLevelEndsAChangeAtOnce() {
    var _ = override.set("error", Duration.ofSeconds(10));
    assertThat(writer.isEnabled(Level.WARNING)).isFalse();
    assertThat(override.set("info", Duration.ofSeconds(10)).secondsLeft()).isZero();
    assertThat(writer.isEnabled(Level.INFO)).isTrue();
  }
}
