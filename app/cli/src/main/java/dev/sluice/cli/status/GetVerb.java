package dev.sluice.cli.status;

import dev.sluice.api.override.BlockList;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.KindAlias;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.command.Watch;
import dev.sluice.linux.Suggestion;
import java.io.PrintStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice get instances|groups|scripts|services…}; {@code vrrp} is instances and groups. */
public final class GetVerb implements Verb {
  public static final List<String> OBJECTS =
      List.of(
          "instances",
          "groups",
          "scripts",
          "trackers",
          "vips",
          "services",
          "servers",
          "reals",
          "checks",
          "bfd",
          "peers",
          "vrrp",
          "blocks");

  /** They may be many, so the status only counts them. */
  private static final String BLOCKS = "blocks";

  /** Those that the services have: the others are there without them. */
  private static final List<String> OF_SERVICES = List.of("services", "reals", "checks");

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage().description("Lists the running daemon's objects of one or more kinds.");
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0..*")
            .arity("1..*")
            .required(true)
            .paramLabel("OBJECT")
            .type(List.class)
            .auxiliaryTypes(String.class)
            .completionCandidates(OBJECTS)
            .description(KindAlias.describe(OBJECTS))
            .build());
    Output.declare(spec);
    Watch.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("List all real servers with their state", "sluice get servers"),
        new Example(
            "Print the VRRP instances and the peers as JSON", "sluice get instances peers --json"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    List<String> words = line.matchedPositionalValue(0, List.of());
    List<String> objects = new ArrayList<>();
    for (String object : words) {
      objects.add(KindAlias.resolve(object));
      if (!OBJECTS.contains(object)) {
        throw CommandException.usage(
            "get: unknown kind '"
                + object
                + "'; expected "
                + KindAlias.describe(OBJECTS)
                + Suggestion.to(object, OBJECTS)
                    .map(m -> "; did you mean '" + m + "'?")
                    .orElse(""));
      }
    }
    Output output = Output.of(line);
    Request request =
        Collections.disjoint(objects, OF_SERVICES)
            ? Request.Status.withoutServices()
            : new Request.Status();
    return Watch.show(
        line,
        context,
        output == Output.JSON
            ? (daemon, out) -> {
              String blocks = objects.contains(BLOCKS) ? daemon.ask(new Request.Blocks()) : "{}";
              out.println(StatusJson.select(daemon.ask(request), blocks, objects));
            }
            : (daemon, out) ->
                print(
                    new StatusText(
                        daemon.ask(request, StatusReport.class),
                        Instant.now(),
                        output == Output.WIDE),
                    objects.contains(BLOCKS)
                        ? BlockText.of(daemon.ask(new Request.Blocks(), BlockList.class))
                        : "",
                    words,
                    out));
  }

  private static void print(StatusText text, String blocks, List<String> objects, PrintStream out) {
    for (String object : objects) {
      if (objects.size() > 1) {
        out.println(object);
      }
      String lines = object.equals(BLOCKS) ? blocks : text.lines(KindAlias.resolve(object));
      out.print(lines.isEmpty() ? "  none\n" : lines);
    }
  }
}
