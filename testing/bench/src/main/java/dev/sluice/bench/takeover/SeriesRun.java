package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.takeover.FailureClassifier.Finding;
import dev.sluice.bench.takeover.Series.Action;
import dev.sluice.bench.takeover.Series.Step;
import dev.sluice.bench.takeover.Tally.Failure;
import dev.sluice.bench.takeover.Tally.Outcome;
import dev.sluice.lab.Await;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Runs one {@link Series} of the pairwise test in its own lab. It builds the network, the servers
 * and the directors, and keeps the clients running from the first event to the last. After each
 * event, {@link FailureClassifier} classifies the failed requests. If there are findings, the logs
 * are saved.
 *
 * <p>{@link PairwiseBench} calls the class on the main thread, while the traffic runs on the {@link
 * TrafficLoop}.
 */
final class SeriesRun {
  /** After each event the clients make so many requests, which takes a little over a second. */
  private static final int REQUESTS_AFTER_EVENT = 1200;

  /** Some problems stay in {@code status} for 30 s after their cause. */
  private static final Duration TROUBLE_DEADLINE = Duration.ofSeconds(40);

  private static final Duration SYNC_DEADLINE = Duration.ofSeconds(3);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  final FailureClassifier classifier;

  /** The folder that gets the logs after a finding. */
  final Path evidence;

  int events;

  private final Lab lab;
  private final Series series;
  private final List<Service> services;
  private final Timeline timeline = new Timeline();
  private final List<Tally> tallies = new ArrayList<>();
  private final TrafficLoop loop;
  private final MixedLoad load;
  private final PairController pair;
  private final EventInjector applier;

  /** Builds everything in a lab, which also removes it. */
  SeriesRun(BenchRun run, Lab lab, Series series, List<Service> services) {
    this.lab = lab;
    this.series = series;
    evidence = run.root().resolve(".build/pairwise").resolve(lab.prefix());
    this.services = services;
    var network = new Network(lab, List.of(Family.values()));
    loop = network.connectClients();
    load = new MixedLoad(loop, services);
    var servers = new ServerFarm(network, loop, services, run.root());
    pair =
        PairController.ofSluice(
            network,
            run.launcher(),
            (key, weight) -> ClusterFile.text(series.directors(), services, key, weight));
    // The daemons end before the optimizing JIT compiler pays off, and it would occupy a processor.
    Stream.of(pair.master, pair.backup)
        .forEach(director -> director.environment("SLUICE_JAVA_OPTS", "-XX:TieredStopAtLevel=1"));
    applier = new EventInjector(network, pair, servers, timeline);
    classifier = new FailureClassifier(pair, load, timeline);
  }

  int requests() {
    return loop.call(() -> tallies.stream().mapToInt(Tally::requests).sum());
  }

  /** Prints a row for each event. A pair that does not get where an event leads is a finding. */
  void play(Table table) {
    try {
      if (series.steps().getFirst().action() != Action.COLD_START) {
        applier.startBoth();
        tallies.add(loop.call(load::start));
        awaitRequests();
      }
      series.steps().forEach(step -> play(step, table));
      finish();
    } catch (LabException e) {
      classifier.findings.add(
          new Finding("the series could not go on", String.valueOf(e.getMessage())));
      classifier.classifyRequests(takeFailures());
      classifier.classifyProblems();
    }
    keepEvidence();
  }

  private void play(Step step, Table table) {
    if (step.loss()) {
      applier.beginLoss();
    }
    long start = System.nanoTime();
    timeline.record(step);
    if (step.action() == Action.COLD_START) {
      // Clients cannot expect an answer before a director has the VIP, but from then on they can.
      applier.apply(step);
      tallies.add(loop.call(load::start));
    } else {
      tallies.add(loop.call(load::nextTally));
      applier.apply(step);
    }
    long applied = System.nanoTime();
    awaitRequests();
    if (step.loss()) {
      applier.endLoss();
    }
    if (classifier.findings.isEmpty()) {
      // The next event must not rescue a request that hangs. A run that has failed need not wait.
      awaitOutcomes(applied);
    }
    events++;
    List<Failure> failures = takeFailures();
    int before = classifier.findings.size();
    classifier.classifyRequests(failures);
    int faults = classifier.findings.size() - before;
    keepEvidence(); // already now, as the run may be interrupted
    Tally tally = tallies.getLast();
    table.row(
        step.number(),
        step.title(),
        (System.nanoTime() - start) / 1e9,
        loop.call(tally::requests),
        failures.size() - faults,
        faults,
        loop.call(() -> tally.maxPauseNanos / TrafficLoop.MILLISECOND));
  }

  private void awaitRequests() {
    int enough = requests() + REQUESTS_AFTER_EVENT;
    await("further requests", () -> requests() >= enough);
  }

  /**
   * Waits for the requests that began before a time, unless their failure would be a known case.
   */
  private void awaitOutcomes(long nanos) {
    await(
        "the requests to end",
        () ->
            loop.call(() -> pending(nanos)).stream()
                .allMatch(failure -> KnownCase.of(failure, timeline).isPresent()));
  }

  private List<Failure> pending(long nanos) {
    return load.clients().stream()
        .filter(client -> client.isWaitingSince(nanos))
        .map(client -> client.failure(Outcome.TIMED_OUT, "no answer"))
        .toList();
  }

  /** Removes the failures so far from the tallies. */
  private List<Failure> takeFailures() {
    return loop.call(
        () -> tallies.stream().flatMap(tally -> tally.takeFailures().stream()).toList());
  }

  private void finish() {
    loop.execute(load::stop);
    await("the connections to end", () -> loop.call(load::isIdle));
    classifier.classifyRequests(takeFailures());
    for (Service service : services) {
      if (loop.call(() -> tallies.stream().allMatch(tally -> tally.cell(service).answered == 0))) {
        classifier.findings.add(new Finding("no request was answered, " + service, ""));
      }
    }
    // Traffic has ended, but the last FINs and their copies may be under way.
    pollWhile(classifier::seesStaleEntries, SYNC_DEADLINE);
    classifier.classifyEntries();
    pollWhile(
        classifier::seesTrouble, classifier.findings.isEmpty() ? TROUBLE_DEADLINE : Duration.ZERO);
    classifier.classifyProblems();
  }

  private static void pollWhile(BooleanSupplier condition, Duration deadline) {
    long end = System.nanoTime() + deadline.toNanos();
    while (System.nanoTime() - end < 0 && condition.getAsBoolean()) {
      BenchRun.sleep(POLL_INTERVAL);
    }
  }

  private static void await(String what, BooleanSupplier condition) {
    Duration _ = Await.until(what, Lab.AWAIT_TIMEOUT, condition);
  }

  /** Copies the findings, the file and the daemons' logs out of the lab, if there are findings. */
  private void keepEvidence() {
    if (classifier.findings.isEmpty()) {
      return;
    }
    try (Stream<Path> logs = Files.list(lab.folder("logs"))) {
      Files.createDirectories(evidence);
      for (Path file : Stream.concat(logs, Stream.of(pair.master.configurationFile())).toList()) {
        Files.copy(file, evidence.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
      }
      List<String> all =
          classifier.findings.stream().map(each -> each.summary() + "\n" + each.details()).toList();
      Files.writeString(evidence.resolve("findings.txt"), String.join("\n\n", all) + "\n");
    } catch (IOException e) {
      throw new UncheckedIOException("cannot keep the logs in " + evidence, e);
    }
  }
}
