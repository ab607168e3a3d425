package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SshLoginTest {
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
    String command = "sluice apply new.conf --all";
    assertThat(new SshLogin(null, false, Map.of()).wording().rollout(command)).isEqualTo(command);
    assertThat(new SshLogin("ssh -i $KEY", true, Map.of()).wording().rollout(command))
        .isEqualTo("sluice apply new.conf --all --ssh=\"ssh -i \\$KEY\" --sudo");
  }
}
