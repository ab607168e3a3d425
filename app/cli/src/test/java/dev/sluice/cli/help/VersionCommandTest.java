package dev.sluice.cli.help;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.cli.CommandLine;
import org.junit.jupiter.api.Test;

class VersionCommandTest {
  @Test
  void namesTheCommitIfItIsKnownAndTheJavaRuntime() {
    String json = "{\"version\":\"development\",\"commit\":%s,\"java\":\"%s\"}\n";
    try {
      System.setProperty("sluice.commit", "0a1b2c3-modified");
      assertThat(CommandLine.run("version").out())
          .isEqualTo("sluice development\ncommit 0a1b2c3-modified\nJava   %s\n", Runtime.version());
      assertThat(CommandLine.run("version", "-o", "json").out())
          .isEqualTo(json, "\"0a1b2c3-modified\"", Runtime.version());
      assertThat(CommandLine.run("--version").out())
          .contains("sluice development\n")
          .doesNotContain("commit", "Java");

      System.setProperty("sluice.commit", "");
      assertThat(CommandLine.run("version").out()).contains("\ncommit unknown\n");
      assertThat(CommandLine.run("version", "-o", "json").out())
          .isEqualTo(json, "null", Runtime.version());
    } finally {
      System.clearProperty("sluice.commit");
    }
  }
}
