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
  /**
   * A line of {@code sluice help}.
   *
   * @param arguments as in a synopsis
   */
  record Entry(String name, String arguments, String summary) {}

  /** A heading of {@code sluice help} and its verbs. */
  record Group(String title, List<Entry> entries) {}

  static final List<Group> GROUPS =
      List.of(
          new Group(
              "On a director",
              List.of(
                  new Entry("init", "[FILE]", "write the configuration of a new cluster"),
                  new Entry("run", "[-f FILE]", "run the daemon in the foreground"),
                  new Entry("reload", "[--force]", "reload the configuration"),
                  new Entry("diff", "[FILE]", "show what a configuration file would change"),
                  new Entry("apply", "FILE [--all]", "activate a file here, or on all directors"),
                  new Entry("rollback", "[--all]", "restore the previous configuration"),
                  new Entry("stop", "", "stop the daemon and wait until it has exited"),
                  new Entry(
                      "switchover", "INSTANCE [--back]", "move addresses to the other director"),
                  new Entry("check", "FILE", "test a configuration file, as keepalived -t does"),
                  new Entry("fmt", "FILE", "format a configuration file"),
                  new Entry("status", "[--json]", "show the daemon's state and any problems"),
                  new Entry("top", "", "services and servers by load, live"),
                  new Entry("get", "OBJECT...", "list instances, groups, scripts, services, ..."),
                  new Entry("metrics", "", "print metrics for Prometheus"),
                  new Entry("ipvsadm", "[OPTION...]", "list and change services as ipvsadm does"),
                  new Entry("why", "KIND NAME", "explain the state of a VIP, service or server"),
                  new Entry(
                      "which", "CLIENT VIP:PORT", "show which server a client would get, and why"),
                  new Entry("events", "[--since ID]", "show past events and follow new ones"),
                  new Entry("trace", "[--host ADDRESS]", "packets, verdicts and servers, live"),
                  new Entry("connection-log", "", "new connections of logged services, live"),
                  new Entry(
                      "simulate", "FILE FILE...", "simulate failures with your configuration"),
                  new Entry("genhash", "-s ADDRESS", "compute a page's digest for a health check"),
                  new Entry("sync-key", "FILE", "create the key for connection sync"),
                  new Entry("announce-config", "bird|frr", "print the BIRD or FRR configuration"),
                  new Entry("kubernetes-config", "", "print the manifest of the cluster account"),
                  new Entry("token", "create NAME", "manage tokens for the HTTP API"),
                  new Entry("doctor", "[-f FILE]", "check this machine and suggest fixes"))),
          new Group(
              "Runtime overrides",
              List.of(
                  new Entry("drain", "KIND [NAME]", "stop new connections to a server or director"),
                  new Entry("maintenance", "KIND NAME", "drain a server and pause its checks"),
                  new Entry("undrain", "KIND [NAME]", "end a drain or maintenance"),
                  new Entry("set", "real NAME weight N", "change a weight"),
                  new Entry("add", "KIND NAME", "add a server or a service"),
                  new Entry("remove", "KIND NAME", "remove a server or a service"),
                  new Entry("block", "NETWORK", "drop the new connections of clients"),
                  new Entry("unblock", "NETWORK", "end a block"),
                  new Entry(
                      "reset", "KIND [NAME]", "return to the configuration file's settings"))),
          new Group(
              "On a real server",
              List.of(
                  new Entry(
                      "realserver", "add|remove VIP...", "add a VIP to lo, hidden from ARP"))),
          new Group(
              "To see it work",
              List.of(
                  new Entry(
                      "demo", "[nginx]", "a whole cluster on this machine, with a failover"))),
          new Group(
              "About sluice",
              List.of(
                  new Entry(
                      "help", "[VERB|CODE]", "show this page, or explain a verb or a problem"),
                  new Entry("version", "", "print the version"))));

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

  /** The complaint about a verb that does not exist. */
  public static CommandException unknown(String name) {
    Optional<String> meant = Suggestion.to(name, Verbs.names());
    return CommandException.usage(
        "there is no verb '"
            + name
            + "'"
            + meant.map(m -> "; did you mean '" + m + "'?").orElse("")
            + (meant.isPresent() ? " " : "; ")
            + "'sluice help' lists them");
  }
}
