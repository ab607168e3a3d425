package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommandTest {
  /** Neither pipe holds so much, and a machine with two cores has one thread for such work. */
  @Test
  void bothOutputsMayBeLong() {
    String script = "head -c 300000 /dev/zero; head -c 300000 /dev/zero >&2";
    ExternalCommand.Result result =
        ExternalCommand.run(List.of("sh", "-c", script), "", Duration.ofMinutes(3));
    assertThat(result.out()).hasSize(300_000);
    assertThat(result.err()).hasSize(300_000);
  }
}
