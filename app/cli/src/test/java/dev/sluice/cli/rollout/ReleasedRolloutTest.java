package dev.sluice.cli.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ApiJson;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.Step;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Replays what commit 2898c1e56 wrote while it added an include to a pair: the lines to and from
 * the backup's agent, its answer to an unknown step, and its {@code rollout.json}.
 */
class ReleasedRolloutTest extends RolloutRig {
  private static final Path SAMPLES = Path.of("src/test/resources/rollout-2898c1e56");
  private static final Pattern FIELD = Pattern.compile("\"\\w+\":");

  private final List<String> sent = new ArrayList<>();
  private List<String> requests;
  private List<String> answers;
  private String unknown;
  private boolean confirmFails;
  private LastRollout stored;

  @BeforeEach
  void read() throws IOException {
    requests = Files.readAllLines(SAMPLES.resolve("requests"));
    answers = Files.readAllLines(SAMPLES.resolve("answers"));
    unknown = Files.readString(SAMPLES.resolve("unknown")).strip();
    stored = new LocalRolloutAgentHost(new RuntimeDir(SAMPLES, SAMPLES)).last().orElseThrow();
  }

  private static String kind(String request) {
    return request.replace(RolloutProtocolCodec.MARKER, "").split(" \\{", 2)[0];
  }

  private static List<String> fields(String line) {
    return FIELD.matcher(line).results().map(MatchResult::group).toList();
  }

  private RolloutAgentSession releasedAgent(Member member, UnaryOperator<String> edit) {
    return new RolloutAgentSession() {
      @Override
      public <T> T request(Step step, Class<T> type) {
        String request = RolloutProtocolCodec.encodeRequest(step);
        int at = requests.stream().map(ReleasedRolloutTest::kind).toList().indexOf(kind(request));
        if (step == Step.Plain.ABORT) {
          sent.add(member.name() + " ABORT");
          return RolloutProtocolCodec.decodeResponse(
              RolloutProtocolCodec.MARKER + "answer {\"notes\":[]}", type);
        }
        if (step == Step.Plain.CONFIRM && confirmFails) {
          return RolloutProtocolCodec.decodeResponse(
              RolloutProtocolCodec.MARKER + "failed cannot write", type);
        }
        if (at < 0) {
          return RolloutProtocolCodec.decodeResponse(unknown, type);
        }
        assertThat(request).startsWith("sluice-rollout-1 ");
        assertThat(fields(request)).containsAll(fields(requests.get(at)));
        sent.add(member.name() + " " + kind(request));
        String self = "\"self\":\"" + member.name();
        return RolloutProtocolCodec.decodeResponse(
            edit.apply(answers.get(at).replace("\"self\":\"lb2", self)), type);
      }

      @Override
      public void close() {}
    };
  }

  private RolloutAnswer applyToReleasedAgents(UnaryOperator<String> edit) {
    var goal = new RolloutGoal.Apply("new.conf", stored.after(), Map.of(), null);
    var options = options();
    return new RolloutCoordinator(
            goal,
            stored.members(),
            new DirectorSiteMap(Map.of()),
            m -> releasedAgent(m, edit),
            ticker,
            options,
            printed::add,
            _ -> {})
        .run();
  }

  @Test
  void itsAgentTakesAChange() {
    assertThat(applyToReleasedAgents(line -> line).result()).isEqualTo(RolloutResult.DONE);
    assertThat(sent).containsSubsequence("lb2 Try", "lb2 Warn", "lb2 Begin", "lb2 Plain CONFIRM");
  }

  @Test
  void aDryRunOnlyQueriesTheAgentAndReportsWhatIsUnknown() {
    dryRun = true;
    RolloutAnswer outcome = applyToReleasedAgents(line -> line);
    assertThat(outcome.result()).isEqualTo(RolloutResult.POSSIBLE);
    assertThat(sent).containsOnly("lb1 Plain OPEN", "lb2 Plain OPEN", "lb1 Offer", "lb2 Offer");
    assertThat(outcome.directors()).hasSize(2).allMatch(d -> d.breakingConnections() == null);
    assertThat(printed).anyMatch(line -> line.matches("  not verified: .* connections .*"));
  }

  @Test
  void itsAgentIsNotAskedToRemoveAForeignFile() {
    force = true;
    RolloutAnswer outcome =
        applyToReleasedAgents(
            line -> line.replace("\"strays\":[]", "\"strays\":[\"/etc/x.conf\"]"));
    assertThat(outcome.result()).isEqualTo(RolloutResult.REFUSED);
    assertThat(outcome.reasons()).anyMatch(reason -> reason.contains("also matches /etc/x.conf"));
  }

  @Test
  void itsAgentIsNotAskedToOverwriteAForeignFile() {
    force = true;
    RolloutAnswer outcome =
        applyToReleasedAgents(
            line -> line.replace("\"edited\":[]", "\"edited\":[\"/etc/x.conf\"]"));
    assertThat(outcome.result()).isEqualTo(RolloutResult.REFUSED);
    assertThat(outcome.reasons()).anyMatch(reason -> reason.contains("also matches /etc/x.conf"));
  }

  @Test
  void itsAgentForgetsAChangeThatNobodyCouldInstall() {
    confirmFails = true;
    assertThat(applyToReleasedAgents(line -> line).result()).isEqualTo(RolloutResult.INCOMPLETE);
    assertThat(sent).containsSubsequence("lb2 Begin", "lb2 ABORT", "lb2 Warn");
  }

  @Test
  void itsCommandGetsEveryFieldThatItReads() {
    FakeMachine machine = machine(MEMBERS.get(1), texts(stored.before().files()));
    machine.disk.put(FakeMachine.KEY, "secret");
    machine.store(ApiJson.from(Step.State.class, answers.getFirst().split(" ", 3)[2]).last());
    var agent = new RolloutAgent(machine);
    List<String> fields = new ArrayList<>();
    for (String request : requests) {
      String answer = RolloutProtocolCodec.serve(request, agent);
      assertThat(answer).as(request).startsWith("sluice-rollout-1 answer ");
      fields.addAll(fields(answer));
    }
    // The fake daemon names no changed server.
    assertThat(fields)
        .containsAll(fields(String.join("", answers).replaceAll("\\{\"service\"[^}]*}", "")));
    assertThat(machine.files()).isEqualTo(texts(stored.after().files()));
    assertThat(machine.last().orElseThrow().before()).isEqualTo(stored.before());
    assertThat(machine.warning()).isEmpty();
  }

  @Test
  void itsRecordRollsBack() {
    machines.replaceAll(old -> machine(old.member, texts(stored.after().files())));
    for (FakeMachine machine : machines) {
      machine.disk.put(FakeMachine.KEY, "secret");
      machine.members = MEMBERS.subList(0, 2);
      machine.store(stored);
    }
    assertThat(run(new RolloutGoal.Rollback(), MEMBERS.subList(0, 2)).result())
        .isEqualTo(RolloutResult.DONE);
    assertThat(List.of(lb(1).active, lb(2).files()))
        .allSatisfy(files -> assertThat(files).containsOnlyKeys("", "servers/first"));
  }

  private static Map<String, String> texts(List<FileText> files) {
    return files.stream()
        .collect(
            Collectors.toMap(
                FileText::name, f -> new String(f.bytes(), StandardCharsets.ISO_8859_1)));
  }
}
