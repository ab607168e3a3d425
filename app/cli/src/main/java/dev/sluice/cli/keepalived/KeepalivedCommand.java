package dev.sluice.cli.keepalived;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.cli.command.BuildVersion;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.OwnCommandLine;
import dev.sluice.cli.command.RunSettings;
import dev.sluice.cli.command.Terminal;
import dev.sluice.cli.config.CheckCommand;
import dev.sluice.cli.run.DaemonProcess;
import dev.sluice.cli.verbs.HelpPage;
import dev.sluice.config.KeepalivedCompat;
import dev.sluice.daemon.process.DaemonSignal;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.RunOptions.LogTarget;
import dev.sluice.diagnose.otherdaemons.DaemonDirectories;
import dev.sluice.diagnose.otherdaemons.GnuOptions;
import dev.sluice.diagnose.otherdaemons.KeepalivedOptions;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A line of keepalived's options, obeyed. */
public final class KeepalivedCommand {
  private KeepalivedCommand() {}

  /** Obeys it; answers the exit code. */
  public static int run(List<String> words, Terminal terminal, RuntimeDir runtime) {
    KeepalivedOptions options;
    try {
      options = KeepalivedOptions.parse(words);
    } catch (GnuOptions.BadLineException e) {
      throw CommandException.usage(
          e.getMessage()
              + (KeepalivedCompat.isService() ? "; see " + serviceOptions() : "")
              + "; see 'sluice help'");
    }
    return switch (options.action()) {
      case HELP -> {
        terminal.out().print(HelpPage.text());
        yield ExitCode.OK;
      }
      case VERSION -> {
        // Monitors read from standard error which signals and dumps there are. Puppet reads both
        // streams, and wants this line first.
        terminal
            .err()
            .println(
                "Keepalived v2.4.3 compatible: sluice accepts its options and configuration"
                    + " files");
        terminal.err().println("Config options: --enable-vrrp --enable-lvs --enable-json");
        terminal.err().flush();
        terminal.out().println("sluice " + BuildVersion.text());
        yield ExitCode.OK;
      }
      case SIGNAL_NUMBER -> signalNumber(String.valueOf(options.signalName()), terminal);
      case TEST -> test(options, terminal);
      case RUN -> runDaemon(options, terminal, runtime);
    };
  }

  /** Where the service of sluice-compat has its options: the rpm's place, or the deb's. */
  private static String serviceOptions() {
    return Files.exists(Path.of("/etc/sysconfig/keepalived"))
        ? "KEEPALIVED_OPTIONS in /etc/sysconfig/keepalived"
        : "DAEMON_ARGS in /etc/default/keepalived";
  }

  private static int test(KeepalivedOptions options, Terminal terminal) {
    String file = options.configFile();
    if (file == null) {
      throw CommandException.usage(
          "-t needs -f FILE: sluice does not read keepalived.conf by default");
    }
    String log = options.testLog();
    return log == null
        ? CheckCommand.text(RunSettings.path("-f", file), options.configId(), terminal.out())
        : CheckCommand.textInto(
            RunSettings.path("-f", file), options.configId(), RunSettings.path("-t", log));
  }

  private static int signalNumber(String name, Terminal terminal) {
    DaemonSignal signal =
        DaemonSignal.requested(name)
            .orElseThrow(() ->
                CommandException.failed(
                    "--signum "
                        + name
                        + ": expected "
                        + String.join(", ", DaemonSignal.requests())));
    terminal.out().println(signal.number());
    return ExitCode.OK;
  }

  private static int runDaemon(KeepalivedOptions options, Terminal terminal, RuntimeDir runtime) {
    options.without().forEach(terminal::complain);
    RunOptions run = runOptions(options, runtime);
    KeepalivedCompat.startsWith(run.configFile());
    if (OwnCommandLine.calledKeepalived()
        && KeepalivedCompat.KEEPALIVED_CONF.equals(run.configFile())
        && KeepalivedCompat.hasSettings(KeepalivedCompat.SLUICE_CONF)) {
      terminal.complain(
          KeepalivedCompat.SLUICE_CONF
              + " has settings, but this command reads "
              + run.configFile()
              + "; to run both, include one in the other and name that with -f");
    }
    if (options.foreground()) {
      return DaemonProcess.run(run);
    }
    return Background.start(run, terminal);
  }

  /** The line as the daemon's options. */
  static RunOptions runOptions(KeepalivedOptions options, RuntimeDir runtime) {
    String pidFile = options.pidFile();
    Path pid = pidFile == null ? null : RunSettings.path("-p", pidFile);
    Path file = RunSettings.configFile(options.configFile());
    boolean service = KeepalivedCompat.isService();
    if (pid == null
        && OwnCommandLine.calledKeepalived()
        && !runtime.asked()
        && Files.isWritable(Path.of("/run"))) {
      pid =
          service ? DaemonDirectories.KEEPALIVED_PID : DefaultPidFile.of(file, options.configId());
    }
    boolean console = options.foreground() && options.logConsole();
    return new RunOptions(
        file,
        pid == null || runtime.asked() || service ? runtime : DaemonDirectories.claim(pid),
        RunSettings.plane(options.plane()),
        RunSettings.xdpMode(options.xdpMode()),
        RunSettings.logLevel(
            options.logLevel(), options.logDetail() > 1 ? Level.DEBUG : Level.INFO),
        console ? LogTarget.STDERR : LogTarget.SYSLOG,
        options.vrrp(),
        options.checkers(),
        pid,
        options.keepPlane(),
        options.configId(),
        options.bfd(),
        RunSettings.endpoint("--api", options.api()),
        options.snmp(),
        options.childPidFiles().stream().map(name -> RunSettings.path("pid file", name)).toList());
  }
}
