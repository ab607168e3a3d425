package dev.sluice.cli.help;

import dev.sluice.api.command.CommandException;
import dev.sluice.cli.change.AddCommand;
import dev.sluice.cli.change.BlockCommand;
import dev.sluice.cli.change.DrainCommand;
import dev.sluice.cli.change.MaintenanceCommand;
import dev.sluice.cli.change.RemoveCommand;
import dev.sluice.cli.change.ResetCommand;
import dev.sluice.cli.change.SetCommand;
import dev.sluice.cli.change.UnblockCommand;
import dev.sluice.cli.change.UndrainCommand;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.config.AnnounceConfigCommand;
import dev.sluice.cli.config.ApplyCommand;
import dev.sluice.cli.config.CheckConfigCommand;
import dev.sluice.cli.config.DiffCommand;
import dev.sluice.cli.config.EditCommand;
import dev.sluice.cli.config.FmtCommand;
import dev.sluice.cli.config.GenhashCommand;
import dev.sluice.cli.config.HistoryCommand;
import dev.sluice.cli.config.KubernetesConfigCommand;
import dev.sluice.cli.config.ReloadCommand;
import dev.sluice.cli.config.RollbackCommand;
import dev.sluice.cli.doctor.DoctorCommand;
import dev.sluice.cli.evidence.BugReportCommand;
import dev.sluice.cli.evidence.LogLevelCommand;
import dev.sluice.cli.handover.SwitchoverCommand;
import dev.sluice.cli.init.InitCommand;
import dev.sluice.cli.ipvsadm.IpvsadmHelpCommand;
import dev.sluice.cli.realserver.RealServerCommand;
import dev.sluice.cli.run.DemoCommand;
import dev.sluice.cli.run.RunCommand;
import dev.sluice.cli.run.StopCommand;
import dev.sluice.cli.security.SyncKeyCommand;
import dev.sluice.cli.security.TokenCommand;
import dev.sluice.cli.simulate.SimulateCommand;
import dev.sluice.cli.status.ConnectionLogCommand;
import dev.sluice.cli.status.EventsCommand;
import dev.sluice.cli.status.GetCommand;
import dev.sluice.cli.status.MetricsCommand;
import dev.sluice.cli.status.StatusCommand;
import dev.sluice.cli.top.TopCommand;
import dev.sluice.cli.why.TraceCommand;
import dev.sluice.cli.why.WhichCommand;
import dev.sluice.cli.why.WhyCommand;
import dev.sluice.linux.SpellingSuggestions;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The registry of all subcommands of {@code sluice}. It lists their names and summaries, grouped by
 * task, for the help, the man pages and shell completion.
 *
 * <p>{@link #create} instantiates only the subcommand that is requested, which keeps the startup
 * time short. A new subcommand needs both an entry in {@link #GROUPS} and a case there.
 */
public final class Subcommands {
  /** A line of {@code sluice help}. */
  record Entry(String name, String summary) {}

  /** A heading of {@code sluice help}, with the subcommands that are listed under it. */
  record Group(String title, List<Entry> entries) {}

  static final List<Group> GROUPS =
      List.of(
          new Group(
              "Inspect and troubleshoot",
              List.of(
                  new Entry("status", "show the daemon's state and any problems"),
                  new Entry("why", "explain the state of a VIP, service or server"),
                  new Entry("doctor", "check this machine and suggest fixes"),
                  new Entry("top", "show the load of services and servers, live"),
                  new Entry("get", "list servers, services, instances, peers and more"),
                  new Entry("events", "show past events and follow new ones"),
                  new Entry("which", "show which server a client would get, and why"),
                  new Entry("trace", "show packets and what happens to them, live"),
                  new Entry("connection-log", "show new connections, live"),
                  new Entry("metrics", "print metrics for Prometheus"),
                  new Entry("log-level", "change the log level for a while"),
                  new Entry("bug-report", "write a file for a bug report, without secrets"))),
          new Group(
              "Drain and fail over",
              List.of(
                  new Entry("drain", "take a server, director or site out of service"),
                  new Entry("maintenance", "drain a server and pause its health checks"),
                  new Entry("undrain", "end a drain or maintenance"),
                  new Entry("switchover", "move the VIPs of one instance to another director"))),
          new Group(
              "Change the configuration",
              List.of(
                  new Entry("edit", "edit the configuration, and apply it to all directors"),
                  new Entry("check", "test a configuration file, as keepalived -t does"),
                  new Entry("diff", "show what a configuration file would change"),
                  new Entry("apply", "activate a file on this director, or on all directors"),
                  new Entry("history", "list this director's earlier configurations"),
                  new Entry("rollback", "restore an earlier configuration"),
                  new Entry("reload", "reload this director's configuration file"),
                  new Entry("fmt", "format a configuration file"),
                  new Entry("simulate", "simulate failures with your configuration"))),
          new Group(
              "Make changes without editing the file",
              List.of(
                  new Entry("set", "change the weight of a server"),
                  new Entry("add", "add a server or a service"),
                  new Entry("remove", "remove a server or a service"),
                  new Entry("block", "drop new connections from a network"),
                  new Entry("unblock", "remove a block"),
                  new Entry("reset", "return to the settings of the configuration file"),
                  new Entry("ipvsadm", "list and change services as ipvsadm does"))),
          new Group(
              "Set up",
              List.of(
                  new Entry("init", "write the configuration of a new cluster"),
                  new Entry("realserver", "set up a real server for direct routing"),
                  new Entry("sync-key", "create or rotate the key for connection sync"),
                  new Entry("token", "manage tokens for the HTTP API"),
                  new Entry("genhash", "compute a page's digest for a health check"),
                  new Entry("announce-config", "print the configuration for BIRD or FRR"),
                  new Entry(
                      "kubernetes-config", "print the manifest of a Kubernetes service account"))),
          new Group(
              "Start and stop",
              List.of(
                  new Entry("run", "run the daemon in the foreground"),
                  new Entry("stop", "stop the daemon and wait until it has exited"))),
          new Group(
              "Learn about sluice",
              List.of(
                  new Entry("demo", "run a cluster with a failover on this machine"),
                  new Entry("help", "list the commands, or explain a command or a problem"),
                  new Entry("version", "print the version"))));

  private Subcommands() {}

  /** Returns the names of all subcommands, in the order of the help page. */
  public static List<String> names() {
    return entries().map(Entry::name).toList();
  }

  /** Returns the help page's line for a subcommand. */
  static Optional<Entry> entry(String name) {
    return entries().filter(e -> e.name().equals(name)).findFirst();
  }

  /** Returns a new instance of the subcommand, or null if there is none of this name. */
  public static @Nullable Subcommand create(String name) {
    return switch (name) {
      case "init" -> new InitCommand();
      case "run" -> new RunCommand();
      case "reload" -> new ReloadCommand();
      case "diff" -> new DiffCommand();
      case "edit" -> new EditCommand();
      case "apply" -> new ApplyCommand();
      case "rollback" -> new RollbackCommand();
      case "history" -> new HistoryCommand();
      case "stop" -> new StopCommand();
      case "switchover" -> new SwitchoverCommand();
      case "check" -> new CheckConfigCommand();
      case "fmt" -> new FmtCommand();
      case "status" -> new StatusCommand();
      case "top" -> new TopCommand();
      case "get" -> new GetCommand();
      case "metrics" -> new MetricsCommand();
      case "log-level" -> new LogLevelCommand();
      case "bug-report" -> new BugReportCommand();
      case "drain" -> new DrainCommand();
      case "maintenance" -> new MaintenanceCommand();
      case "undrain" -> new UndrainCommand();
      case "set" -> new SetCommand();
      case "add" -> new AddCommand();
      case "remove" -> new RemoveCommand();
      case "block" -> new BlockCommand();
      case "unblock" -> new UnblockCommand();
      case "reset" -> new ResetCommand();
      case "why" -> new WhyCommand();
      case "which" -> new WhichCommand();
      case "ipvsadm" -> new IpvsadmHelpCommand();
      case "events" -> new EventsCommand();
      case "trace" -> new TraceCommand();
      case "connection-log" -> new ConnectionLogCommand();
      case "simulate" -> new SimulateCommand();
      case "genhash" -> new GenhashCommand();
      case "sync-key" -> new SyncKeyCommand();
      case "announce-config" -> new AnnounceConfigCommand();
      case "kubernetes-config" -> new KubernetesConfigCommand();
      case "token" -> new TokenCommand();
      case "doctor" -> new DoctorCommand();
      case "realserver" -> new RealServerCommand();
      case "demo" -> new DemoCommand();
      case "help" -> new HelpCommand();
      case "version" -> new VersionCommand();
      default -> null;
    };
  }

  private static Stream<Entry> entries() {
    return GROUPS.stream().flatMap(g -> g.entries().stream());
  }

  /** Returns the usage error for an unknown subcommand, with a suggestion if there is one. */
  public static CommandException unknown(String name) {
    String hint =
        equivalent(name)
            .or(() -> SpellingSuggestions.forCommandWord(name, names()))
            .map(meant -> "did you mean '" + meant + "'? ")
            .orElse("");
    return CommandException.usage(
        "there is no command '" + name + "'; " + hint + "'sluice help' lists the commands");
  }

  /**
   * Returns what to type instead of a command that other programs use for the same task, such as
   * {@code get} for {@code ls}.
   */
  static Optional<String> equivalent(String word) {
    return Optional.ofNullable(
        switch (word) {
          case "start", "restart" -> "systemctl " + word + " sluice";
          case "show" -> "status";
          case "list", "ls" -> "get";
          case "failover" -> "switchover";
          case "test", "validate" -> "check";
          case "log", "logs" -> "events";
          default -> null;
        });
  }
}
