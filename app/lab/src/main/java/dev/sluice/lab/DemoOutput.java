package dev.sluice.lab;

import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Prints a demo as it happens, and records the result of each step. */
final class DemoOutput {
  private static final Duration DEADLINE = Duration.ofMinutes(2);
  private static final long TICK_NANOS = 1_000_000_000L;
  private static final int MAX_SUMMARY_LENGTH = 300;
  private static final String DIM = "\033[2m";
  private static final String BOLD = "\033[1m";
  private static final String GREEN = "\033[32m";
  private static final String RED = "\033[31m";
  private static final String PLAIN = "\033[0m";

  /** A request that takes so long has waited: Linux sends nothing again sooner (TCP_RTO_MIN). */
  private static final Duration WAIT = Duration.ofMillis(200);

  private final PrintStream out;
  private final boolean colour;
  private final long startNanos = System.nanoTime();
  private final List<Step> steps = new ArrayList<>();
  private int stepCount;
  private @Nullable Probe traffic;
  private @Nullable Director observed;
  private @Nullable String plane;
  private @Nullable String planeReason;
  private @Nullable String error;

  /** The requests of the current step; null until {@link #outcomes} has collected them. */
  private @Nullable List<Probe.Sample> stepRequests;

  /**
   * The result of a step.
   *
   * @param cannotPass why the step cannot pass with this machine's data plane; null if it can
   */
  record Step(
      int number,
      String title,
      boolean passed,
      int requests,
      int failedRequests,
      String summary,
      @Nullable String cannotPass) {}

  /** A feature of the eBPF data plane that IPVS lacks: docs/concepts/ipvs.md. */
  enum EbpfFeature {
    REDISPATCH("IPVS has no redispatch, so requests fail until the health check notices"),
    CONNECTION_SYNC("IPVS has no connection_sync, so the directors do not share connections");

    private final String reason;

    EbpfFeature(String reason) {
      this.reason = reason;
    }
  }

  DemoOutput(PrintStream out, boolean colour) {
    this.out = out;
    this.colour = colour;
  }

  /** Colour is for terminals, and not for those who decline it. */
  @SuppressWarnings(
      "SystemConsoleNull") // NullAway asks for the check that Error Prone calls needless
  static boolean colourWanted() {
    var console = System.console();
    String term = System.getenv("TERM");
    return console != null
        && console.isTerminal()
        && System.getenv("NO_COLOR") == null
        && term != null
        && !term.equals("dumb");
  }

  void say(String text) {
    text.lines().forEach(line -> out.println(line.stripTrailing()));
    if (text.isEmpty()) {
      out.println();
    }
    out.flush();
  }

  void heading(String text) {
    say("");
    say(paint(BOLD, text));
  }

  /** A line with the time since the demo began. */
  void note(String text) {
    say("  %5.1f s  %s".formatted((System.nanoTime() - startNanos) / 1e9, text));
  }

  /** Prints and records a failure that belongs to no step. */
  void error(String message) {
    error = shorten(message);
    failure(error);
  }

  private void failure(String text) {
    say(paint(RED, "  failed   ") + text);
  }

  /** Sets the number of steps that must pass. */
  void expectSteps(int count) {
    stepCount = count;
  }

  /** Sets the director whose data plane is reported. */
  void observe(Director director) {
    observed = director;
  }

  /** Whether the observed director forwards with IPVS. */
  boolean usesIpvs() {
    readPlane();
    return "ipvs".equals(plane);
  }

  /** Fails at once with IPVS, where a wait for the connection sync could only time out. */
  void requireConnectionSync() {
    if (usesIpvs()) {
      throw new LabException("this step and the following steps need the eBPF data plane");
    }
  }

  private void readPlane() {
    Json status = observed == null ? new Json(null) : observed.ask("status").get("plane");
    String kind = status.get("kind").text();
    // A daemon that was killed, or that is starting again, does not change the report.
    if (!kind.isEmpty() && (plane == null || !kind.equals("none"))) {
      plane = kind;
      planeReason = status.get("reason").present() ? shorten(status.get("reason").text()) : null;
    }
  }

  /** Counts this client's requests from now on, and shows them once a second during a wait. */
  void traffic(Probe probe) {
    traffic = probe;
  }

  /** Stops the client. */
  void stopTraffic() {
    if (traffic != null) {
      traffic.kill();
      traffic = null;
    }
  }

  /**
   * Waits for the client's pending requests, and returns the requests of the current step. Requests
   * that begin after the first call in a step belong to the next step.
   */
  List<Probe.Sample> outcomes() {
    if (stepRequests == null) {
      stepRequests = traffic == null ? List.of() : traffic.awaitOutcomes(DEADLINE);
    }
    return stepRequests;
  }

  /** Waits for a condition while it shows the traffic; returns how long it took. */
  Duration watch(String what, BooleanSupplier condition) {
    long start = System.nanoTime();
    long[] shown = {start};
    Await.until(
        what,
        DEADLINE,
        () -> {
          if (condition.getAsBoolean()) {
            return true;
          }
          long now = System.nanoTime();
          if (now - shown[0] >= TICK_NANOS) {
            showTraffic(shown[0]);
            shown[0] = now;
          }
          return false;
        });
    return Duration.ofNanos(System.nanoTime() - start);
  }

  private void showTraffic(long sinceNanos) {
    Probe client = traffic;
    if (client == null) {
      return;
    }
    Probe.Summary span = client.summary(sinceNanos);
    String failed = span.failed() == 0 ? "" : ", " + span.failed() + " failed";
    note(paint(DIM, "client: " + DemoNetwork.shares(span) + failed));
  }

  /**
   * Runs one step, and returns whether it passed.
   *
   * @param action returns a summary of what happened, or throws a {@link LabException}
   */
  boolean step(Lab lab, String title, Supplier<String> action) {
    return step(lab, title, null, action);
  }

  /** Runs a step that cannot pass without a feature of the eBPF data plane. */
  boolean step(Lab lab, String title, @Nullable EbpfFeature needed, Supplier<String> action) {
    int number = steps.size() + 1;
    heading("%d. %s".formatted(number, title));
    stepRequests = null;
    boolean passed = false;
    String summary;
    try {
      summary = action.get();
      passed = true;
      note(paint(GREEN, "ok: ") + summary);
    } catch (LabException e) {
      if (lab.interrupted()) {
        throw e;
      }
      summary = shorten(e.getMessage());
      failure(summary);
    }
    boolean ipvs = usesIpvs();
    String cannotPass = !passed && ipvs && needed != null ? needed.reason : null;
    if (cannotPass != null) {
      say("           This step cannot pass on this machine: " + cannotPass + ".");
    }
    Probe.Summary requests = Probe.summary(outcomes());
    steps.add(
        new Step(
            number, title, passed, requests.requests(), requests.failed(), summary, cannotPass));
    return passed;
  }

  /** Prints the table of steps, and returns the exit status: 0 if all steps ran and passed. */
  int summary() {
    heading("Summary");
    int width = steps.stream().mapToInt(step -> step.title().length()).max().orElse(0);
    for (Step step : steps) {
      String mark = step.passed() ? paint(GREEN, "ok    ") : paint(RED, "FAILED");
      say("  %s  %s  %s".formatted(mark, pad(step.title(), width), step.summary()));
    }
    long passed = steps.stream().filter(Step::passed).count();
    say("");
    if (passed == stepCount) {
      say(
          "All %d steps passed, in %.0f s."
              .formatted(passed, (System.nanoTime() - startNanos) / 1e9));
      return 0;
    }
    say(
        "Of %d steps, %d passed, %d failed and %d did not run."
            .formatted(stepCount, passed, steps.size() - passed, stepCount - steps.size()));
    for (Step step : steps) {
      if (step.cannotPass() != null) {
        say("Step %d cannot pass on this machine: %s.".formatted(step.number(), step.cannotPass()));
      }
    }
    return 1;
  }

  /** Whether something failed that the limits of IPVS do not explain. */
  boolean failedUnexpectedly() {
    return error != null
        || steps.stream().anyMatch(step -> !step.passed() && step.cannotPass() == null);
  }

  /** Returns all that was recorded. */
  DemoReport report(String demo, boolean passed) {
    return new DemoReport(demo, passed, plane, planeReason, stepCount, List.copyOf(steps), error);
  }

  /** Describes the requests of a step, which fails if one of them did. */
  static String noneFailed(List<Probe.Sample> samples) {
    List<String> failures = Probe.summary(samples).failures();
    if (!failures.isEmpty()) {
      throw new LabException(requests(samples) + " (" + Probe.countByCause(failures) + ")");
    }
    return requests(samples);
  }

  /**
   * Describes the requests of a step that tolerates some failures. These still count as failed, as
   * they do in the report, and the text ends with their reason. Any other failure fails the step.
   */
  static String noneFailedExcept(
      List<Probe.Sample> samples, Predicate<Probe.Sample> tolerated, String reason) {
    long failed = Probe.summary(samples).failed();
    if (failed == 0 || samples.stream().anyMatch(one -> !one.ok() && !tolerated.test(one))) {
      return noneFailed(samples);
    }
    return "%s (%s the failed %s)"
        .formatted(requests(samples), reason, failed == 1 ? "request" : "requests");
  }

  /** {@code 0 of 244 requests failed, 14 were delayed by up to 1.0 s}. */
  static String requests(List<Probe.Sample> samples) {
    LongSummaryStatistics waits =
        samples.stream()
            .filter(Probe.Sample::ok)
            .mapToLong(Probe.Sample::tookNanos)
            .filter(nanos -> nanos >= WAIT.toNanos())
            .summaryStatistics();
    return "%d of %d requests failed".formatted(Probe.summary(samples).failed(), samples.size())
        + (waits.getCount() == 0
            ? ""
            : ", %d were delayed by up to %s"
                .formatted(waits.getCount(), seconds(Duration.ofNanos(waits.getMax()))));
  }

  static String seconds(Duration duration) {
    return "%.1f s".formatted(duration.toMillis() / 1e3);
  }

  static String pad(String text, int width) {
    return text + " ".repeat(Math.max(0, width - text.length()));
  }

  /** Returns the first line of a message, without the logs that the lab appends for tests. */
  private static String shorten(String message) {
    String line = message.lines().findFirst().orElse("").replaceFirst("; instead: ---- .*", "");
    // The cut is at a space, so that no part of a name or address escapes the redaction.
    return line.length() <= MAX_SUMMARY_LENGTH
        ? line
        : line.substring(0, line.lastIndexOf(' ', MAX_SUMMARY_LENGTH) + 1) + "...";
  }

  private String paint(String how, String text) {
    return colour ? how + text + PLAIN : text;
  }
}
