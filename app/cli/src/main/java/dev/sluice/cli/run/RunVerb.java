package dev.sluice.cli.run;

import dev.sluice.cli.command.RunSettings;
import dev.sluice.cli.command.Verb;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.RunOptions.LogTarget;
import dev.sluice.diagnose.otherdaemons.SnmpOption;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice run}: the daemon, in the foreground. */
public final class RunVerb implements Verb {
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
    text(
        spec,
        "the configuration file, which may be an unmodified keepalived.conf",
        "FILE",
        "-f",
        "--use-file");
    text(
        spec,
        "the data plane: auto, xdp (eBPF), ipvs or none (default: the file's lvs_plane,"
            + " or else auto, which uses eBPF and falls back to IPVS if eBPF is missing, too"
            + " old or forbidden)",
        "KIND",
        "--plane");
    text(
        spec,
        "where the eBPF programs attach: auto, native, generic or tc (default: auto,"
            + " which is tc except on the interfaces of native_xdp)",
        "MODE",
        "--xdp-mode");
    text(spec, "error, warning, info or debug (default: info)", "LEVEL", "--log-level");
    flag(spec, "keep forwarding in the kernel after the daemon stops", "--keep-plane");
    text(spec, "pid file (default: sluice.pid in the runtime directory)", "FILE", "-p", "--pid");
    text(
        spec,
        "the ID that '@id ...' lines are compared with (default: the short host name)",
        "ID",
        "-i",
        "--config-id");
    text(
        spec,
        "serve HTTP at this address, such as 127.0.0.1:9180, as the api block does",
        "ADDRESS:PORT",
        "--api");
    flag(spec, "run only VRRP", "-P", "--vrrp");
    flag(spec, "run only virtual servers and health checks", "-C", "--check");
    flag(spec, "log details; given twice, the same as --log-level debug", "-D", "--log-detail");
    // keepalived's -n and -l say what run does anyway.
    spec.addOption(hidden("-n", "--dont-fork"));
    spec.addOption(hidden("-l", "--log-console"));
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Run the daemon with a configuration file", "sluice run -f /etc/sluice/sluice.conf"));
  }

  private static void text(CommandSpec spec, String description, String label, String... names) {
    spec.addOption(
        OptionSpec.builder(names)
            .type(String.class)
            .paramLabel(label)
            .description(description)
            .build());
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

  /** The line as the daemon's options. */
  static RunOptions options(ParseResult line, Context context) {
    boolean onlyVrrp = line.hasMatchedOption("-P");
    boolean onlyCheckers = line.hasMatchedOption("-C");
    boolean both = onlyVrrp == onlyCheckers;
    boolean[] details = line.matchedOptionValue("-D", new boolean[0]);
    String pidFile = line.matchedOptionValue("-p", (String) null);
    Path pid = pidFile == null ? null : RunSettings.path("-p", pidFile);
    return new RunOptions(
        RunSettings.configFile(line.matchedOptionValue("-f", (String) null)),
        context.runtime(),
        RunSettings.plane(line.matchedOptionValue("--plane", (String) null)),
        RunSettings.xdpMode(line.matchedOptionValue("--xdp-mode", (String) null)),
        RunSettings.logLevel(
            line.matchedOptionValue("--log-level", (String) null),
            details.length > 1 ? Level.DEBUG : Level.INFO),
        LogTarget.STDERR,
        both || onlyVrrp,
        both || onlyCheckers,
        pid,
        line.hasMatchedOption("--keep-plane"),
        line.matchedOptionValue("-i", (String) null),
        true,
        RunSettings.endpoint("--api", line.matchedOptionValue("--api", (String) null)),
        SnmpOption.NONE,
        List.of());
  }
}
