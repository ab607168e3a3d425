package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

class LoggedExceptionsTest {
  private static LoggedExceptions afterLogging(String text) throws IOException {
    try (Lab lab = Lab.open()) {
      var exceptions = new LoggedExceptions(lab);
      Files.writeString(lab.folder("logs").resolve("01-director.log"), text);
      return exceptions;
    }
  }

  @Test
  void aStackTraceFailsAScenario() throws IOException {
    afterLogging("VI_1: BACKUP -> MASTER at 12:00\n").assertNone();
    var exceptions =
        afterLogging(
            """
            loop vrrp: a timer failed
            java.lang.IllegalStateException: a bug
            \tat dev.sluice.vrrp@0.3.0/dev.sluice.vrrp.driver.VrrpEventLoop.onTimer(VrrpEventLoop.java:1)
            """);
    assertThatThrownBy(exceptions::assertNone).hasMessageContainingAll("01-director.log", "a bug");
  }
}
