package dev.sluice.cli.run;

import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.RunOptions.LogTarget;
import dev.sluice.diagnose.otherdaemons.SnmpOption;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice run}, which runs the daemon in the foreground. It converts the command
 * line into {@link RunOptions}, and passes them to {@link DaemonProcess}.
 */
public final class RunCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Runs the daemon in the foreground, and logs to standard error. 'sluice reload'"
                + " or SIGHUP reloads the configuration, and 'sluice stop' or SIGTERM stops the"
                + " daemon. Without a file, the daemon starts with an empty configuration.",
            "An error in the file prevents the start only if keepalived would not start"
                + " either. A reload is stricter: if it refuses the file, the running"
                + " configuration stays active.")
        .footer(
            "The exit status is 3 if a conflicting daemon is running. The message names"
                + " that daemon.");
    Declare.value(
        spec,
        "-f",
        "--use-file",
        "FILE",
        "the configuration file, which may be an unmodified keepalived.conf");
    Declare.value(
        spec,
        "--plane",
        "KIND",
        "the data plane: auto, xdp (eBPF), ipvs or none (default: the file's lvs_plane,"
            + " or else auto, which uses eBPF and falls back to IPVS if eBPF is missing, too"
            + " old or forbidden)");
    Declare.value(
        spec,
        "--xdp-mode",
        "MODE",
        "where the eBPF programs attach: auto, native, generic or tc (default: auto,"
            + " which is tc except on the interfaces of native_xdp)");
    Declare.value(spec, "--log-level", "LEVEL", "error, warning, info or debug (default: info)");
    flag(spec, "keep forwarding in the kernel after the daemon stops", "--keep-plane");
    Declare.value(
        spec, "-p", "--pid", "FILE", "pid file (default: sluice.pid in the runtime directory)");
    Declare.value(
        spec,
        "-i",
        "--config-id",
        "ID",
        "the ID that '@id ...' lines are compared with (default: the short host name)");
    Declare.value(
        spec,
        "--api",
        "ADDRESS:PORT",
        "serve HTTP at this address, such as 127.0.0.1:9180, as the api block does");
    flag(spec, "run only VRRP", "-P", "--vrrp");
    flag(spec, "run only virtual servers and health checks", "-C", "--check");
    flag(spec, "log details; given twice, the same as --log-level debug", "-D", "--log-detail");
    // keepalived's -n and -l are accepted and ignored, because 'run' always stays in the foreground
    // and logs to standard error.
    spec.addOption(hidden("-n", "--dont-fork"));
    spec.addOption(hidden("-l", "--log-console"));
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Run the daemon with a configuration file", "sluice run -f /etc/sluice/sluice.conf"));
  }

  private static void flag(CommandSpec spec, String description, String... names) {
    spec.addOption(
        OptionSpec.builder(names)
            .type(boolean[].class)
            .arity("0")
            .description(description)
            .build());
  }

  private static OptionSpec hidden(String... names) {
    return OptionSpec.builder(names).type(boolean[].class).arity("0").hidden(true).build();
  }

  @Override
  public int run(ParseResult line, Context context) {
    return DaemonProcess.run(options(line, context));
  }

  /** Converts the command line into the daemon's options. */
  static RunOptions options(ParseResult line, Context context) {
    boolean onlyVrrp = line.hasMatchedOption("-P");
    boolean onlyCheckers = line.hasMatchedOption("-C");
    boolean both = onlyVrrp == onlyCheckers;
    boolean[] details = line.matchedOptionValue("-D", new boolean[0]);
    String pidFile = line.matchedOptionValue("-p", (String) null);
    Path pid = pidFile == null ? null : OptionParsers.path("-p", pidFile);
    return new RunOptions(
        OptionParsers.configFile(line.matchedOptionValue("-f", (String) null)),
        context.runtime(),
        OptionParsers.plane(line.matchedOptionValue("--plane", (String) null)),
        OptionParsers.xdpMode(line.matchedOptionValue("--xdp-mode", (String) null)),
        OptionParsers.logLevel(
            line.matchedOptionValue("--log-level", (String) null),
            details.length > 1 ? Level.DEBUG : Level.INFO),
        LogTarget.STDERR,
        both || onlyVrrp,
        both || onlyCheckers,
        pid,
        line.hasMatchedOption("--keep-plane"),
        line.matchedOptionValue("-i", (String) null),
        true,
        OptionParsers.endpoint("--api", line.matchedOptionValue("--api", (String) null)),
        SnmpOption.NONE,
        List.of());
  }
}
