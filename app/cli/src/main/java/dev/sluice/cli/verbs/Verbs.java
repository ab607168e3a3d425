package dev.sluice.cli.verbs;

import dev.sluice.cli.change.AddVerb;
import dev.sluice.cli.change.BlockVerb;
import dev.sluice.cli.change.DrainVerb;
import dev.sluice.cli.change.MaintenanceVerb;
import dev.sluice.cli.change.RemoveVerb;
import dev.sluice.cli.change.ResetVerb;
import dev.sluice.cli.change.SetVerb;
import dev.sluice.cli.change.UnblockVerb;
import dev.sluice.cli.change.UndrainVerb;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.config.AnnounceConfigVerb;
import dev.sluice.cli.config.ApplyVerb;
import dev.sluice.cli.config.CheckVerb;
import dev.sluice.cli.config.DiffVerb;
import dev.sluice.cli.config.FmtVerb;
import dev.sluice.cli.config.GenhashVerb;
import dev.sluice.cli.config.KubernetesConfigVerb;
import dev.sluice.cli.config.ReloadVerb;
import dev.sluice.cli.config.RollbackVerb;
import dev.sluice.cli.doctor.DoctorVerb;
import dev.sluice.cli.handover.SwitchoverVerb;
import dev.sluice.cli.init.InitVerb;
import dev.sluice.cli.ipvsadm.IpvsadmVerb;
import dev.sluice.cli.realserver.RealServerVerb;
import dev.sluice.cli.run.DemoVerb;
import dev.sluice.cli.run.RunVerb;
import dev.sluice.cli.run.StopVerb;
import dev.sluice.cli.security.SyncKeyVerb;
import dev.sluice.cli.security.TokenVerb;
import dev.sluice.cli.simulate.SimulateVerb;
import dev.sluice.cli.status.ConnectionLogVerb;
import dev.sluice.cli.status.EventsVerb;
import dev.sluice.cli.status.GetVerb;
import dev.sluice.cli.status.MetricsVerb;
import dev.sluice.cli.status.StatusVerb;
import dev.sluice.cli.top.TopVerb;
import dev.sluice.cli.why.TraceVerb;
import dev.sluice.cli.why.WhichVerb;
import dev.sluice.cli.why.WhyVerb;
import dev.sluice.linux.Suggestion;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Every verb by name. An object is made only of the verb that runs: start-up time counts. */
public final class Verbs {
  /** A line of {@code sluice help}. */
  record Entry(String name, String summary) {}

  /** A task, which is a heading of {@code sluice help}, and its verbs. */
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
                  new Entry("metrics", "print metrics for Prometheus"))),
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
                  new Entry("check", "test a configuration file, as keepalived -t does"),
                  new Entry("diff", "show what a configuration file would change"),
                  new Entry("apply", "activate a file on this director, or on all directors"),
                  new Entry("rollback", "restore the previous configuration"),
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

  private Verbs() {}

  /** All names, in the order of the help page. */
  public static List<String> names() {
    return entries().map(Entry::name).toList();
  }

  /** The help page's line about a verb. */
  static Optional<Entry> entry(String name) {
    return entries().filter(e -> e.name().equals(name)).findFirst();
  }

  /** The verb, or null when there is none of this name. */
  public static @Nullable Verb create(String name) {
    return switch (name) {
      case "init" -> new InitVerb();
      case "run" -> new RunVerb();
      case "reload" -> new ReloadVerb();
      case "diff" -> new DiffVerb();
      case "apply" -> new ApplyVerb();
      case "rollback" -> new RollbackVerb();
      case "stop" -> new StopVerb();
      case "switchover" -> new SwitchoverVerb();
      case "check" -> new CheckVerb();
      case "fmt" -> new FmtVerb();
      case "status" -> new StatusVerb();
      case "top" -> new TopVerb();
      case "get" -> new GetVerb();
      case "metrics" -> new MetricsVerb();
      case "drain" -> new DrainVerb();
      case "maintenance" -> new MaintenanceVerb();
      case "undrain" -> new UndrainVerb();
      case "set" -> new SetVerb();
      case "add" -> new AddVerb();
      case "remove" -> new RemoveVerb();
      case "block" -> new BlockVerb();
      case "unblock" -> new UnblockVerb();
      case "reset" -> new ResetVerb();
      case "why" -> new WhyVerb();
      case "which" -> new WhichVerb();
      case "ipvsadm" -> new IpvsadmVerb();
      case "events" -> new EventsVerb();
      case "trace" -> new TraceVerb();
      case "connection-log" -> new ConnectionLogVerb();
      case "simulate" -> new SimulateVerb();
      case "genhash" -> new GenhashVerb();
      case "sync-key" -> new SyncKeyVerb();
      case "announce-config" -> new AnnounceConfigVerb();
      case "kubernetes-config" -> new KubernetesConfigVerb();
      case "token" -> new TokenVerb();
      case "doctor" -> new DoctorVerb();
      case "realserver" -> new RealServerVerb();
      case "demo" -> new DemoVerb();
      case "help" -> new HelpVerb();
      case "version" -> new VersionVerb();
      default -> null;
    };
  }

  private static Stream<Entry> entries() {
    return GROUPS.stream().flatMap(g -> g.entries().stream());
  }

  /** The error for a verb that does not exist. */
  public static CommandException unknown(String name) {
    String hint =
        equivalent(name)
            .or(() -> Suggestion.to(name, names()))
            .map(meant -> "did you mean '" + meant + "'? ")
            .orElse("");
    return CommandException.usage(
        "there is no command '" + name + "'; " + hint + "'sluice help' lists the commands");
  }

  /** What to type instead of a word that other programs use for the same task. */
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
