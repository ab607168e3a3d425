package dev.sluice.rollout;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Reads the lines of a stream with a timeout, which a process's pipes do not offer. A daemon thread
 * reads the stream into a queue, and the caller polls that queue. {@link AgentProcessSession} and
 * {@link RolloutAgentProcess} use it to detect a dead peer.
 */
final class TimedLineReader {
  private final BlockingQueue<Optional<String>> queue = new LinkedBlockingQueue<>();

  TimedLineReader(InputStream in) {
    Thread _ =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              try (var reader =
                  new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8))) {
                reader.lines().forEach(line -> queue.add(Optional.of(line)));
              } catch (IOException | UncheckedIOException _) {
                // A read error is treated as the end of the stream.
              } finally {
                queue.add(Optional.empty());
              }
            });
  }

  /**
   * Returns the lines as they arrive, until the input ends or no line has come for the duration
   * {@code silence}.
   */
  Stream<String> linesUntilSilence(Duration silence) {
    return Stream.generate(() -> next(silence))
        .takeWhile(Optional::isPresent)
        .map(Optional::orElseThrow);
  }

  private Optional<String> next(Duration silence) {
    try {
      Optional<String> line = queue.poll(silence.toMillis(), TimeUnit.MILLISECONDS);
      if (Optional.empty().equals(line)) {
        queue.add(line); // A later call must see the end, too.
      }
      return Objects.requireNonNullElse(line, Optional.empty());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }
}
