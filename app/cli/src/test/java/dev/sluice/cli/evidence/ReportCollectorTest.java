package dev.sluice.cli.evidence;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.Answer;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.control.ControlServer;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.ProcessReport;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.command.Terminal;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("rest")
@Timeout(60)
class ReportCollectorTest {
  @Test
  void aBlockedCoreThreadCostsOnlyThePartsThatNeedIt(@TempDir Path folder) throws IOException {
    var runtime = RuntimeDir.of(folder.toString(), Map.of());
    var blocked = new CompletableFuture<Answer>();
    var process = new ProcessReport("1.0", List.of(), List.of("\"sluice-core\" BLOCKED"));
    OutputStream nowhere = OutputStream.nullOutputStream();
    var context = new Subcommand.Context(Terminal.of(nowhere, nowhere, Map.of()), runtime, true);
    try (var _ =
        ControlServer.open(
            runtime,
            (request, _) ->
                request instanceof Request.InspectProcess ? Answer.of(process) : blocked.join())) {
      List<ReportPart> parts =
          new ReportCollector(
                  context, null, Set.of("no", "answer", "within", "s"), Duration.ofSeconds(4))
              .collect();

      assertThat(parts)
          .contains(
              ReportPart.missing("status", "no answer within 4 s"),
              ReportPart.of("Java stacks of the threads", process.stacks()));
    } finally {
      blocked.complete(Answer.of(process));
    }
  }
}
