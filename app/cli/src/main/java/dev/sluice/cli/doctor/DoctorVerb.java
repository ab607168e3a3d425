package dev.sluice.cli.doctor;

import dev.sluice.api.ExitCode;
import dev.sluice.api.control.ControlClient;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.control.CurrentNetns;
import dev.sluice.api.control.StuckDaemon;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.Output;
import dev.sluice.cli.command.RunSettings;
import dev.sluice.cli.command.Verb;
import dev.sluice.cli.doctor.Finding.Level;
import dev.sluice.cli.doctor.ServiceCheck.Daemon;
import dev.sluice.cli.text.ShownRemedies;
import dev.sluice.cli.text.TextTable;
import dev.sluice.config.model.Configuration;
import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.diagnose.machine.LiveKernel;
import dev.sluice.diagnose.otherdaemons.OtherDaemons;
import io.avaje.json.JsonWriter;
import io.avaje.json.stream.JsonStream;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice doctor}. */
public final class DoctorVerb implements Verb {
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
    spec.addOption(
        OptionSpec.builder("-f", "--use-file")
            .type(String.class)
            .paramLabel("FILE")
            .description(
                "check against this configuration: its interfaces, VIPs, router IDs and scripts")
            .build());
    Output.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Check this director", "sluice doctor"),
        new Example(
            "Check this machine against a file that is not active yet",
            "sluice doctor -f sluice.conf"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    Output output = Output.of(line);
    String file = line.matchedOptionValue("-f", (String) null);
    Asked asked = ask(context);
    StatusReport daemon = asked.report();
    StatusReport running = file == null ? daemon : null;
    List<Finding> findings = new ArrayList<>();
    Path judged = RunSettings.configFile(file);
    if (file == null) {
      boolean installed = ControlClient.isService(context.runtime());
      Path own = ownFile(daemon, installed);
      findings.addAll(ServiceCheck.examine(asked.daemon(), installed, own));
      if (asked.standstill() != null) {
        findings.add(ServiceCheck.still(asked.standstill()));
      }
      findings.addAll(ServiceCheck.examineFile(daemon));
      judged = own != null && Files.isReadable(own) ? own : null;
    }
    try (var kernel = new LiveKernel()) {
      HostFacts facts = HostProbe.probe(kernel, judged);
      Configuration configuration = facts.configuration();
      List<ForwardedService> byHand =
          running == null ? List.of() : ForwardedService.byHand(running);
      PlaneCheck plane = PlaneCheck.of(daemon, facts.subject(), context.runtime());
      findings.addAll(Doctor.examine(facts, byHand, plane));
      findings.addAll(
          BfdPortCheck.examine(
              configuration, daemon == null ? 0 : daemon.pid(), OtherDaemons::holder));
      findings.addAll(RunningCheck.examine(daemon));
      findings.addAll(TcOrderCheck.examine(daemon));
      findings.addAll(ClientsCheck.examine(daemon, configuration));
      findings.addAll(AdvertsCheck.examine(daemon, configuration, DroppingChain::read));
      findings.addAll(FullNatCheck.localAddresses(kernel, configuration));
      findings.addAll(FloatingCheck.examine(configuration));
    }
    findings.addAll(PeersCheck.examine(daemon));
    findings.addAll(ServiceCheck.examineTable(daemon == null ? null : daemon.plane().table()));

    if (daemon != null) {
      findings.addAll(TroubleCheck.examine(daemon.problems(), findings));
    }
    List<Finding> shown = RunningCheck.withoutContradicted(findings, daemon);
    context.terminal().out().print(output == Output.JSON ? json(shown) + "\n" : text(shown));
    return Doctor.failed(findings) ? ExitCode.NO : ExitCode.OK;
  }

  /**
   * A daemon that was asked.
   *
   * @param report null: there is none of this network namespace that we may ask
   * @param standstill why it does not answer although it is there; null: it does, or is not
   */
  private record Asked(
      Daemon daemon, @Nullable StatusReport report, @Nullable StuckDaemon standstill) {}

  /** The process of the daemon that a command means; 0: none that we may ask. */
  public static long daemon(Context context) {
    StatusReport report = ask(context).report();
    return report == null ? 0 : report.pid();
  }

  private static Asked ask(Context context) {
    try (var daemon = ControlClient.open(context.runtime(), CurrentNetns.word())) {
      return new Asked(Daemon.RUNS, daemon.ask(new Request.Status(), StatusReport.class), null);
    } catch (RefusedException e) {
      return new Asked(Daemon.ELSEWHERE, null, null);
    } catch (NoDaemonException e) {
      StuckDaemon still = e.standstill();
      return new Asked(
          still != null ? Daemon.STILL : e.forbidden() ? Daemon.FORBIDDEN : Daemon.ABSENT,
          null,
          still);
    }
  }

  /** The configuration file of the daemon, or of the installed service; null: none. */
  private static @Nullable Path ownFile(@Nullable StatusReport daemon, boolean installed) {
    if (daemon != null) {
      return daemon.configFile() == null ? null : Path.of(daemon.configFile());
    }
    return installed ? ServiceCheck.file() : null;
  }

  /** A line each, what fails first; below what needs mending, the command. */
  static String text(List<Finding> findings) {
    var table = new TextTable("");
    var remedies = new ShownRemedies();
    List<Finding> worstFirst = new ArrayList<>(findings);
    worstFirst.sort(Comparator.comparing(Finding::level).reversed());
    for (Finding f : worstFirst) {
      table.row(word(f.level()), f.subject(), f.fact());
      if (!f.remedy().isEmpty()) {
        table.row("      -> " + remedies.once(f.remedy(), "'" + f.subject() + "'"));
      }
    }
    return table.text();
  }

  public static String json(List<Finding> findings) {
    var text = new StringWriter();
    var stream = JsonStream.builder().serializeNulls(true).serializeEmpty(true).build();
    try (JsonWriter json = stream.writer(text)) {
      json.beginObject();
      json.name("failed");
      json.value(Doctor.failed(findings));
      json.name("findings");
      json.beginArray();
      for (Finding f : findings) {
        json.beginObject();
        json.name("level");
        json.value(word(f.level()));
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

  private static String word(Level level) {
    return level.name().toLowerCase(Locale.ROOT);
  }
}
