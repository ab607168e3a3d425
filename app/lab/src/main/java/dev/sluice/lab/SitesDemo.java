package dev.sluice.lab;

import static dev.sluice.lab.Fabric.VIP;

import dev.sluice.lab.DemoOutput.EbpfFeature;
import dev.sluice.lab.TwoSites.Place;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Two sites of two directors each carry one address behind routers with BIRD, while a client never
 * stops requesting and downloading. A director dies, a site is drained, a site goes dark and
 * returns.
 */
final class SitesDemo {
  private static final int STEPS = 7;
  private static final int BFD_MILLIS = 200;
  private static final int DOWNLOADS = 40;
  private static final int INTERVAL_MILLIS = 20;
  private static final int TIMEOUT_MILLIS = 2_000;
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private final Lab lab;
  private final DemoOutput output;
  private final TwoSites sites;
  private final Place north;
  private final List<Director> directors = new ArrayList<>();
  private final List<LastingConnection> downloads = new ArrayList<>();

  /** The downloads that ran when the step began. */
  private int running = DOWNLOADS;

  SitesDemo(Lab lab, Path launcher, DemoOutput output) {
    this.lab = lab;
    this.output = output;
    output.expectSteps(STEPS);
    output.say("sluice demo: two sites on this machine, built from network namespaces");
    this.sites = new TwoSites(lab, launcher, BFD_MILLIS);
    this.north = sites.north();
  }

  /** Builds the network and starts everything but the client. */
  List<Host> build() {
    output.say(
        """

                         .-- north's router --- n1, n2, north-web1, north-web2   10.1.0.0/24
          client -- edge |
                         '-- south's router --- s1, s2, south-web1, south-web2   10.2.0.0/24

        Routers and directors run BIRD, with BFD at 3 x %d ms.

        The file of all four directors, without the paths of the key and of BIRD's socket:
        """
            .formatted(BFD_MILLIS));
    output.say(TwoSites.ANYCAST.indent(4));
    List<Host> hosts = new ArrayList<>(List.of(sites.client(), sites.edge()));
    for (Place place : sites.both()) {
      place.servers().forEach(server -> WebServer.start(server, 80, 0));
      hosts.add(place.router());
      hosts.addAll(place.directors());
      hosts.addAll(place.servers());
    }
    directors.addAll(sites.start(TwoSites.ANYCAST));
    output.observe(directors.getLast());
    return hosts;
  }

  /** Plays it, and returns the exit status. */
  int run() {
    if (!output.step(
        lab, "Four directors announce the address", EbpfFeature.CONNECTION_SYNC, this::begin)) {
      return output.summary();
    }
    Probe probe =
        Probe.start(
            sites.client(), new Probe.Plan(VIP, 80, "/", INTERVAL_MILLIS, TIMEOUT_MILLIS, 0));
    output.say(
        """

        The client begins a request every %d ms, with a timeout of %d s. If packets are lost for a
        shorter time, TCP retransmits them: the request is delayed, but it does not fail.
        """
            .formatted(INTERVAL_MILLIS, TIMEOUT_MILLIS / 1_000)
            .stripTrailing());
    output.traffic(probe);
    probe.awaitAnswers(50, DEADLINE);
    output.step(lab, "A director loses power", () -> directorDies(probe));
    output.step(lab, "The director returns", () -> directorReturns(probe));
    output.step(
        lab, "sluice drain site north", () -> order(probe, "drain", List.of(sites.south())));
    output.step(lab, "sluice undrain site north", () -> order(probe, "undrain", sites.both()));
    output.step(lab, "Site north loses power", () -> goesDark(probe));
    output.step(lab, "Site north has power again", () -> returns(probe));
    return output.summary();
  }

  private String begin() {
    Duration _ = output.watch("the routers to use all directors", sites::allCarry);
    output.requireConnectionSync();
    awaitInStep();
    output.note("sluice status on n1:");
    output.say("");
    output.say(directors.getFirst().verb("status").orThrow().indent(11));
    lab.onClose("the downloads", () -> downloads.forEach(LastingConnection::close));
    for (int i = 0; i < DOWNLOADS; i++) {
      downloads.add(LastingConnection.open(sites.client(), VIP, 80));
    }
    LastingConnection.awaitMore(downloads, DEADLINE);
    return "%d downloads begin, %d of them from north's servers"
        .formatted(DOWNLOADS, fromNorth().size());
  }

  private void awaitInStep() {
    for (Director one : directors) {
      Duration _ =
          output.watch(one + " to be in sync", () -> TwoSites.inStep(one, directors.size() - 1));
    }
  }

  private String directorDies(Probe probe) {
    long start = System.nanoTime();
    north.segment().isolate(north.directors().getFirst());
    output.note("n1 no longer sends or receives packets, but its link stays up");
    String took =
        until(
            "north's router to notice",
            start,
            () -> TwoSites.nextHops(north.router()).equals(List.of(north.address(12))));
    return "the router removed n1 from its route after " + took + cost(probe);
  }

  private String directorReturns(Probe probe) {
    long start = System.nanoTime();
    north.segment().readmit(north.directors().getFirst());
    output.note("n1 is reachable again; its sluice and BIRD have kept running");
    String took = until("the routers to use all directors", start, sites::allCarry);
    awaitInStep();
    return "the router added n1 to its route after " + took + cost(probe);
  }

  private String order(Probe probe, String verb, List<Place> carrying) {
    long start = System.nanoTime();
    output.say(directors.getFirst().verb(verb, "site", north.name()).orThrow().indent(11));
    String took =
        until(
            "the edge router to change its route", start, () -> sites.carrying().equals(carrying));
    return "the edge router changed its route after " + took + cost(probe);
  }

  private String goesDark(Probe probe) {
    long dark = sites.powerOff(north);
    long isolated = System.nanoTime();
    output.note("north's router, directors and servers no longer send or receive packets");
    String took =
        until(
            "the edge router to notice",
            dark,
            () -> sites.carrying().equals(List.of(sites.south())));
    List<LastingConnection> lost = fromNorth();
    lost.forEach(LastingConnection::close);
    downloads.removeAll(lost);
    List<Probe.Sample> outcomes = outcomes(probe);
    // Only a request that north's servers had accepted may fail.
    String _ =
        DemoOutput.noneFailed(
            outcomes.stream().filter(one -> one.startNanos() - isolated > 0).toList());
    return "all clients were routed to site south after "
        + took
        + describe(DemoOutput.requests(outcomes))
        + ", all of them from north's servers";
  }

  private String returns(Probe probe) {
    sites.boot(north);
    long start = System.nanoTime();
    output.note("n1 and n2 start BIRD and sluice");
    String took = until("the routers to use all directors", start, sites::allCarry);
    awaitInStep();
    return "the routers used site north again after " + took + cost(probe);
  }

  private List<LastingConnection> fromNorth() {
    return downloads.stream().filter(one -> one.server().startsWith(north.name())).toList();
  }

  private String until(String what, long start, BooleanSupplier condition) {
    Duration _ = output.watch(what, condition);
    return DemoOutput.seconds(Duration.ofNanos(System.nanoTime() - start));
  }

  /** Fails if a request or a download did. */
  private String cost(Probe probe) {
    return describe(DemoOutput.noneFailed(outcomes(probe)));
  }

  /** Waits for the fate of the requests so far; fails unless all downloads that can go on do. */
  private List<Probe.Sample> outcomes(Probe probe) {
    LastingConnection.awaitMore(downloads, DEADLINE);
    probe.awaitAnswers(50, DEADLINE);
    return output.outcomes();
  }

  private String describe(String requests) {
    int before = running;
    running = downloads.size();
    return "; %s; %d of %d downloads lost".formatted(requests, before - running, before);
  }
}
