package dev.sluice.cli;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.control.ControlServer;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.RouteState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.run.DaemonOutputRenderers;
import dev.sluice.cli.text.ProblemReports;
import dev.sluice.daemon.CommandTextProvider.DaemonState;
import dev.sluice.daemon.CommandTextProvider.Renderer;
import dev.sluice.daemon.reload.ReloadResult;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Overridable;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A user of sudo gets sudo before the commands that sluice advises, and nowhere else. */
class AdvisedCommandsTest {
  private static final Map<String, String> SUDO = Map.of("SUDO_UID", "1000");
  private static final String FOREIGN = "the server says 'sluice apply {x} %s'";

  /** A change that is advised outside braces: as a literal, or as a quoted {@code command()}. */
  private static final Pattern UNMARKED =
      Pattern.compile(
          "(?:'|: )sluice (?:apply|edit|reload|rollback)\\b|'\"\\s*\\+[\\s\\w.(]*command\\(\\)");

  private static final Pattern COMMENT_OR_SEAM =
      Pattern.compile("(?m)^\\s*(?://|/\\*|\\*).*$|\"\\s*\\+\\s*\"");

  /** The files whose commands are the same for every user, with the number of these commands. */
  private static final Map<String, Integer> EXEMPT =
      Map.ofEntries(
          // Help texts.
          entry("ApplyCommand", 1),
          entry("HistoryCommand", 1),
          entry("ManualPages", 2),
          entry("ProblemCode", 2),
          entry("ReloadCommand", 1),
          entry("RunCommand", 1),
          // Only for the log and the HTTP API.
          entry("AcceptedConfigRecorder", 1),
          entry("Daemon", 1),
          entry("LifecycleCommandQueue", 1),
          // Output without sudo: of doctor, ipvsadm and sync-key.
          entry("ConfiguredServiceEditor", 1),
          entry("IpvsadmServiceTable", 1),
          entry("RunningDaemonCheck", 1),
          entry("SyncKeyCommand", 2),
          // These become the summary of a problem, which has no parts.
          entry("HmacKeyStore", 1),
          entry("Ipv6ProgramLoader", 1),
          entry("RolloutCoordinator", 2));

  @TempDir Path folder;

  private CommandLine run(
      Map<String, String> environment, String command, Function<Request, Answer> daemon)
      throws IOException {
    var runtime = RuntimeDir.of(folder.toString(), Map.of());
    try (ControlServer _ = ControlServer.open(runtime, (request, _) -> daemon.apply(request))) {
      var words =
          Stream.concat(
              Stream.of(command.split(" ")), Stream.of("--runtime-dir", folder.toString()));
      return CommandLine.run(environment, words.toArray(String[]::new));
    }
  }

  private static Answer status(Request request, Problem problem) {
    StatusReport report = ProblemReports.report(List.of(problem));
    var state =
        (DaemonState)
            Proxy.newProxyInstance(
                DaemonState.class.getClassLoader(),
                new Class<?>[] {DaemonState.class},
                (_, _, _) -> report);
    Renderer renderer = new DaemonOutputRenderers().findRenderer(((Request.Text) request).words());
    return Answer.ofText(
        out -> renderer.write(state, new PrintStream(out, true, StandardCharsets.UTF_8)));
  }

  @Test
  void theStatusWordsOnlyTheCommandsOfARemedy() throws IOException {
    Problem problem = ProblemCode.CONFIG_EDITED.of(Subject.DIRECTOR, FOREIGN);

    assertThat(run(SUDO, "status", request -> status(request, problem)).out())
        .contains(FOREIGN, "'sluice diff' shows the changes, 'sudo sluice reload' applies them");
    assertThat(run(Map.of(), "status", request -> status(request, problem)).out())
        .contains(FOREIGN, "'sluice diff' shows the changes, 'sluice reload' applies them");
  }

  @Test
  void theStatusOfThePreviousReleaseGetsSudoToo() throws IOException {
    Problem problem = ProblemCode.CONFIG_EDITED.of(Subject.DIRECTOR, "the file was edited");
    Function<Request, Answer> previous =
        request ->
            request.equals(new Request.Text(List.of("status")))
                ? status(request, problem)
                : Answer.of(Failure.unknownRequest("'text'"));

    assertThat(run(SUDO, "status", previous).out()).contains("'sudo sluice reload' applies them");
  }

  @Test
  void aRefusalWordsOnlyItsOwnCommand() throws IOException {
    var refusal = new Overridable(FOREIGN, "fix it", "; or use ", "");
    ReloadAnswer answer =
        new ReloadResult.Refused("a.conf", 3, refusal.advising(ReloadAnswer.forceCommand("reload")))
            .toResponse();

    assertThat(answer.reason()).endsWith("; or use 'sluice reload --force'");
    assertThat(run(SUDO, "reload", _ -> Answer.of(answer)).err())
        .endsWith(FOREIGN + "; remedy: fix it; or use 'sudo sluice reload --force'\n");
  }

  @Test
  void aRefusalIsSearchedOnlyIfItComesFromThePreviousRelease() throws IOException {
    Function<List<String>, Answer> refusal =
        parts ->
            Answer.of(
                new ReloadAnswer(
                    ReloadOutcome.REFUSED,
                    "a.conf",
                    3,
                    0,
                    0,
                    List.of(),
                    FOREIGN,
                    List.of(),
                    parts,
                    List.of(),
                    null,
                    null));

    assertThat(run(SUDO, "reload", _ -> refusal.apply(List.of())).err()).contains(FOREIGN);
    assertThat(run(SUDO, "reload", _ -> refusal.apply(null)).err()).contains("'sudo sluice apply");
  }

  @Test
  void aRefusedMoveWordsOnlyItsOwnCommand() throws IOException {
    Advice why = Advice.of("%s: run '{sluice apply --from lb1}' on lb2", FOREIGN);
    String worded = FOREIGN + ": run 'sudo sluice apply --from lb1' on lb2";
    var move =
        new SwitchoverAnswer(MoveResult.REFUSED, List.of("web"), null, null, null).because(why);
    var route =
        new DirectorAnswer.Announced("192.0.2.10", RouteState.UP, List.of(), null).blockedBy(why);

    assertThat(run(SUDO, "switchover web", _ -> Answer.of(move)).err()).contains(worded);
    assertThat(run(SUDO, "switchover web --json", _ -> Answer.of(move)).out())
        .doesNotContain("sudo");
    for (DirectorAnswer answer :
        List.of(
            DirectorAnswer.refused(why),
            DirectorAnswer.of(MoveResult.REFUSED, List.of(move), null, null, List.of()),
            DirectorAnswer.of(MoveResult.REFUSED, List.of(), null, null, List.of(route)))) {
      assertThat(run(SUDO, "drain director", _ -> Answer.of(answer)).err()).contains(worded);
    }
  }

  @Test
  void anErrorIsPrintedAsItIs() throws IOException {
    assertThat(run(SUDO, "reload", _ -> Answer.of(new Failure(FOREIGN))).err()).contains(FOREIGN);
  }

  @Test
  void aValueIsNoTemplate() {
    assertThat(Advice.of("%s: {sluice apply %s}", FOREIGN, "$1.conf").parts())
        .containsExactly(FOREIGN + ": ", "sluice apply $1.conf", "");
  }

  private static int unmarked(String source) {
    return (int) UNMARKED.matcher(COMMENT_OR_SEAM.matcher(source).replaceAll("")).results().count();
  }

  @Test
  void onlyExemptFilesAdviseAnUnmarkedChange() throws IOException {
    Map<String, Integer> counts = new TreeMap<>();
    for (Path file : MessageSearchTest.productionSources()) {
      int count = unmarked(Files.readString(file));
      if (count > 0) {
        counts.merge(file.getFileName().toString().replace(".java", ""), count, Integer::sum);
      }
    }
    assertThat(counts)
        .as("mark the command with Advice.of, or word it with CommandWording")
        .containsExactlyInAnyOrderEntriesOf(EXEMPT);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"then: sluice edit\"",
        "\"run 'sluice\"\n + \" reload'\"",
        "\"run '\" + peer.command()"
      })
  void theRuleKnowsAnUnmarkedChange(String code) {
    assertThat(unmarked(code)).isOne();
  }

  @ParameterizedTest
  @EnumSource
  void aGeneralRemedyMarksEachChangeThatItAdvises(ProblemCode code) {
    assertThat(code.remedy().text(_ -> ""))
        .doesNotContainPattern("sluice (apply|edit|reload|rollback)");
  }
}
