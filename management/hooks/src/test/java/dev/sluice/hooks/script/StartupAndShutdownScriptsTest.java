package dev.sluice.hooks.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.global.GlobalDefs.ScriptSettings;
import dev.sluice.director.event.JournalEvent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The scripts that the daemon waits for at its start and end. */
class StartupAndShutdownScriptsTest {
  @TempDir Path folder;
  private final ScheduledExecutorService timers = Executors.newSingleThreadScheduledExecutor();
  private final Queue<JournalEvent> journal = new ConcurrentLinkedQueue<>();
  private final Queue<Duration> asked = new ConcurrentLinkedQueue<>();
  private final StartupAndShutdownScripts scripts =
      new StartupAndShutdownScripts(new ScriptRunner(timers), journal::add, asked::add);

  @AfterEach
  void end() {
    timers.shutdownNow();
  }

  private static ScriptSettings settings(String lines) {
    String text = "global_defs {\n  script_user root\n" + lines + "}\n";
    return ConfigLoader.parse("test.conf", text, ConfigEnvironment.ofThisHost())
        .configuration()
        .global()
        .scripts();
  }

  @Test
  void theServiceManagerReceivesTheScriptTimeout() {
    ScriptSettings settings =
        settings(
            """
              startup_script /bin/true
              startup_script_timeout 910
              shutdown_script /bin/true
              shutdown_script_timeout 800
            """);
    scripts.startup(settings, () -> false);
    scripts.shutdown(settings);
    assertThat(asked).hasSize(2);
    assertThat(List.copyOf(asked).getFirst()).isGreaterThan(Duration.ofSeconds(910));
    assertThat(List.copyOf(asked).getLast()).isGreaterThan(Duration.ofSeconds(800));
  }

  @Test
  void aStopDoesNotWaitForTheStartupScript() {
    Path begun = folder.resolve("begun");
    ScriptSettings settings =
        settings(
            "  startup_script \"/bin/sh -c ': > %s; exec sleep 900'\"\n".formatted(begun)
                + "  startup_script_timeout 900\n");
    scripts.startup(settings, () -> Files.exists(begun));
    assertThat(journal)
        .singleElement()
        .isInstanceOfSatisfying(
            JournalEvent.ScriptEnded.class,
            e -> assertThat(e.evidence()).isEqualTo("killed by signal 15"));
  }
}
