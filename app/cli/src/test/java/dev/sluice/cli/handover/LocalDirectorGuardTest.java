package dev.sluice.cli.handover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.Answer;
import dev.sluice.api.ApiJson;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.control.ControlServer;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.cli.CommandLine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A drain with a director's name never acts on another director than the named one. */
class LocalDirectorGuardTest {
  private static final RunningFiles FILES =
      ApiJson.from(
          RunningFiles.class,
          """
          {"members":[{"name":"lb1","address":"127.0.0.1"},{"name":"lb2","address":"192.0.2.12"}]}
          """);

  @TempDir Path folder;
  private final List<Request> commands = new CopyOnWriteArrayList<>();

  private CommandLine run(String words) throws IOException {
    try (ControlServer _ =
        ControlServer.open(
            RuntimeDir.of(folder.toString(), Map.of()),
            (request, _) -> {
              if (request instanceof Request.ListFiles) {
                return Answer.of(FILES);
              }
              commands.add(request);
              return Answer.of(DirectorAnswer.of(MoveResult.DONE, "done"));
            })) {
      return CommandLine.run((words + " --runtime-dir " + folder).split(" ", -1));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "drain director lb2, log in to lb2 and run 'sluice drain director' there",
    "drain director lb2 --until-restart, log in to lb2",
    "undrain director 192.0.2.12, log in to 192.0.2.12 and run 'sluice undrain director' there",
    "drain machine lb2, log in to lb2 and run 'sluice drain machine' there",
    "drain director lb3, there is no director 'lb3'; the cluster block names lb1"
  })
  void anotherNameChangesNothing(String command, String advice) throws IOException {
    CommandLine result = run(command);
    assertThat(result.err()).contains(advice);
    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(commands).isEmpty();
  }

  @Test
  void aLostLoginSaysThatTheOtherDirectorMayBeDrained() throws IOException {
    Path ssh = Files.writeString(folder.resolve("drops"), "#!/bin/sh\nread -r request; exit 255\n");
    Files.setPosixFilePermissions(ssh, PosixFilePermissions.fromString("rwx------"));
    String command = "drain director lb2 --remote --ssh=" + ssh;
    assertThat(run(command + " --wait").err()).contains("lb2 may already be drained");
    assertThat(run(command + " --dry-run").err()).contains("lb2").doesNotContain("may already");
  }

  @Test
  void theDirectorsOwnNameIsAccepted() throws IOException {
    assertThat(run("drain director lb1").exitCode()).isZero();
    assertThat(commands).singleElement().isInstanceOf(Request.Director.class);
  }
}
