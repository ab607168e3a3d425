package dev.sluice.cli.status;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.override.BlockList;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.ObjectKindAlias;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.command.WatchLoop;
import dev.sluice.linux.SpellingSuggestions;
import java.io.PrintStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice get}, which lists the daemon's objects of one or more kinds, such as
 * instances, services or peers.
 *
 * <p>The command requests a status report and prints the selected parts, as text with {@link
 * StatusReportFormatter} or as JSON with {@link StatusJsonSelector}. The kind {@code vrrp} stands
 * for instances and sync groups together.
 */
public final class GetCommand implements Subcommand {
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
          "directors",
          "vrrp",
          "blocks");

  /**
   * Client blocks need a request of their own. They may be numerous, so the status report only
   * counts them.
   */
  private static final String BLOCKS = "blocks";

  /**
   * The kinds that need the report's services, or the rates that come with them. For all other
   * kinds, a smaller report without services is enough.
   */
  private static final List<String> KINDS_NEEDING_SERVICES =
      List.of("services", "reals", "checks", "directors");

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage().description("Lists the running daemon's objects of one or more kinds.");
    Declare.argument(spec, "OBJECT", "1..*", ObjectKindAlias.describe(OBJECTS), OBJECTS);
    OutputFormat.declare(spec);
    WatchLoop.declare(spec);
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
      objects.add(ObjectKindAlias.resolve(object));
      if (!OBJECTS.contains(object)) {
        throw CommandException.usage(
            "get: unknown kind '"
                + object
                + "'; expected "
                + ObjectKindAlias.describe(OBJECTS)
                + SpellingSuggestions.forCommandWord(object, OBJECTS)
                    .map(m -> "; did you mean '" + m + "'?")
                    .orElse(""));
      }
    }
    OutputFormat output = OutputFormat.of(line);
    Request request =
        Collections.disjoint(objects, KINDS_NEEDING_SERVICES)
            ? Request.Status.withoutServices()
            : new Request.Status();
    return WatchLoop.show(
        line,
        context,
        output == OutputFormat.JSON
            ? (daemon, out) -> {
              String blocks = objects.contains(BLOCKS) ? daemon.send(new Request.Blocks()) : "{}";
              out.println(StatusJsonSelector.select(daemon.send(request), blocks, objects));
            }
            : (daemon, out) ->
                print(
                    new StatusReportFormatter(
                        daemon.send(request, StatusReport.class),
                        Instant.now(),
                        output == OutputFormat.WIDE),
                    objects.contains(BLOCKS)
                        ? BlockedClientsFormatter.of(
                            daemon.send(new Request.Blocks(), BlockList.class))
                        : "",
                    words,
                    out));
  }

  private static void print(
      StatusReportFormatter text, String blocks, List<String> objects, PrintStream out) {
    for (String object : objects) {
      if (objects.size() > 1) {
        out.println(object);
      }
      String lines = object.equals(BLOCKS) ? blocks : text.lines(ObjectKindAlias.resolve(object));
      out.print(lines.isEmpty() ? "  none\n" : lines);
    }
  }
}
