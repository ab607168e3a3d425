package dev.sluice.cli.keepalived;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.BuildVersion;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.ProcessCommandLine;
import dev.sluice.cli.command.Terminal;
import dev.sluice.cli.config.ConfigChecker;
import dev.sluice.cli.help.HelpPage;
import dev.sluice.cli.run.DaemonProcess;
import dev.sluice.config.KeepalivedCompat;
import dev.sluice.daemon.process.DaemonSignal;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.RunOptions.LogTarget;
import dev.sluice.diagnose.otherdaemons.DaemonDirectories;
import dev.sluice.diagnose.otherdaemons.GnuOptionParser;
import dev.sluice.diagnose.otherdaemons.KeepalivedOptions;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Executes a command line in keepalived's syntax, so that sluice can replace keepalived in init
 * scripts and unit files. It prints the help, the version or a signal number, tests a file ({@code
 * -t}), or starts the daemon in the foreground or the background. {@code Main} calls it if the line
 * begins with an option, or if the launcher is called as {@code keepalived}.
 */
public final class KeepalivedCommand {
  private KeepalivedCommand() {}

  /** Executes the command line and returns the exit code. */
  public static int run(List<String> words, Terminal terminal, RuntimeDir runtime) {
    KeepalivedOptions options;
    try {
      options = KeepalivedOptions.parse(words);
    } catch (GnuOptionParser.BadLineException e) {
      throw CommandException.usage(
          e.getMessage()
              + (KeepalivedCompat.isService() ? "; see " + serviceOptions() : "")
              + "; see 'sluice help'");
    }
    return switch (options.action()) {
      case HELP -> {
        terminal.out().print(HelpPage.overview());
        yield ExitCode.OK;
      }
      case VERSION -> {
        // Monitoring tools parse standard error to learn which signals and dumps keepalived
        // supports. Puppet reads both streams, and needs this line first.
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

  /**
   * Names the setting in which the service of the package sluice-compat has its options, which
   * differs between rpm and deb.
   */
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
        ? ConfigChecker.checkAndPrint(
            OptionParsers.path("-f", file), options.configId(), terminal.out())
        : ConfigChecker.checkAndWrite(
            OptionParsers.path("-f", file), options.configId(), OptionParsers.path("-t", log));
  }

  private static int signalNumber(String name, Terminal terminal) {
    DaemonSignal signal =
        DaemonSignal.bySignumName(name)
            .orElseThrow(() ->
                CommandException.failed(
                    "--signum "
                        + name
                        + ": expected "
                        + String.join(", ", DaemonSignal.signumNames())));
    terminal.out().println(signal.number());
    return ExitCode.OK;
  }

  private static int runDaemon(KeepalivedOptions options, Terminal terminal, RuntimeDir runtime) {
    options.ignoredOptions().forEach(terminal::printError);
    RunOptions run = runOptions(options, runtime);
    KeepalivedCompat.setConfigFile(run.configFile());
    if (ProcessCommandLine.calledKeepalived()
        && KeepalivedCompat.KEEPALIVED_CONF.equals(run.configFile())
        && KeepalivedCompat.hasSettings(KeepalivedCompat.SLUICE_CONF)) {
      terminal.printError(
          KeepalivedCompat.SLUICE_CONF
              + " has settings, but this command reads "
              + run.configFile()
              + "; to run both, include one in the other and name that with -f");
    }
    if (options.foreground()) {
      return DaemonProcess.run(run);
    }
    return BackgroundLauncher.start(run, terminal);
  }

  /** Converts keepalived's options into the daemon's options. */
  static RunOptions runOptions(KeepalivedOptions options, RuntimeDir runtime) {
    String pidFile = options.pidFile();
    Path pid = pidFile == null ? null : OptionParsers.path("-p", pidFile);
    Path file = OptionParsers.configFile(options.configFile());
    boolean service = KeepalivedCompat.isService();
    if (pid == null
        && ProcessCommandLine.calledKeepalived()
        && !runtime.isExplicit()
        && Files.isWritable(Path.of("/run"))) {
      pid =
          service ? DaemonDirectories.KEEPALIVED_PID : DefaultPidFile.of(file, options.configId());
    }
    boolean console = options.foreground() && options.logConsole();
    return new RunOptions(
        file,
        pid == null || runtime.isExplicit() || service ? runtime : DaemonDirectories.claim(pid),
        OptionParsers.plane(options.plane()),
        OptionParsers.xdpMode(options.xdpMode()),
        OptionParsers.logLevel(
            options.logLevel(), options.logDetail() > 1 ? Level.DEBUG : Level.INFO),
        options.logFacility() != null
            ? new LogTarget(console, options.logFacility())
            : console ? LogTarget.STDERR : LogTarget.SYSLOG,
        options.vrrp(),
        options.checkers(),
        pid,
        options.keepPlane(),
        options.configId(),
        options.bfd(),
        OptionParsers.endpoint("--api", options.api()),
        options.snmp(),
        options.childPidFiles().stream()
            .map(name -> OptionParsers.path("pid file", name))
            .toList());
  }
}
