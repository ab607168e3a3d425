package dev.sluice.cli.config;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.doctor.BfdPortCheck;
import dev.sluice.cli.doctor.DoctorCommand;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.reference.KeywordReference;
import dev.sluice.diagnose.otherdaemons.ConflictingDaemonFinder;
import dev.sluice.discovery.ServerListFileValidator;
import dev.sluice.linux.LosslessUtf8;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice check FILE}, which validates a configuration file without a daemon and
 * prints each problem with its position and a fix. {@link ConfigChecker} loads the file, and this
 * class adds the checks that keepalived's {@code -t} lacks. The subcommand can also explain a
 * keyword, or print the file with its includes and variables expanded.
 */
public final class CheckConfigCommand implements Subcommand {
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
    Declare.argument(spec, "FILE", "0..1", "the configuration file");
    Declare.value(spec, "--explain", "KEYWORD", "explain a keyword instead of reading a file");
    Declare.value(
        spec,
        "-i",
        "--config-id",
        "ID",
        "the ID that '@id ...' lines are compared with (default: the short host name)");
    Declare.value(
        spec,
        "--director",
        "NAME",
        "check the file as this director of its cluster block would read it; works on"
            + " any machine");
    Declare.flag(
        spec,
        "--expand",
        "print an equivalent file without cluster block, includes and variables; secrets are not masked");
    Declare.value(
        spec,
        "--plane",
        "KIND",
        "the data plane to check for; with ipvs, also report what IPVS does not support"
            + " (default: the file's lvs_plane)");
    Declare.flag(spec, "--strict", "also fail on sluice's own warnings, with status 5");
    OutputFormat.declare(spec);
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
      if (line.hasMatchedPositional(0)) {
        throw CommandException.usage(
            "check: --explain takes one keyword, without its block and without a file");
      }
      return explain(line.matchedOptionValue("--explain", ""), context);
    }
    if (!line.hasMatchedPositional(0)) {
      throw CommandException.usage("check: FILE is missing; see 'sluice help check'");
    }
    OutputFormat output = OutputFormat.of(line);
    Path file = OptionParsers.path("check", line.matchedPositionalValue(0, ""));
    String configId = line.matchedOptionValue("-i", (String) null);
    String director = line.matchedOptionValue("--director", (String) null);
    var plane = OptionParsers.plane(line.matchedOptionValue("--plane", (String) null));
    boolean expand = line.hasMatchedOption("--expand");
    if (expand && output == OutputFormat.JSON) {
      throw CommandException.usage("check: --expand prints a configuration, not JSON");
    }
    if ((expand || director != null) && Files.exists(file) && !Files.isRegularFile(file)) {
      throw CommandException.usage(
          "check: --director and --expand need a regular file, not " + file);
    }
    LoadResult result = ConfigChecker.load(file, configId, plane);
    ConfigEnvironment remote = director == null ? null : remoteEnvironment(director, file, result);
    if (remote != null) {
      result = ConfigChecker.forPlane(ConfigLoader.load(file, remote), plane);
    }
    result = ExtraConfigDiagnostics.addTo(result, file, ConfigChecker.isIpvs(result, plane));
    result = remote == null ? withBfdPortConflicts(result, context) : result;
    result = director == null && !expand ? OtherSitesCheck.addTo(result, file, plane) : result;
    int status =
        line.hasMatchedOption("--strict")
            ? result.verdict().strictExitStatus(result.diagnostics())
            : result.verdict().exitStatus();
    // These diagnostics do not affect the exit status: other programs write the server lists,
    // perhaps only later.
    result = remote == null ? ServerListFileValidator.addTo(result) : result;
    var out = context.terminal().out();
    if (output == OutputFormat.JSON) {
      out.println(ConfigChecker.json(file, result, status));
      return status;
    }
    if (expand) {
      context.terminal().err().print(ConfigChecker.formatDiagnostics(result, false));
      if (result.verdict().startable()) {
        String text =
            remote == null
                ? ConfigChecker.expand(file, configId, result)
                : new ConfigFile(file).expand(remote);
        // Write the raw bytes, as 'sluice fmt' does, so that a password is not escaped or
        // re-encoded.
        context.terminal().raw().writeBytes(LosslessUtf8.bytes(text));
        context.terminal().raw().flush();
      }
    } else {
      boolean color = ConfigChecker.supportsColor(context.terminal());
      // The printer of diagnostics replaces control characters itself.
      (color ? context.terminal().raw() : out)
          .print(ConfigChecker.formatDiagnostics(result, color));
    }
    context.terminal().err().println(ConfigChecker.formatSummary(file, result, status));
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

  /**
   * Returns the environment that simulates another director's host, or null if the result for this
   * host applies.
   */
  private static @Nullable ConfigEnvironment remoteEnvironment(
      String director, Path file, LoadResult here) {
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

  /**
   * Adds a diagnostic if another program has bound the BFD ports on this host. Only root can see
   * that.
   */
  private static LoadResult withBfdPortConflicts(LoadResult loaded, Context context) {
    Configuration configuration = loaded.configuration();
    if (configuration.process().networkNamespace() != null
        || BfdPortCheck.diagnostics(configuration, 0, ConflictingDaemonFinder::udpPortOwner)
            .isEmpty()) {
      return loaded;
    }
    List<Diagnostic> all = new ArrayList<>(loaded.diagnostics());
    all.addAll(
        BfdPortCheck.diagnostics(
            configuration,
            DoctorCommand.daemonPid(context),
            ConflictingDaemonFinder::udpPortOwner));
    return new LoadResult(configuration, all, loaded.verdict(), loaded.positions());
  }

  private static int explain(String keyword, Context context) {
    var reference = KeywordReference.load();
    String text = reference.explain(keyword).orElse(null);
    if (text == null) {
      String near = reference.nearest(keyword).map(n -> "; did you mean '" + n + "'?").orElse("");
      throw CommandException.usage("there is no keyword '" + keyword + "'" + near);
    }
    context.terminal().out().print(text);
    return ExitCode.OK;
  }
}
