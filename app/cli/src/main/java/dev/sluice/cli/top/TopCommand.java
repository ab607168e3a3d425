package dev.sluice.cli.top;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.cli.change.ServiceChangeCall;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.config.ConfigChecker;
import dev.sluice.cli.why.WhyCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice top}, a live view of the services and servers, sorted by problems and
 * load.
 *
 * <p>On a terminal, the command runs an interactive {@link TopEventLoop}. Otherwise it prints the
 * view once. The nested {@code Link} sends the session's requests to the daemon's control socket.
 */
public final class TopCommand implements Subcommand {
  private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");

  /** The width that is assumed for a dumb terminal, which cannot report its size. */
  private static final int DEFAULT_COLUMNS = 80;

  /** The width for a file or a pipe, which is large enough to avoid truncation. */
  private static final int PIPE_COLUMNS = 1000;

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Shows a live view of the director, its services and their servers. Services"
                + " with problems come first, and the others are sorted by connection and packet"
                + " rate. Press '?' for a list of keys.",
            "Without a terminal, or with TERM=dumb, it prints all services once. NO_COLOR=1"
                + " disables colors.");
  }

  @Override
  public int run(ParseResult line, Context context) {
    var daemon = new Link(context.runtime(), ServiceChangeCall.attributionPrefix(context) + "top'");
    var environment = context.terminal().environment();
    boolean terminal = ConfigChecker.isTerminal();
    String kind = environment.getOrDefault("TERM", "dumb");
    if (!terminal || kind.isEmpty() || kind.equals("dumb")) {
      String columns = environment.getOrDefault("COLUMNS", "");
      int width =
          columns.matches("[1-9]\\d{0,3}")
              ? Integer.parseInt(columns)
              : terminal ? DEFAULT_COLUMNS : PIPE_COLUMNS;
      TopEventLoop.snapshotText(daemon, width).forEach(context.terminal().out()::println);
      return ExitCode.OK;
    }
    try {
      TopEventLoop.run(daemon, !environment.containsKey("NO_COLOR"));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return ExitCode.OK;
  }

  private record Link(RuntimeDir runtime, String user) implements TopDaemonClient {
    @Override
    public DaemonStatusSample poll(List<String> open) {
      return DaemonClient.request(
          runtime, daemon -> DaemonStatusSample.of(daemon, open, director()));
    }

    private static String director() {
      try {
        return Files.readString(HOST_NAME).strip().replaceFirst("\\..*", "");
      } catch (IOException e) {
        return "";
      }
    }

    @Override
    public String why(String kind, String name) {
      return DaemonClient.request(runtime, daemon -> WhyCommand.text(daemon, kind, name));
    }

    @Override
    public ServiceChangesAnswer change(
        ServiceChange change, boolean dryRun, @Nullable Long generation) {
      return DaemonClient.request(
          runtime,
          new Request.ChangeServices(new ServiceChanges(List.of(change), dryRun, generation, user)),
          ServiceChangesAnswer.class);
    }
  }
}
