package dev.sluice.lab;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A client that asks by HTTP, with a fresh TCP connection each time, and what each request came to.
 * With an interval the requests start on a fixed schedule whether or not earlier ones were
 * answered, as those of independent users do.
 */
public final class Probe {
  private final Plan plan;
  private final LabThreads threads;
  private final List<Sample> samples = new ArrayList<>();

  /** The numbers of the requests that are under way. */
  private final TreeSet<Long> pending = new TreeSet<>();

  /** The requests that were begun, and the samples that {@link #awaitOutcomes} has returned. */
  private long begun;

  private int returned;

  private Probe(Plan plan, LabThreads threads) {
    this.plan = plan;
    this.threads = threads;
  }

  /**
   * How to ask.
   *
   * @param address one, or several with commas between, which are asked in turn
   * @param intervalMillis time between two requests; 0: each waits for the one before
   * @param timeoutMillis to connect, and then for each read
   * @param count how many; 0: for ever
   */
  public record Plan(
      String address, int port, String path, int intervalMillis, int timeoutMillis, int count) {}

  /**
   * One request. {@code server} is null when it failed, and {@code detail} then says why; else it
   * is the client's address as the server saw it.
   */
  public record Sample(
      long startNanos, long tookNanos, @Nullable String server, String detail, long bytes) {
    /** Whether a whole answer came. */
    public boolean ok() {
      return server != null;
    }

    /**
     * Whether it may have been inside a server that was killed in this span of time: it was under
     * way then, and its connection was closed or reset, rather than refused or unanswered.
     */
    public boolean diedWithServer(long fromNanos, long toNanos) {
      return !ok()
          && !detail.startsWith(ProbeClient.REFUSED)
          && !detail.startsWith(ProbeClient.TIMEOUT)
          && startNanos - toNanos < 0
          && endNanos() - fromNanos > 0;
    }

    /** When its outcome was known. */
    public long endNanos() {
      return startNanos + tookNanos;
    }
  }

  /** The results of a span of time. */
  public record Summary(
      int requests,
      int failed,
      Map<String, Integer> perServer,
      Duration longestGap,
      List<String> failures) {
    @Override
    public String toString() {
      return "%d of %d requests failed%s; answers by server: %s; longest gap: %d ms"
          .formatted(
              failed,
              requests,
              failed == 0 ? "" : " (" + countByCause(failures) + ")",
              perServer,
              longestGap.toMillis());
    }
  }

  /** Summarizes failures as in {@code 12 x timeout: Read timed out, 1 x Connection reset}. */
  static String countByCause(List<String> failures) {
    var counts = new TreeMap<String, Integer>();
    failures.forEach(cause -> counts.merge(cause, 1, Integer::sum));
    return counts.entrySet().stream()
        .sorted(Map.Entry.<String, Integer>comparingByValue().reversed())
        .map(entry -> entry.getValue() + " x " + entry.getKey())
        .collect(Collectors.joining(", "));
  }

  /** Starts one on {@code host}. */
  public static Probe start(Host host, Plan plan) {
    return start(host, plan, UnaryOperator.identity());
  }

  /** The same for a plan with a host name, which {@code resolver} is asked for at each request. */
  static Probe start(Host host, Plan plan, UnaryOperator<String> resolver) {
    var probe = new Probe(plan, host.threads("probe"));
    probe.threads.start(() -> probe.ask(new ProbeClient(plan, resolver)));
    return probe;
  }

  private void ask(ProbeClient client) throws InterruptedException {
    long next = System.nanoTime();
    for (long i = 0; (plan.count() == 0 || i < plan.count()) && !killed(); i++) {
      long number = i;
      if (plan.intervalMillis() == 0) {
        begin(number);
        add(number, client.request(number));
      } else {
        LabThreads.pauseUntil(next);
        next += TimeUnit.MILLISECONDS.toNanos(plan.intervalMillis());
        begin(number);
        threads.start(() -> add(number, client.request(number)));
      }
    }
  }

  private synchronized void begin(long number) {
    pending.add(number);
    begun = number + 1;
  }

  private synchronized void add(long number, Sample sample) {
    pending.remove(number);
    // A request that was under way at the kill has no outcome.
    if (!killed()) {
      samples.add(sample);
      threads.say(sample.toString());
    }
  }

  private static boolean killed() {
    return Thread.currentThread().isInterrupted();
  }

  /** Sends {@code count} requests one after the other and returns what they came to. */
  public static Summary sequence(Host host, String address, int port, int count) {
    Probe probe = start(host, new Plan(address, port, "/", 0, 30_000, count));
    probe.awaitDone(Duration.ofSeconds(180 + count));
    return probe.summary(Long.MIN_VALUE);
  }

  /** Waits until a probe with a count has finished. */
  public void awaitDone(Duration deadline) {
    Await.until(
        plan.count() + " finished requests",
        deadline,
        () -> samples(Long.MIN_VALUE).size() == plan.count(),
        threads::log);
  }

  /**
   * Waits until each request that has begun is answered or has failed, and returns all that have
   * finished since the last call. No failure can therefore fall between two calls.
   */
  public List<Sample> awaitOutcomes(Duration deadline) {
    long limit = begun();
    Await.until(
        "the pending requests",
        deadline,
        () -> hasFinished(limit),
        () -> summary(Long.MIN_VALUE).toString());
    synchronized (this) {
      List<Sample> news = List.copyOf(samples.subList(returned, samples.size()));
      returned = samples.size();
      return news;
    }
  }

  private synchronized long begun() {
    return begun;
  }

  private synchronized boolean hasFinished(long limit) {
    return pending.headSet(limit).isEmpty();
  }

  /** Ends it; its results stay. */
  public void kill() {
    threads.kill();
  }

  /**
   * All finished requests that started at or after {@code sinceNanos}, in the order they started.
   */
  public synchronized List<Sample> samples(long sinceNanos) {
    List<Sample> since = new ArrayList<>();
    for (Sample sample : samples) {
      if (sinceNanos == Long.MIN_VALUE || sample.startNanos() - sinceNanos >= 0) {
        since.add(sample);
      }
    }
    since.sort(Comparator.comparingLong(Sample::startNanos));
    return since;
  }

  /** The results of the requests started since {@code sinceNanos}; {@code Long.MIN_VALUE}: all. */
  public Summary summary(long sinceNanos) {
    return summary(samples(sinceNanos));
  }

  /**
   * The results of these requests. The longest gap is the longest time without an answered request,
   * between the ends of two answers, as a user notices it.
   */
  public static Summary summary(List<Sample> samples) {
    var perServer = new TreeMap<String, Integer>();
    List<String> failures = new ArrayList<>();
    long gap = 0;
    long last = Long.MIN_VALUE;
    List<Sample> byEnd = new ArrayList<>(samples);
    byEnd.sort(Comparator.comparingLong(Sample::endNanos));
    for (Sample sample : byEnd) {
      String server = sample.server();
      if (server == null) {
        failures.add(sample.detail());
        continue;
      }
      perServer.merge(server, 1, Integer::sum);
      if (last != Long.MIN_VALUE) {
        gap = Math.max(gap, sample.endNanos() - last);
      }
      last = sample.endNanos();
    }
    return new Summary(samples.size(), failures.size(), perServer, Duration.ofNanos(gap), failures);
  }

  /** Waits until {@code count} further requests were answered. */
  public void awaitAnswers(int count, Duration deadline) {
    long now = System.nanoTime();
    Await.until(
        count + " answered requests",
        deadline,
        () -> samples(now).stream().filter(Sample::ok).count() >= count,
        () -> summary(now).toString());
  }
}
