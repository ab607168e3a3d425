package dev.sluice.cli.top;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.cli.change.ServiceChangeCall;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.config.CheckCommand;
import dev.sluice.cli.why.WhyVerb;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice top}: services and servers by load, what is wrong first. */
public final class TopVerb implements Verb {
  private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");

  /** Of a terminal that cannot be asked for its width. */
  private static final int USUAL_COLUMNS = 80;

  /** Of a file or pipe: nothing is cut short. */
  private static final int ALL_COLUMNS = 1000;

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
    var daemon = new Link(context.runtime(), ServiceChangeCall.user(context) + "top'");
    var environment = context.terminal().environment();
    boolean terminal = CheckCommand.isTerminal();
    String kind = environment.getOrDefault("TERM", "dumb");
    if (!terminal || kind.isEmpty() || kind.equals("dumb")) {
      String columns = environment.getOrDefault("COLUMNS", "");
      int width =
          columns.matches("[1-9]\\d{0,3}")
              ? Integer.parseInt(columns)
              : terminal ? USUAL_COLUMNS : ALL_COLUMNS;
      Session.picture(daemon, width).forEach(context.terminal().out()::println);
      return ExitCode.OK;
    }
    try {
      Session.run(daemon, !environment.containsKey("NO_COLOR"));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return ExitCode.OK;
  }

  private record Link(RuntimeDir runtime, String user) implements DaemonLink {
    @Override
    public Reading look(List<String> open) {
      return DaemonQuestion.ask(runtime, daemon -> Reading.of(daemon, open, director()));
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
      return DaemonQuestion.ask(runtime, daemon -> WhyVerb.text(daemon, kind, name));
    }

    @Override
    public ServiceChangesAnswer change(
        ServiceChange change, boolean dryRun, @Nullable Long generation) {
      return DaemonQuestion.ask(
          runtime,
          new Request.ChangeServices(new ServiceChanges(List.of(change), dryRun, generation, user)),
          ServiceChangesAnswer.class);
    }
  }
}
