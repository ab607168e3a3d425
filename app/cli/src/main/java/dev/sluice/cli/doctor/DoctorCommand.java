package dev.sluice.cli.doctor;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.control.ControlClient;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.control.CurrentNetns;
import dev.sluice.api.control.StuckDaemon;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.doctor.DoctorFinding.Level;
import dev.sluice.cli.doctor.SystemServiceCheck.DaemonReachability;
import dev.sluice.cli.text.RemedyDeduplicator;
import dev.sluice.cli.text.TextTable;
import dev.sluice.config.Confinement;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.reference.KeywordArticle.Example;
import dev.sluice.daemon.process.RuntimeDirCheck;
import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.diagnose.host.LiveHostNetworkState;
import dev.sluice.diagnose.otherdaemons.ConflictingDaemonFinder;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.process.MemoryLock;
import dev.sluice.linux.process.ThreadScheduling;
import io.avaje.json.JsonWriter;
import io.avaje.json.stream.JsonStream;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice doctor}, which checks whether this host can work as a director, and
 * changes nothing. It queries the daemon if one runs, gathers facts with {@link HostProbe}, runs
 * {@link HostDoctor} and the checks that need live data, and prints the {@link DoctorFinding}s as a
 * table or as JSON.
 */
public final class DoctorCommand implements Subcommand {
  private final boolean callsProviders;

  /** Creates the command with all its checks. */
  public DoctorCommand() {
    this(true);
  }

  private DoctorCommand(boolean callsProviders) {
    this.callsProviders = callsProviders;
  }

  /** Returns the command without the check that calls the providers of floating addresses. */
  public static DoctorCommand withoutProviderCalls() {
    return new DoctorCommand(false);
  }

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Checks whether this machine can work as a director: its kernel, interfaces,"
                + " sysctls, permissions and conflicting daemons. Each result is ok, warn or"
                + " fail, and comes with the command that fixes it. The command changes nothing.",
            "Without -f, it uses the configuration of the running daemon, and checks that"
                + " the installed service is running.")
        .footer("The exit status is 3 if any check fails.");
    Declare.value(
        spec,
        "-f",
        "--use-file",
        "FILE",
        "check against this configuration: its interfaces, VIPs, router IDs and scripts");
    Declare.flag(
        spec,
        "--run-checks",
        "with -f: run each network health check of the file's real servers once");
    Declare.flag(
        spec, "--run-scripts", "like --run-checks, but also run the scripts of MISC_CHECK");
    Declare.flag(
        spec,
        "--confined",
        "name what would not work in the confined mode; implied while it is on");
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Check this director", "sluice doctor"),
        new Example(
            "Check this machine against a file that is not active yet",
            "sluice doctor -f sluice.conf"),
        new Example(
            "Find the servers that sluice would take out, before a migration",
            "sluice doctor -f /etc/keepalived/keepalived.conf --run-checks"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    OutputFormat output = OutputFormat.of(line);
    String file = line.matchedOptionValue("-f", (String) null);
    boolean runsScripts = line.hasMatchedOption("--run-scripts");
    boolean runsChecks = runsScripts || line.hasMatchedOption("--run-checks");
    if (runsChecks && file == null) {
      throw CommandException.usage(
          "running the checks needs a file: add -f FILE; 'sluice get checks' shows the results of the daemon");
    }
    Path fileToCheck = OptionParsers.configFile(file);
    Supplier<HostFacts.CheckedFile> loading = HostProbe.startLoading(fileToCheck);
    DaemonStatus daemonStatus = queryDaemon(context);
    StatusReport daemon = daemonStatus.report();
    StatusReport running = file == null ? daemon : null;
    List<DoctorFinding> findings = new ArrayList<>();
    if (file == null) {
      boolean installed = ControlClient.isService(context.runtime());
      Path own = daemonConfigFile(daemon, installed);
      findings.addAll(SystemServiceCheck.examine(daemonStatus.daemon(), installed, own));
      if (daemonStatus.stuckDaemon() != null) {
        findings.add(SystemServiceCheck.examineStuck(daemonStatus.stuckDaemon()));
      }
      findings.addAll(SystemServiceCheck.examineFile(daemon));
      fileToCheck = own != null && Files.isReadable(own) ? own : null;
      loading = HostProbe.startLoading(fileToCheck);
    }
    try (var kernel = new LiveHostNetworkState()) {
      HostFacts facts = HostProbe.probe(kernel, loading);
      Configuration configuration = facts.configuration();
      Supplier<List<DoctorFinding>> traffic =
          Background.start(() -> ClientTrafficCheck.examine(daemon, configuration));
      List<ForwardedService> byHand =
          running == null ? List.of() : ForwardedService.byHand(running);
      DataPlaneCheck plane = DataPlaneCheck.of(daemon, facts.checkedFile(), context.runtime());
      findings.addAll(HostDoctor.examine(facts, byHand, plane));
      findings.addAll(
          BfdPortCheck.examine(
              configuration,
              daemon == null ? 0 : daemon.pid(),
              ConflictingDaemonFinder::udpPortOwner));
      // With one CPU, the daemon does without real time on purpose.
      var loop = daemon == null || !ThreadScheduling.isSafe() ? null : daemon.vrrpLoop();
      findings.add(
          RealTimeCheck.examine(
              loop == null ? null : loop.realTime(), HostProbe.isRealTimePermitted()));
      findings.addAll(MemoryLockCheck.examine(daemon, MemoryLock.isUnlimited()));
      findings.addAll(RunningDaemonCheck.examine(daemon));
      findings.addAll(TcProgramOrderCheck.examine(daemon));
      findings.addAll(traffic.get());
      findings.addAll(
          AdvertFirewallCheck.examine(
              daemon, configuration, advert -> DroppingChain.ofAdverts(facts.firewall(), advert)));
      findings.addAll(SyncFirewallCheck.examine(facts));
      findings.addAll(FullNatCheck.checkLocalAddresses(kernel, configuration));
      RuntimeDir runtime = context.runtime();
      if (facts.checkedFile() != null
          && (line.hasMatchedOption("--confined") || DaemonUser.controls(runtime.state()))) {
        findings.addAll(
            ConfinementCheck.examine(
                facts.checkedFile(), SystemServiceCheck.file(), Confinement.ofService()));
        if (!plane.ipvs()
            && !facts.checkedFile().loaded().configuration().virtualServers().isEmpty()) {
          findings.addAll(
              ConfinementCheck.examineConntrack(facts.firewall(), HostProbe.isConntrackModule()));
        }
      }
      // These run the file's scripts, and send what its token files hold.
      try (var _ = RuntimeDirCheck.actAsDaemon(runtime);
          var _ = DaemonUser.at(fileToCheck == null ? runtime.state() : fileToCheck)) {
        if (callsProviders) {
          findings.addAll(FloatingIpCheck.examine(configuration));
        }
        if (runsChecks && configuration != null) {
          findings.addAll(ServerCheckRun.examine(configuration, runsScripts));
        }
      }
    }
    findings.addAll(PeerSyncCheck.examine(daemon));
    findings.addAll(
        SystemServiceCheck.examineTable(daemon == null ? null : daemon.plane().table()));

    if (daemon != null) {
      findings.addAll(DaemonProblemsCheck.examine(daemon.problems(), findings));
    }
    List<DoctorFinding> shown = RunningDaemonCheck.withoutContradicted(findings, daemon);
    context.terminal().out().print(output == OutputFormat.JSON ? json(shown) + "\n" : text(shown));
    return HostDoctor.hasFailure(findings) ? ExitCode.NO : ExitCode.OK;
  }

  /**
   * The result of querying the daemon.
   *
   * @param report its status, or null if no daemon that this user may query runs in this network
   *     namespace
   * @param stuckDaemon why a running daemon does not respond, or null if it responds or does not
   *     run
   */
  private record DaemonStatus(
      DaemonReachability daemon,
      @Nullable StatusReport report,
      @Nullable StuckDaemon stuckDaemon) {}

  /** Returns the pid of the selected daemon, or 0 if it cannot be queried. */
  public static long daemonPid(Context context) {
    StatusReport report = queryDaemon(context).report();
    return report == null ? 0 : report.pid();
  }

  private static DaemonStatus queryDaemon(Context context) {
    try (var daemon = ControlClient.open(context.runtime(), CurrentNetns.id())) {
      return new DaemonStatus(
          DaemonReachability.RUNS, daemon.send(new Request.Status(), StatusReport.class), null);
    } catch (RefusedException e) {
      return new DaemonStatus(DaemonReachability.ELSEWHERE, null, null);
    } catch (NoDaemonException e) {
      StuckDaemon stuck = e.stuckDaemon();
      return new DaemonStatus(
          stuck != null
              ? DaemonReachability.STUCK
              : e.forbidden() ? DaemonReachability.FORBIDDEN : DaemonReachability.ABSENT,
          null,
          stuck);
    }
  }

  /**
   * Returns the configuration file of the daemon or of the installed service, or null if there is
   * none.
   */
  private static @Nullable Path daemonConfigFile(@Nullable StatusReport daemon, boolean installed) {
    if (daemon != null) {
      return daemon.configFile() == null ? null : Path.of(daemon.configFile());
    }
    return installed ? SystemServiceCheck.file() : null;
  }

  /** Formats one line for each finding, failures first, with the remedy below it. */
  static String text(List<DoctorFinding> findings) {
    var table = new TextTable("");
    var remedies = new RemedyDeduplicator();
    List<DoctorFinding> worstFirst = new ArrayList<>(findings);
    worstFirst.sort(Comparator.comparing(DoctorFinding::level).reversed());
    for (DoctorFinding f : worstFirst) {
      table.row(wireName(f.level()), f.subject(), f.fact());
      if (!f.remedy().isEmpty()) {
        table.row("      -> " + remedies.remedyOrReference(f.remedy(), "'" + f.subject() + "'"));
      }
    }
    return table.text();
  }

  public static String json(List<DoctorFinding> findings) {
    var text = new StringWriter();
    var stream = JsonStream.builder().serializeNulls(true).serializeEmpty(true).build();
    try (JsonWriter json = stream.writer(text)) {
      json.beginObject();
      json.name("failed");
      json.value(HostDoctor.hasFailure(findings));
      json.name("findings");
      json.beginArray();
      for (DoctorFinding f : findings) {
        json.beginObject();
        json.name("level");
        json.value(wireName(f.level()));
        json.name("subject");
        json.value(f.subject());
        json.name("fact");
        json.value(f.fact());
        json.name("remedy");
        json.value(f.remedy());
        json.endObject();
      }
      json.endArray();
      json.endObject();
    }
    return text.toString();
  }

  private static String wireName(Level level) {
    return level.name().toLowerCase(Locale.ROOT);
  }
}
