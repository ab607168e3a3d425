package dev.sluice.cli.rollout;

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

/** The lines of a stream, for a reader that does not wait forever. */
final class Lines {
  private final BlockingQueue<Optional<String>> queue = new LinkedBlockingQueue<>();

  Lines(InputStream in) {
    Thread _ =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              try (var reader =
                  new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8))) {
                reader.lines().forEach(line -> queue.add(Optional.of(line)));
              } catch (IOException | UncheckedIOException _) {
                // The same as its end.
              } finally {
                queue.add(Optional.empty());
              }
            });
  }

  /** The lines until the stream ends, or is silent for this long. */
  Stream<String> until(Duration silence) {
    return Stream.generate(() -> next(silence))
        .takeWhile(Optional::isPresent)
        .map(Optional::orElseThrow);
  }

  private Optional<String> next(Duration silence) {
    try {
      return Objects.requireNonNullElse(
          queue.poll(silence.toMillis(), TimeUnit.MILLISECONDS), Optional.empty());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }
}
