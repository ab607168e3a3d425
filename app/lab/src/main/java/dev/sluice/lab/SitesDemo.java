package dev.sluice.lab;

import static dev.sluice.lab.EcmpTestNetwork.VIP;

import dev.sluice.lab.TwoSiteNetwork.SiteNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Implements {@code sluice demo sites}. Two data centers with two directors each announce one
 * anycast address to routers that run BIRD, while a client sends requests and keeps downloads open.
 *
 * <p>The steps cut off a director, drain a site, and power off a site, and undo each of these
 * again. Each step reports how long the routers took and how many requests and downloads were lost.
 * {@link TwoSiteNetwork} builds the network, and {@link DemoLauncher} runs the steps on one thread.
 */
final class SitesDemo {
  private static final int STEPS = 7;
  private static final int BFD_MILLIS = 200;
  private static final int DOWNLOADS = 40;
  private static final int INTERVAL_MILLIS = 20;
  private static final int TIMEOUT_MILLIS = 2_000;
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private final Lab lab;
  private final DemoStepRunner output;
  private final TwoSiteNetwork sites;
  private final SiteNetwork north;
  private final List<LabDirector> directors = new ArrayList<>();
  private final List<LongLivedConnection> downloads = new ArrayList<>();

  /** The number of downloads that were running when the current step began. */
  private int running = DOWNLOADS;

  SitesDemo(Lab lab, Path launcher, DemoStepRunner output) {
    this.lab = lab;
    this.output = output;
    output.expectSteps(STEPS);
    output.print("sluice demo: two sites on this machine, built from network namespaces");
    this.sites = new TwoSiteNetwork(lab, launcher, BFD_MILLIS);
    this.north = sites.north();
  }

  /** Builds the network and starts everything but the client. */
  List<LabHost> build() {
    output.print(
        """

                         .-- north's router --- n1, n2, north-web1, north-web2   10.1.0.0/24
          client -- edge |
                         '-- south's router --- s1, s2, south-web1, south-web2   10.2.0.0/24

        Routers and directors run BIRD, with BFD at 3 x %d ms.

        The file of all four directors, without the paths of the key and of BIRD's socket:
        """
            .formatted(BFD_MILLIS));
    output.print(TwoSiteNetwork.ANYCAST.indent(4));
    List<LabHost> hosts = new ArrayList<>(List.of(sites.client(), sites.edge()));
    for (SiteNetwork site : sites.both()) {
      site.servers().forEach(server -> LabWebServer.start(server, 80, 0));
      hosts.add(site.router());
      hosts.addAll(site.directors());
      hosts.addAll(site.servers());
    }
    directors.addAll(sites.start(TwoSiteNetwork.ANYCAST));
    output.observe(directors.getLast());
    return hosts;
  }

  /** Runs all steps, and returns the exit status. */
  int run() {
    if (!output.step(lab, "Four directors announce the address", this::begin)) {
      return output.summary();
    }
    HttpTrafficProbe probe =
        HttpTrafficProbe.start(
            sites.client(),
            new HttpTrafficProbe.Plan(VIP, 80, "/", INTERVAL_MILLIS, TIMEOUT_MILLIS, 0));
    output.print(
        """

        The client begins a request every %d ms, with a timeout of %d s. If packets are lost for a
        shorter time, TCP retransmits them: the request is delayed, but it does not fail.
        """
            .formatted(INTERVAL_MILLIS, TIMEOUT_MILLIS / 1_000)
            .stripTrailing());
    output.traffic(probe);
    probe.awaitResponses(50, DEADLINE);
    output.step(lab, "A director loses power", () -> directorDies(probe));
    output.step(lab, "The director returns", () -> directorReturns(probe));
    output.step(
        lab,
        "sluice drain site north",
        () -> runSiteCommand(probe, "drain", List.of(sites.south())));
    output.step(
        lab, "sluice undrain site north", () -> runSiteCommand(probe, "undrain", sites.both()));
    output.step(lab, "Site north loses power", () -> siteLosesPower(probe));
    output.step(lab, "Site north has power again", () -> siteReturns(probe));
    return output.summary();
  }

  private String begin() {
    Duration _ =
        output.awaitShowingTraffic(
            "the routers to use all directors", sites::allDirectorsGetClients);
    awaitInSync();
    output.note("sluice status on n1:");
    output.print("");
    output.print(directors.getFirst().runCommand("status").orThrow().indent(11));
    lab.onClose("the downloads", () -> downloads.forEach(LongLivedConnection::close));
    for (int i = 0; i < DOWNLOADS; i++) {
      downloads.add(LongLivedConnection.open(sites.client(), VIP, 80));
    }
    LongLivedConnection.awaitMore(downloads, DEADLINE);
    return "%d downloads begin, %d of them from north's servers"
        .formatted(DOWNLOADS, fromNorth().size());
  }

  private void awaitInSync() {
    for (LabDirector one : directors) {
      Duration _ =
          output.awaitShowingTraffic(
              one + " to be in sync", () -> TwoSiteNetwork.isInSync(one, directors.size() - 1));
    }
  }

  /** Imitates a power loss by dropping all frames of director n1. Its processes keep running. */
  private String directorDies(HttpTrafficProbe probe) {
    long start = System.nanoTime();
    north.segment().isolate(north.directors().getFirst());
    output.note("n1 no longer sends or receives packets, but its link stays up");
    String took =
        timeUntil(
            "north's router to notice",
            start,
            () -> TwoSiteNetwork.nextHops(north.router()).equals(List.of(north.address(12))));
    return "the router removed n1 from its route after " + took + requireNoLosses(probe);
  }

  private String directorReturns(HttpTrafficProbe probe) {
    long start = System.nanoTime();
    north.segment().readmit(north.directors().getFirst());
    output.note("n1 is reachable again; its sluice and BIRD have kept running");
    String took =
        timeUntil("the routers to use all directors", start, sites::allDirectorsGetClients);
    awaitInSync();
    return "the router added n1 to its route after " + took + requireNoLosses(probe);
  }

  private String runSiteCommand(
      HttpTrafficProbe probe, String subcommand, List<SiteNetwork> carrying) {
    long start = System.nanoTime();
    output.print(
        directors.getFirst().runCommand(subcommand, "site", north.name()).orThrow().indent(11));
    String took =
        timeUntil(
            "the edge router to change its route",
            start,
            () -> sites.sitesGettingClients().equals(carrying));
    return "the edge router changed its route after " + took + requireNoLosses(probe);
  }

  private String siteLosesPower(HttpTrafficProbe probe) {
    long poweredOffNanos = sites.powerOff(north);
    long isolated = System.nanoTime();
    output.note("north's router, directors and servers no longer send or receive packets");
    String took =
        timeUntil(
            "the edge router to notice",
            poweredOffNanos,
            () -> sites.sitesGettingClients().equals(List.of(sites.south())));
    List<LongLivedConnection> lost = fromNorth();
    lost.forEach(LongLivedConnection::close);
    downloads.removeAll(lost);
    List<HttpTrafficProbe.Sample> outcomes = outcomes(probe);
    // Only a request that north's servers had accepted may fail.
    String _ =
        DemoStepRunner.requireNoFailures(
            outcomes.stream().filter(one -> one.startNanos() - isolated > 0).toList());
    return "all clients were routed to site south after "
        + took
        + describe(DemoStepRunner.describeRequests(outcomes))
        + ", all of them from north's servers";
  }

  private String siteReturns(HttpTrafficProbe probe) {
    sites.boot(north);
    long start = System.nanoTime();
    output.note("n1 and n2 start BIRD and sluice");
    String took =
        timeUntil("the routers to use all directors", start, sites::allDirectorsGetClients);
    awaitInSync();
    return "the routers used site north again after " + took + requireNoLosses(probe);
  }

  private List<LongLivedConnection> fromNorth() {
    return downloads.stream().filter(one -> one.server().startsWith(north.name())).toList();
  }

  private String timeUntil(String what, long start, BooleanSupplier condition) {
    Duration _ = output.awaitShowingTraffic(what, condition);
    return DemoStepRunner.seconds(Duration.ofNanos(System.nanoTime() - start));
  }

  /**
   * Returns a description of the step's requests and downloads, and fails if any of them was lost.
   */
  private String requireNoLosses(HttpTrafficProbe probe) {
    return describe(DemoStepRunner.requireNoFailures(outcomes(probe)));
  }

  /**
   * Waits for the outcomes of the requests so far. Fails if one of the remaining downloads has
   * stopped.
   */
  private List<HttpTrafficProbe.Sample> outcomes(HttpTrafficProbe probe) {
    LongLivedConnection.awaitMore(downloads, DEADLINE);
    probe.awaitResponses(50, DEADLINE);
    return output.outcomes();
  }

  private String describe(String requests) {
    int before = running;
    running = downloads.size();
    return "; %s; %d of %d downloads lost".formatted(requests, before - running, before);
  }
}
