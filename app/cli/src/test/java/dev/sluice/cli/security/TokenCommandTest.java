package dev.sluice.cli.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.token.TokenStore;
import dev.sluice.cli.CommandLine;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokenCommandTest {
  @TempDir Path folder;

  private CommandLine token(String... words) {
    String[] line = new String[words.length + 3];
    System.arraycopy(words, 0, line, 1, words.length);
    line[0] = "token";
    line[words.length + 1] = "--runtime-dir";
    line[words.length + 2] = folder.toString();
    return CommandLine.run(line);
  }

  @Test
  void madeListedAndWithdrawn() throws Exception {
    CommandLine made = token("make", "grafana");
    assertThat(made.exitCode()).as(made.err()).isZero();
    assertThat(made.out()).hasLineCount(1);
    var tokens = new TokenStore(RuntimeDir.of(folder.toString(), Map.of()));
    assertThat(tokens.find(made.out().strip())).isNotNull();

    assertThat(token("make", "grafana").err()).contains("sluice token revoke grafana");
    assertThat(token("make", "deploy", "--admin").exitCode()).isZero();
    assertThat(token("list").out().lines())
        .satisfiesExactly(
            line -> assertThat(line).startsWith("deploy   admin      20"),
            line -> assertThat(line).startsWith("grafana  read-only  20"));

    assertThat(token("list", "-o", "json").out())
        .startsWith("[{\"name\":\"deploy\",\"role\":\"admin\",\"made\":\"20")
        .contains("\"role\":\"read_only\"")
        .doesNotContain("digest");

    assertThat(token("withdraw", "grafana").out()).isEqualTo("grafana is withdrawn\n");
    assertThat(tokens.find(made.out().strip())).isNull();
    assertThat(token("withdraw", "grafana").exitCode()).isEqualTo(1);
  }
}
