package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.Checker;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A check that an exception breaks off has failed, with the reason, wherever it was thrown. */
class BrokenChecksTest {
  private final Recorder recorder = new Recorder();
  private final CheckEngine engine = CheckEngine.start(recorder);

  @AfterEach
  void close() {
    engine.close();
  }

  private String down(Checker checker) {
    engine.apply(List.of(new CheckTarget(Checks.id(1, 0), checker)));
    return recorder.await(r -> r.changed() && !r.up()).evidence();
  }

  @Test
  void whatThrowsWhileATryBegins() {
    var ask = new Checker.Ask("GET", List.of("no colon"), null, null, null, 0);
    var url = new Checker.Url("/", null, Checks.codes(200, 299), null, null, false, ask);
    var http =
        new Checker.Http(
            Checks.to(1, java.time.Duration.ofSeconds(1)),
            Checks.quick(),
            null,
            null,
            Checker.HttpVersion.HTTP_2,
            false,
            List.of(url));
    assertThat(down(http)).startsWith("the check cannot be made: StringIndexOutOfBounds");
  }

  @Test
  void whatThrowsBesideTheLoop() {
    assertThat(down(new Checker.FileValue("f", "/tmp/\0", 1, false, Checks.quick())))
        .startsWith("the check cannot be made: InvalidPathException");
  }

  /** A try whose timer and task throw: each time the check goes on to its verdict. */
  @Test
  void whatThrowsLater() {
    try (var loop = dev.sluice.linux.loop.EventLoop.open("test")) {
      var ends = new java.util.ArrayList<CheckAttempt.End>();
      var attempt =
          new AbstractCheckAttempt(loop) {
            @Override
            void begin() {
              loop.timer(
                      guarded(() -> {
                        throw new IllegalStateException("later");
                      }))
                  .after(0);
            }

            @Override
            void release() {}
          };
      attempt.start(end -> {
        ends.add(end);
        loop.stop();
      });
      loop.run();
      assertThat(ends)
          .singleElement()
          .isInstanceOfSatisfying(
              CheckAttempt.End.Completed.class,
              judged ->
                  assertThat(judged.outcome().evidence())
                      .isEqualTo("the check cannot be made: IllegalStateException: later"));
    }
  }

  /** Control characters in a script's output, which becomes evidence. */
  @Test
  void wordsFromOutsideAreCleaned() {
    var script =
        Checks.misc(
            Checks.quick(),
            false,
            java.time.Duration.ofSeconds(20),
            "/bin/sh",
            "-c",
            "printf 'bad \\033[31mred\\302\\233 \\342\\200\\256end'; exit 1");
    assertThat(down(script)).isEqualTo("exit status 1, expected 0 (bad ?[31mred? ?end)");
  }
}
