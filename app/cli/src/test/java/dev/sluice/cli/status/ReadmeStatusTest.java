package dev.sluice.cli.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.status.ServiceProblemFormatter;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.testing.Samples;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The README's sample of {@code sluice status} is what the command prints. */
class ReadmeStatusTest {
  private static final Instant NOW = Instant.parse("2026-11-01T12:00:00Z");

  /** The lines between the two ellipses. */
  private static final Pattern SAMPLE =
      Pattern.compile("(?s)\\$ sluice status\n\\.{3}\n(.+?\n)\\.{3}\n```");

  /** The master of the README's pair, whose second server has died. */
  private static final String REPORT =
      """
      {"version": "0.1.0", "started_at": "2026-11-01T10:00:00Z",
       "vrrp": [{"name": "web", "state": "MASTER", "since": "2026-11-01T10:00:00Z",
         "interface_name": "eth0", "priority": 150, "effective_priority": 150,
         "vips": ["192.0.2.10"]}],
       "services": [{"vip": "192.0.2.10", "port": 80, "protocol": "tcp", "scheduler": "wlc",
         "mode": "DR", "state": "degraded", "quorum": 1, "serving": "master",
         "reals": [
           {"address": "192.0.2.21", "port": 80, "state": "up", "weight": 1},
           {"address": "192.0.2.22", "port": 80, "state": "down",
            "check": {"type": "TCP_CHECK", "up": false, "evidence": "connection refused",
              "since": "2026-11-01T11:59:19Z"}}]}],
       "plane": {"kind": "xdp", "mode": "auto",
         "interfaces": [{"name": "eth0", "hook": "tcx", "reason": ""}]},
       "sync_groups": [], "scripts": [], "bfd": [], "vrrp_loop": {}}
      """;

  @Test
  void theSampleIsPartOfTheScreen() throws IOException {
    StatusReport report = Samples.status(REPORT);
    StatusReport.Service service = report.services().getFirst();
    var problem =
        ServiceProblemFormatter.of(ServiceStatusFormatter.serviceName(service), service).getFirst();
    var screen = new ByteArrayOutputStream();
    try (var out = new PrintStream(screen, false, StandardCharsets.UTF_8)) {
      new StatusReportFormatter(
              Samples.withProblems(report, List.of(problem.begunAt(NOW.minusSeconds(41)))),
              NOW,
              false)
          .print(out, CommandWording.PLAIN);
    }

    Matcher sample = SAMPLE.matcher(Files.readString(Path.of("../../README.md")));
    assertThat(sample.find()).as("the README has a sample").isTrue();
    assertThat(screen.toString(StandardCharsets.UTF_8)).contains("\n" + sample.group(1));
  }
}
