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

/**
 * Runs the steps of {@code sluice demo}, prints their progress, and records their results for the
 * summary and the {@link DemoReport}.
 *
 * <p>A demo passes each step to {@link #step} as an action that returns a summary or throws a
 * {@link LabException}. The requests that the client ({@link HttpTrafficProbe}) makes meanwhile are
 * attributed to that step. Only the demo's thread uses this class.
 */
final class DemoStepRunner {
  private static final Duration DEADLINE = Duration.ofMinutes(2);
  private static final long TICK_NANOS = 1_000_000_000L;
  private static final int MAX_SUMMARY_LENGTH = 300;
  private static final String DIM = "\033[2m";
  private static final String BOLD = "\033[1m";
  private static final String GREEN = "\033[32m";
  private static final String RED = "\033[31m";
  private static final String PLAIN = "\033[0m";

  /**
   * A request that takes this long counts as delayed. Linux does not retransmit any sooner
   * (TCP_RTO_MIN).
   */
  private static final Duration DELAY_THRESHOLD = Duration.ofMillis(200);

  private final PrintStream out;
  private final boolean color;
  private final long startNanos = System.nanoTime();
  private final List<Step> steps = new ArrayList<>();
  private int stepCount;
  private @Nullable HttpTrafficProbe traffic;
  private @Nullable LabDirector observed;
  private @Nullable String plane;
  private @Nullable String planeReason;
  private @Nullable String error;

  /** The requests of the current step; null until {@link #outcomes} has collected them. */
  private @Nullable List<HttpTrafficProbe.Sample> stepRequests;

  /** The result of a step. */
  record Step(
      int number, String title, boolean passed, int requests, int failedRequests, String summary) {}

  DemoStepRunner(PrintStream out, boolean color) {
    this.out = out;
    this.color = color;
  }

  /** Returns whether the output is a capable terminal and NO_COLOR is not set. */
  @SuppressWarnings(
      "SystemConsoleNull") // NullAway requires the null check that Error Prone considers needless.
  static boolean shouldUseColor() {
    var console = System.console();
    String term = System.getenv("TERM");
    return console != null
        && console.isTerminal()
        && System.getenv("NO_COLOR") == null
        && term != null
        && !term.equals("dumb");
  }

  void print(String text) {
    text.lines().forEach(line -> out.println(line.stripTrailing()));
    if (text.isEmpty()) {
      out.println();
    }
    out.flush();
  }

  void heading(String text) {
    print("");
    print(paint(BOLD, text));
  }

  /** Prints a line, prefixed with the time since the demo began. */
  void note(String text) {
    print("  %5.1f s  %s".formatted((System.nanoTime() - startNanos) / 1e9, text));
  }

  /** Prints and records a failure that belongs to no step. */
  void error(String message) {
    error = shorten(message);
    failure(error);
  }

  /** Prints and records the failure of a director that ends the demo. */
  void abort(DemoAbortedException cause) {
    readPlane();
    error = cause.summary();
    failure(error);
    print(cause.details().indent(11));
  }

  private void failure(String text) {
    print(paint(RED, "  failed   ") + text);
  }

  /** Sets the number of steps that must pass. */
  void expectSteps(int count) {
    stepCount = count;
  }

  /** Sets the director whose data plane is reported. */
  void observe(LabDirector director) {
    observed = director;
  }

  /** Returns whether the observed director forwards with IPVS. */
  boolean usesIpvs() {
    readPlane();
    return "ipvs".equals(plane);
  }

  private void readPlane() {
    LenientJson status =
        observed == null ? new LenientJson(null) : observed.query("status").get("plane");
    String kind = status.get("kind").text();
    // Keep the last known data plane while the daemon is dead or restarting.
    if (!kind.isEmpty() && (plane == null || !kind.equals("none"))) {
      plane = kind;
      planeReason = status.get("reason").present() ? shorten(status.get("reason").text()) : null;
    }
  }

  /**
   * Counts this client's requests from now on, and prints their distribution once a second during a
   * wait.
   */
  void traffic(HttpTrafficProbe probe) {
    traffic = probe;
  }

  /** Stops the client that was registered for the traffic display. */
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
  List<HttpTrafficProbe.Sample> outcomes() {
    if (stepRequests == null) {
      stepRequests = traffic == null ? List.of() : traffic.awaitOutcomes(DEADLINE);
    }
    return stepRequests;
  }

  /**
   * Waits for a condition while printing the client's traffic, and returns how long the wait took.
   */
  Duration awaitShowingTraffic(String what, BooleanSupplier condition) {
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
    HttpTrafficProbe client = traffic;
    if (client == null) {
      return;
    }
    HttpTrafficProbe.Summary span = client.summary(sinceNanos);
    String failed = span.failed() == 0 ? "" : ", " + span.failed() + " failed";
    note(paint(DIM, "client: " + DemoNetwork.shares(span) + failed));
  }

  /**
   * Runs one step, and returns whether it passed.
   *
   * @param action returns a summary of what happened, or throws a {@link LabException}
   */
  boolean step(Lab lab, String title, Supplier<String> action) {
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
    readPlane();
    HttpTrafficProbe.Summary requests = HttpTrafficProbe.summary(outcomes());
    steps.add(new Step(number, title, passed, requests.requests(), requests.failed(), summary));
    return passed;
  }

  /** Prints the table of steps, and returns the exit status: 0 if all steps ran and passed. */
  int summary() {
    heading("Summary");
    int width = steps.stream().mapToInt(step -> step.title().length()).max().orElse(0);
    for (Step step : steps) {
      String mark = step.passed() ? paint(GREEN, "ok    ") : paint(RED, "FAILED");
      print("  %s  %s  %s".formatted(mark, pad(step.title(), width), step.summary()));
    }
    long passed = steps.stream().filter(Step::passed).count();
    print("");
    if (passed == stepCount) {
      print(
          "All %d steps passed, in %.0f s."
              .formatted(passed, (System.nanoTime() - startNanos) / 1e9));
      return 0;
    }
    print(
        "Of %d steps, %d passed, %d failed and %d did not run."
            .formatted(stepCount, passed, steps.size() - passed, stepCount - steps.size()));
    return 1;
  }

  /** Returns whether something has failed. */
  boolean hasFailed() {
    return error != null || steps.stream().anyMatch(step -> !step.passed());
  }

  /** Returns the report of all recorded steps. */
  DemoReport report(String demo, boolean passed) {
    return new DemoReport(demo, passed, plane, planeReason, stepCount, List.copyOf(steps), error);
  }

  /**
   * Returns a description of the requests, or throws a {@link LabException} if any of them failed.
   */
  static String requireNoFailures(List<HttpTrafficProbe.Sample> samples) {
    List<String> failures = HttpTrafficProbe.summary(samples).failures();
    if (!failures.isEmpty()) {
      throw new LabException(
          describeRequests(samples) + " (" + HttpTrafficProbe.countByCause(failures) + ")");
    }
    return describeRequests(samples);
  }

  /**
   * Describes the requests of a step that tolerates some failures. These still count as failed, as
   * they do in the report, and the text ends with their reason. Any other failure fails the step.
   */
  static String requireNoFailuresExcept(
      List<HttpTrafficProbe.Sample> samples,
      Predicate<HttpTrafficProbe.Sample> tolerated,
      String reason) {
    long failed = HttpTrafficProbe.summary(samples).failed();
    if (failed == 0
        || samples.stream().anyMatch(sample -> !sample.ok() && !tolerated.test(sample))) {
      return requireNoFailures(samples);
    }
    return "%s (%s the failed %s)"
        .formatted(describeRequests(samples), reason, failed == 1 ? "request" : "requests");
  }

  /**
   * Describes the requests, as in {@code 0 of 244 requests failed, 14 were delayed by up to 1.0 s}.
   */
  static String describeRequests(List<HttpTrafficProbe.Sample> samples) {
    LongSummaryStatistics waits =
        samples.stream()
            .filter(HttpTrafficProbe.Sample::ok)
            .mapToLong(HttpTrafficProbe.Sample::tookNanos)
            .filter(nanos -> nanos >= DELAY_THRESHOLD.toNanos())
            .summaryStatistics();
    return "%d of %d requests failed"
            .formatted(HttpTrafficProbe.summary(samples).failed(), samples.size())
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
    // Truncate at a space, because the redaction would not recognize half of a host name or
    // address.
    return line.length() <= MAX_SUMMARY_LENGTH
        ? line
        : line.substring(0, line.lastIndexOf(' ', MAX_SUMMARY_LENGTH) + 1) + "...";
  }

  private String paint(String how, String text) {
    return color ? how + text + PLAIN : text;
  }
}
