package dev.sluice.cli.evidence;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.event.Event;
import dev.sluice.api.event.EventList;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.ProcessReport;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.command.Terminal;
import dev.sluice.cli.doctor.DoctorCommand;
import dev.sluice.cli.evidence.TimeLimitedTasks.NoResultException;
import dev.sluice.cli.help.SubcommandRunner;
import dev.sluice.cli.status.StatusCommand;
import dev.sluice.daemon.SavedEvents;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Gathers and masks the parts of one bug report. Each source has its own thread, so a source that
 * fails or hangs costs only its own part.
 */
final class ReportCollector {
  /** The limit for the status and the events, which can be far longer with many services. */
  private static final int MAX_LINES = 10_000;

  /** Matches quoted strings, and all that follows an option with a text that needs no quotes. */
  private static final Pattern FREE_TEXT =
      Pattern.compile("\"[^\"]*\"?|(?<=comment |string |prefix |alias |/\\* )[^\"].*");

  private final Subcommand.Context context;
  private final RuntimeDir runtime;
  private final @Nullable Path file;
  private final TimeLimitedTasks tasks;
  private final TextMasker masker;
  private final List<ReportPart> parts = new ArrayList<>();

  /** Waits for the lines of a part. */
  private interface Source {
    List<String> lines() throws NoResultException;
  }

  /**
   * Creates a collector, whose time limit begins now.
   *
   * @param file the configuration file that the user has named, or null for the daemon's file
   */
  ReportCollector(
      Subcommand.Context context, @Nullable Path file, Set<String> vocabulary, Duration limit) {
    this.context = context;
    this.runtime = context.runtime();
    this.file = file;
    this.masker = new TextMasker(vocabulary);
    this.tasks = new TimeLimitedTasks(limit);
  }

  List<ReportPart> collect() {
    var process =
        tasks.start(
            () -> DaemonClient.request(runtime, new Request.InspectProcess(), ProcessReport.class));
    var kernelStacks = tasks.start(() -> HostEvidence.kernelStacks(runtime));
    var status = tasks.start(() -> output("status", new StatusCommand(), List.of("-o", "wide")));
    List<String> doctorOptions = file == null ? List.of() : List.of("-f", file.toString());
    var doctor =
        tasks.start(() -> output("doctor", DoctorCommand.withoutProviderCalls(), doctorOptions));
    var allEvents = new Request.Events(new EventQuestion(0L, 0));
    var events = tasks.start(() -> DaemonClient.request(runtime, allEvents, EventList.class));
    var savedEvents = tasks.start(() -> SavedEvents.read(runtime));
    var journal = tasks.start(HostEvidence::journal);
    var network =
        tasks.start(() ->
            HostEvidence.outputOf(
                "ip address",
                "ip rule",
                "ip -6 rule",
                "ip -4 route show table all",
                "ip -6 route show table all"));
    var firewall =
        tasks.start(() ->
            HostEvidence.outputOf(
                "nft --terse list ruleset", "iptables-legacy-save", "ip6tables-legacy-save"));
    var installed = tasks.start(() -> ConfigFileReader.installed(runtime, file));
    var accepted = tasks.start(() -> ConfigFileReader.accepted(runtime));

    // The versions and the stacks contain no data of the user, and are not masked.
    List<String> versions = HostEvidence.versions();
    versions.forEach(masker::allow);
    HostEvidence.interfaceNames().forEach(masker::allow);
    masker.allow(runtime.directory() + " " + runtime.state());
    parts.add(ReportPart.of("versions", versions));
    // The configuration comes before all masked text, because it supplies the names and secrets.
    // It also comes before any wait for the daemon, which could leave no time to test its paths.
    addConfiguration(installed, accepted);
    add("version of the daemon", () -> List.of(tasks.await(process).version()));
    add("status", () -> masked(firstLines(tasks.await(status))));
    add("doctor, without calls to cloud providers", () -> masked(tasks.await(doctor)));
    add("events", () -> masked(eventLines(events, savedEvents)));
    add("log in the daemon's memory", () -> masked(tasks.await(process).log()));
    add("log in the journal", () -> masked(tasks.await(journal)));
    add("addresses and routes", () -> withMaskedTexts(tasks.await(network)));
    add("firewall, without the members of sets", () -> withMaskedTexts(tasks.await(firewall)));
    add("Java stacks of the threads", () -> tasks.await(process).stacks());
    add("kernel stacks of the threads", () -> tasks.await(kernelStacks));
    return parts;
  }

  private void add(String title, Source source) {
    try {
      parts.add(ReportPart.of(title, source.lines()));
    } catch (NoResultException e) {
      addMissing(title, e);
    }
  }

  private void addMissing(String title, NoResultException reason) {
    parts.add(ReportPart.missing(title, masker.mask(String.valueOf(reason.getMessage()))));
  }

  private void addConfiguration(
      Future<Map<String, String>> installedTask, Future<List<Map<String, String>>> acceptedTask) {
    Map<String, String> installed = Map.of();
    List<Map<String, String>> accepted = List.of(Map.of());
    try {
      installed = tasks.await(installedTask);
    } catch (NoResultException e) {
      addMissing("installed configuration", e);
    }
    try {
      accepted = tasks.await(acceptedTask);
    } catch (NoResultException e) {
      addMissing("accepted configuration", e);
    }
    Set<String> texts = new LinkedHashSet<>(installed.values());
    accepted.forEach(files -> texts.addAll(files.values()));
    installed.keySet().forEach(masker::allow);
    Map<String, Boolean> paths = new HashMap<>();
    var configMasker =
        new ConfigMasker(texts, masker, path -> paths.computeIfAbsent(path, this::exists));
    installed.forEach((name, text) ->
        parts.add(ReportPart.of("installed configuration, " + name, configMasker.mask(text))));
    for (var active : accepted.getFirst().entrySet()) {
      if (!installed.containsValue(active.getValue())) {
        parts.add(
            ReportPart.of(
                "accepted configuration, " + active.getKey(),
                configMasker.mask(active.getValue())));
      }
    }
  }

  /** Tests a path within the time limit, because it may be on a file system that hangs. */
  private boolean exists(String path) {
    try {
      return tasks.await(tasks.start(new File(path)::exists));
    } catch (NoResultException _) {
      return false;
    }
  }

  private List<String> eventLines(Future<EventList> ofDaemon, Future<List<Event>> saved)
      throws NoResultException {
    List<Event> events;
    try {
      events = tasks.await(ofDaemon).events();
    } catch (NoResultException e) {
      events = tasks.await(saved);
      if (events.isEmpty()) {
        throw e;
      }
    }
    return events.subList(Math.max(0, events.size() - MAX_LINES), events.size()).stream()
        .map(e -> "%s  %-7s  %s  %s".formatted(e.at(), e.level(), e.type(), e.text()))
        .toList();
  }

  private static List<String> firstLines(List<String> lines) {
    if (lines.size() <= MAX_LINES) {
      return lines;
    }
    List<String> first = new ArrayList<>(lines.subList(0, MAX_LINES));
    first.add((lines.size() - MAX_LINES) + " more lines are left out");
    return first;
  }

  private List<String> masked(List<String> lines) {
    return lines.stream().map(masker::mask).toList();
  }

  /**
   * Masks only the free text in a listing from the kernel, because the rest is the tool's syntax.
   */
  private List<String> withMaskedTexts(List<String> lines) {
    return firstLines(lines).stream()
        .map(line ->
            FREE_TEXT
                .matcher(line)
                .replaceAll(text -> Matcher.quoteReplacement(masker.mask(text.group()))))
        .toList();
  }

  /** Runs another subcommand, and returns what it has printed. */
  private List<String> output(String name, Subcommand subcommand, List<String> arguments) {
    var printed = new ByteArrayOutputStream();
    Terminal terminal = Terminal.of(printed, printed, context.terminal().environment());
    int _ =
        SubcommandRunner.run(
            name,
            subcommand,
            arguments,
            new Subcommand.Context(terminal, runtime, context.runtimeExplicit()));
    terminal.out().flush();
    if (printed.size() == 0) {
      throw CommandException.failed("the command has printed nothing");
    }
    return printed.toString(StandardCharsets.UTF_8).lines().toList();
  }
}
