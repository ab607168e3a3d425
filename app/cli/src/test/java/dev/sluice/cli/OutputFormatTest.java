package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.trace.TraceAnswer;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.config.ReloadCommand;
import dev.sluice.cli.help.SubcommandRunner;
import dev.sluice.cli.help.Subcommands;
import dev.sluice.cli.why.TraceCommand;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The forms in which verbs answer. */
class OutputFormatTest {
  /** Those that answer with a text of another kind, or do something that has no answer. */
  private static final Set<String> WITHOUT =
      Set.of(
          "run",
          "fmt",
          "metrics",
          "ipvsadm",
          "genhash",
          "sync-key",
          "init",
          "announce-config",
          "kubernetes-config",
          "realserver",
          "bug-report",
          "help",
          "top");

  private static final TraceAnswer.Packet PACKET =
      new TraceAnswer.Packet(
          "192.0.2.99:4767",
          "192.0.2.10:80",
          "tcp",
          60,
          "eth0",
          "forwarded",
          "192.0.2.10:80/tcp",
          "192.0.2.23:80",
          "2026-12-22T04:00:25.658Z",
          null,
          null);

  @Test
  void everySubcommandWithFactsHasThem() {
    for (String verb : Subcommands.names()) {
      assertThat(SubcommandRunner.spec(verb).findOption("-o") != null)
          .as(verb)
          .isEqualTo(!WITHOUT.contains(verb));
    }
    assertThat(CommandLine.run("version", "-o", "json").out()).startsWith("{\"version\":\"");
  }

  @Test
  void aPacketIsALine() {
    String table = "eth0  192.0.2.99:4767 > 192.0.2.10:80  tcp 60 bytes  forwarded  192.0.2.23:80";
    assertThat(TraceCommand.text(PACKET, OutputFormat.TABLE)).isEqualTo(table);
    assertThat(TraceCommand.text(PACKET, OutputFormat.WIDE))
        .matches("..:..:25\\.6  .*")
        .endsWith(table + "  of 192.0.2.10:80/tcp");
    assertThat(TraceCommand.text(PACKET, OutputFormat.JSON))
        .startsWith("{\"source\":\"192.0.2.99:4767\"")
        .doesNotContain("\n");
  }

  @Test
  void aLongReloadIsPrintedInFull() {
    var changes = List.of("a", "b", "c", "d", "e", "f");
    var answer =
        new ReloadAnswer(
            ReloadOutcome.IN_FORCE,
            "/etc/s.conf",
            3,
            0,
            0,
            changes,
            null,
            List.of("g keeps h"),
            List.of(),
            List.of(),
            null,
            null);
    assertThat(ReloadCommand.successMessage(answer, false))
        .isEqualTo("generation 3 of /etc/s.conf is active: a, b, c, d, e and 1 more\n  g keeps h");
    assertThat(ReloadCommand.successMessage(answer, true))
        .isEqualTo(
            "generation 3 of /etc/s.conf is active: 6 changes\n  a\n  b\n  c\n  d\n  e\n "
                + " f\n  g keeps h");
  }
}
