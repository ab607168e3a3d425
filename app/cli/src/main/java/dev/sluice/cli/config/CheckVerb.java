package dev.sluice.cli.config;

import dev.sluice.api.ExitCode;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.RunSettings;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.doctor.BfdPortCheck;
import dev.sluice.cli.doctor.DoctorVerb;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.KeywordDocs;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.diagnose.otherdaemons.OtherDaemons;
import dev.sluice.discovery.ServerFileCheck;
import dev.sluice.linux.ByteText;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice check FILE}. */
public final class CheckVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Checks a configuration file as the daemon would read it, and reports each"
                + " problem with its position and a fix.")
        .footer(
            "The exit status follows 'keepalived -t': 0 if the file is valid, 2 if a keyword"
                + " lacks its parameter, 6 if the file is missing or if scripts lack script"
                + " security, and 5 for any other error, such as a missing interface.");
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0")
            .arity("0..1")
            .required(false)
            .paramLabel("FILE")
            .type(String.class)
            .description("the configuration file")
            .build());
    spec.addOption(
        OptionSpec.builder("--explain")
            .paramLabel("KEYWORD")
            .type(String.class)
            .description("explain a keyword instead of reading a file")
            .build());
    spec.addOption(
        OptionSpec.builder("-i", "--config-id")
            .paramLabel("ID")
            .type(String.class)
            .description(
                "the ID that '@id ...' lines are compared with (default: the short host name)")
            .build());
    spec.addOption(
        OptionSpec.builder("--director")
            .paramLabel("NAME")
            .type(String.class)
            .description(
                "check the file as this director of its cluster block would read it; works on"
                    + " any machine")
            .build());
    spec.addOption(
        OptionSpec.builder("--expand")
            .type(boolean.class)
            .description(
                "print an equivalent file without cluster block, includes and variables; secrets are not masked")
            .build());
    spec.addOption(
        OptionSpec.builder("--plane")
            .paramLabel("KIND")
            .type(String.class)
            .description(
                "the data plane to check for; with ipvs, also report what IPVS does not support"
                    + " (default: the file's lvs_plane)")
            .build());
    spec.addOption(
        OptionSpec.builder("--strict")
            .type(boolean.class)
            .description("also fail on sluice's own warnings, with status 5")
            .build());
    Output.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Check a file", "sluice check /etc/sluice/sluice.conf"),
        new Example("Look up a keyword", "sluice check --explain lb_kind"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    if (line.hasMatchedOption("--explain")) {
      return explain(line.matchedOptionValue("--explain", ""), context);
    }
    if (!line.hasMatchedPositional(0)) {
      throw CommandException.usage("check: FILE is missing; see 'sluice help check'");
    }
    Output output = Output.of(line);
    Path file = RunSettings.path("check", line.matchedPositionalValue(0, ""));
    String configId = line.matchedOptionValue("-i", (String) null);
    String director = line.matchedOptionValue("--director", (String) null);
    var plane = RunSettings.plane(line.matchedOptionValue("--plane", (String) null));
    boolean expand = line.hasMatchedOption("--expand");
    if (expand && output == Output.JSON) {
      throw CommandException.usage("check: --expand prints a configuration, not JSON");
    }
    if ((expand || director != null) && Files.exists(file) && !Files.isRegularFile(file)) {
      throw CommandException.usage(
          "check: --director and --expand need a regular file, not " + file);
    }
    LoadResult result = CheckCommand.load(file, configId, plane);
    ConfigEnvironment remote = director == null ? null : remote(director, file, result);
    if (remote != null) {
      result = CheckCommand.forPlane(ConfigLoader.load(file, remote), plane);
    }
    result = CheckWarnings.addTo(result, file, CheckCommand.isIpvs(result, plane));
    result = remote == null ? withPorts(result, context) : result;
    result = director == null && !expand ? OtherSitesCheck.addTo(result, file, plane) : result;
    int status =
        line.hasMatchedOption("--strict")
            ? result.verdict().strictExitStatus(result.diagnostics())
            : result.verdict().exitStatus();
    // Behind the status: other programs write these files, perhaps only later.
    result = remote == null ? ServerFileCheck.addTo(result) : result;
    var out = context.terminal().out();
    if (output == Output.JSON) {
      out.println(CheckCommand.json(file, result, status));
      return status;
    }
    if (expand) {
      context.terminal().err().print(CheckCommand.diagnostics(result, false));
      if (result.verdict().startable()) {
        String text =
            remote == null
                ? CheckCommand.expand(file, configId, result)
                : new ConfigFile(file).expand(remote);
        // As fmt does: a password must keep its bytes.
        context.terminal().raw().writeBytes(ByteText.bytes(text));
        context.terminal().raw().flush();
      }
    } else {
      boolean color = CheckCommand.colorful(context.terminal());
      // The printer of diagnostics replaces control characters itself.
      (color ? context.terminal().raw() : out).print(CheckCommand.diagnostics(result, color));
    }
    context.terminal().err().println(CheckCommand.summary(file, result, status));
    if (remote != null && result.verdict().startable()) {
      context
          .terminal()
          .err()
          .println(
              "The interfaces, users, scripts and keys of "
                  + director
                  + " can only be checked there.");
    }
    return status;
  }

  /** The stand-in for a director's machine; null: the result for this machine applies. */
  private static @Nullable ConfigEnvironment remote(String director, Path file, LoadResult here) {
    Cluster cluster = here.configuration().cluster();
    if (cluster == null && here.verdict().startable()) {
      throw CommandException.usage(
          "check: "
              + file
              + " has no cluster block; for its @"
              + director
              + " lines, use -i "
              + director);
    }
    return cluster == null || (cluster.self() != null && cluster.self().name().equals(director))
        ? null
        : ConfigEnvironment.ofDirector(director);
  }

  /** Also says who has the ports of BFD here; only root sees that. */
  private static LoadResult withPorts(LoadResult loaded, Context context) {
    Configuration configuration = loaded.configuration();
    if (configuration.process().networkNamespace() != null
        || BfdPortCheck.complaints(configuration, 0, OtherDaemons::holder).isEmpty()) {
      return loaded;
    }
    List<Diagnostic> all = new ArrayList<>(loaded.diagnostics());
    all.addAll(
        BfdPortCheck.complaints(configuration, DoctorVerb.daemon(context), OtherDaemons::holder));
    return new LoadResult(configuration, all, loaded.verdict(), loaded.positions());
  }

  private static int explain(String keyword, Context context) {
    var entries = KeywordDocs.find(keyword);
    if (entries.isEmpty()) {
      String near = KeywordDocs.nearest(keyword).map(n -> "; did you mean '" + n + "'?").orElse("");
      throw CommandException.usage("there is no keyword '" + keyword + "'" + near);
    }
    String separator = "";
    for (var entry : entries) {
      context.terminal().out().print(separator + KeywordDocs.explain(entry));
      separator = System.lineSeparator();
    }
    return ExitCode.OK;
  }
}
