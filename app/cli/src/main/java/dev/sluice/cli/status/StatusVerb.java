package dev.sluice.cli.status;

import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.command.Watch;
import java.time.Instant;
import java.util.List;
import java.util.OptionalInt;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice status}. */
public final class StatusVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Shows the state of the running daemon: problems first, then VRRP, peers,"
                + " services and forwarding.");
    Output.declare(spec);
    Watch.declare(spec);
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
    return Watch.show(line, context, picture(Output.of(line)));
  }

  @Override
  public OptionalInt runPlain(Context context) {
    return OptionalInt.of(Watch.once(context, picture(Output.TABLE)));
  }

  private static Watch.Picture picture(Output output) {
    if (output == Output.JSON) {
      return (daemon, out) -> {
        daemon.copy(new Request.Status(), out);
        out.println();
      };
    }
    boolean wide = output == Output.WIDE;
    return (daemon, out) -> {
      if (!DaemonQuestion.copyText(daemon, StatusText.words(wide), out)) {
        var report = daemon.ask(new Request.Status(), StatusReport.class);
        new StatusText(report, Instant.now(), wide).print(out);
      }
    };
  }
}
