package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.Step;
import dev.sluice.daemon.history.AcceptedConfigStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Replays what commit 2898c1e56, which is too old, wrote while it added an include to a pair: the
 * first answer of its agent, and its {@code rollout.json}.
 */
class ReleasedRolloutTest extends RolloutRig {
  private static final Path SAMPLES = Path.of("src/test/resources/rollout-2898c1e56");

  private final List<String> sent = new ArrayList<>();
  private String opened;
  private LastRollout stored;

  @BeforeEach
  void read() throws IOException {
    opened = Files.readString(SAMPLES.resolve("opened")).strip();
    stored = new AcceptedConfigStore(new RuntimeDir(SAMPLES, SAMPLES)).lastRollout().orElseThrow();
  }

  @Test
  void itsAgentIsRefusedByName() {
    Function<Member, RolloutAgentSession> connect =
        member ->
            new RolloutAgentSession() {
              @Override
              public <T> T request(Step step, Class<T> type) {
                sent.add(member.name() + " " + step);
                return RolloutProtocolCodec.decodeResponse(opened, type);
              }

              @Override
              public void close() {}
            };
    var goal = new RolloutGoal.Apply("new.conf", stored.after(), Map.of(), null);

    RolloutAnswer outcome =
        new RolloutCoordinator(
                goal,
                stored.members(),
                new DirectorSiteMap(Map.of()),
                connect,
                ticker,
                options(),
                printed::add,
                _ -> {})
            .run();

    assertThat(outcome.result()).isEqualTo(RolloutResult.REFUSED);
    assertThat(String.join("\n", outcome.reasons()))
        .contains("lb2: its sluice is older than 0.4.0");
    assertThat(sent).containsExactly("lb1 OPEN", "lb2 OPEN");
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
