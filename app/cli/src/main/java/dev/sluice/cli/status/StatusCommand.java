package dev.sluice.cli.status;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.request.Request;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.command.Terminal;
import dev.sluice.cli.command.WatchLoop;
import dev.sluice.linux.LegacySentences;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.OptionalInt;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice status}, which shows the state of the running daemon, once or with
 * {@code --watch}.
 *
 * <p>The command asks the daemon for the finished text. If the daemon cannot render it, the command
 * requests the report and formats it with {@link StatusReportFormatter}. JSON output is copied from
 * the daemon unchanged.
 */
public final class StatusCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Shows the state of the running daemon: problems first, then VRRP, peers,"
                + " services and forwarding.");
    OutputFormat.declare(spec);
    WatchLoop.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Show the state of this director", "sluice status"),
        new Example(
            "Show all details, and update them when something changes",
            "sluice status -o wide --watch"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    return WatchLoop.show(line, context, renderer(OutputFormat.of(line), context.terminal()));
  }

  @Override
  public OptionalInt runWithoutArguments(Context context) {
    return OptionalInt.of(
        WatchLoop.printOnce(context, renderer(OutputFormat.TABLE, context.terminal())));
  }

  private static WatchLoop.Renderer renderer(OutputFormat output, Terminal terminal) {
    if (output == OutputFormat.JSON) {
      return (daemon, out) -> {
        daemon.copy(new Request.Status(), out);
        out.println();
      };
    }
    boolean wide = output == OutputFormat.WIDE;
    CommandWording wording = terminal.wording();
    return (daemon, out) -> {
      try {
        DaemonClient.copyText(daemon, StatusReportFormatter.textRequest(wide, wording.sudo()), out);
      } catch (RefusedException e) {
        if (!e.unknown() || !wording.sudo()) {
          throw e;
        }
        // A daemon of 0.4.0 words its remedies only for root.
        var text = new ByteArrayOutputStream();
        daemon.copyText(new Request.Text(StatusReportFormatter.textRequest(wide, false)), text);
        out.print(wording.text(LegacySentences.advice(text.toString(StandardCharsets.UTF_8))));
      }
    };
  }
}
