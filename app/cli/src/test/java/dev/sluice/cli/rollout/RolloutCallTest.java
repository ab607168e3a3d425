package dev.sluice.cli.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RolloutCallTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ssh -l admin -p 2222 | ssh -l admin -p 2222 LIMITS",
        "/usr/bin/ssh -o ConnectTimeout=30 -- | /usr/bin/ssh -o ConnectTimeout=30 LIMITS",
        "sshpass -f password ssh | sshpass -f password ssh LIMITS",
        "./via-ssh -i ~/.ssh/id | ./via-ssh -i ~/.ssh/id",
      })
  void sshKeepsItsTimeLimitsAndAScriptItsArguments(String given, String run) {
    assertThat(SshLogin.withTimeLimits(given))
        .isEqualTo(run.replace("LIMITS", "-o ConnectTimeout=10 -o ServerAliveInterval=5"));
  }

  @Test
  void anAdvisedCommandLogsInLikeThisOne() {
    String advice = "repeat 'sluice apply new.conf --all' or run 'sluice status'";
    assertThat(new SshLogin(null, false, Map.of()).complete(advice)).isEqualTo(advice);
    assertThat(new SshLogin("ssh -i $KEY", true, Map.of()).complete(advice))
        .isEqualTo(
            "repeat 'sluice apply new.conf --all --ssh=\"ssh -i \\$KEY\" --sudo' or run 'sluice status'");
  }

  @Test
  void anAdvisedRollbackNamesTheFileThatListsTheDirectors() {
    String advice = "repeat 'sluice rollback --all' when possible";

    assertThat(RolloutCall.withRollbackFile(advice, null)).isEqualTo(advice);
    assertThat(RolloutCall.withRollbackFile(advice, Path.of("lb.conf")))
        .isEqualTo("repeat 'sluice rollback --all lb.conf' when possible");
  }
}
