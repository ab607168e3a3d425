package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.trace.TraceAnswer;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.config.ReloadVerb;
import dev.sluice.cli.verbs.VerbLine;
import dev.sluice.cli.verbs.Verbs;
import dev.sluice.cli.why.TraceVerb;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The forms in which verbs answer. */
class OutputTest {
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
  void everyVerbWithFactsHasThem() {
    for (String verb : Verbs.names()) {
      assertThat(VerbLine.spec(verb).findOption("-o") != null)
          .as(verb)
          .isEqualTo(!WITHOUT.contains(verb));
    }
    assertThat(CommandLine.run("version", "-o", "json").out()).startsWith("{\"version\":\"");
  }

  @Test
  void aPacketIsALine() {
    String table = "eth0  192.0.2.99:4767 > 192.0.2.10:80  tcp 60 bytes  forwarded  192.0.2.23:80";
    assertThat(TraceVerb.text(PACKET, Output.TABLE)).isEqualTo(table);
    assertThat(TraceVerb.text(PACKET, Output.WIDE))
        .matches("..:..:25\\.6  .*")
        .endsWith(table + "  of 192.0.2.10:80/tcp");
    assertThat(TraceVerb.text(PACKET, Output.JSON))
        .startsWith("{\"source\":\"192.0.2.99:4767\"")
        .doesNotContain("\n");
  }

  @Test
  void aLongReloadIsToldInFull() {
    var changes = List.of("a", "b", "c", "d", "e", "f");
    var answer =
        new ReloadAnswer(
            ReloadOutcome.IN_FORCE, "/etc/s.conf", 3, 0, 0, changes, null, List.of("g keeps h"));
    assertThat(ReloadVerb.success(answer, false))
        .isEqualTo("generation 3 of /etc/s.conf is active: a, b, c, d, e and 1 more\n  g keeps h");
    assertThat(ReloadVerb.success(answer, true))
        .isEqualTo(
            "generation 3 of /etc/s.conf is active: 6 changes\n  a\n  b\n  c\n  d\n  e\n "
                + " f\n  g keeps h");
  }
}
