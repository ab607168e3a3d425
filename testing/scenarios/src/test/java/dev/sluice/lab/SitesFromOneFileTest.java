package dev.sluice.lab;

import static dev.sluice.lab.EcmpTestNetwork.VIP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.TwoSiteNetwork.SiteNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * The two files of docs/how-to/sites.md, under a client that never stops. Each test prints how long
 * new clients took to leave a dark site.
 */
@Tag("netns")
@Tag("xdp")
@Tag("rest")
@ExtendWith(LabExtension.class)
@Isolated("the files have the default timers of VRRP and health checks")
class SitesFromOneFileTest {
  /** Of the power cut, for a measurement. */
  private static final int ROUNDS = Integer.getInteger("sluice.sites.rounds", 0);

  /** A measurement has the interval of announce-config; a busy machine must not look dead. */
  private static final int BFD_MILLIS = ROUNDS > 0 ? 100 : 1_000;

  private static final int INTERVAL_MILLIS = 20;
  private static final int TIMEOUT_MILLIS = 10_000;
  private static final String NAME = "www.example.com";

  /** A request that takes so long has had to repeat its SYN. */
  private static final Duration RETRANSMISSION = Duration.ofSeconds(1);

  private final List<LongLivedConnection> downloads = new ArrayList<>();
  private Lab lab;
  private TwoSiteNetwork sites;
  private SiteNetwork north;
  private SiteNetwork south;
  private List<LabDirector> directors;
  private HttpTrafficProbe probe;

  @BeforeEach
  void needsTools() {
    Requirements.tool("bird", "bird2");
    Requirements.tool("nft", "nftables");
  }

  /** North's web servers do not run yet. */
  private void build(Lab in) {
    lab = in;
    LabExtension.spareCompiler(lab);
    SyncKey.writeTo(lab.folder("etc").resolve("sync.key"));
    sites = new TwoSiteNetwork(lab, Requirements.launcher(), BFD_MILLIS);
    north = sites.north();
    south = sites.south();
    serve(south);
    lab.onClose("the downloads", () -> downloads.forEach(LongLivedConnection::close));
  }

  @Test
  void anycast(Lab lab) throws IOException {
    assertThat(blocks("conf").getFirst()).isEqualTo(TwoSiteNetwork.ANYCAST);
    build(lab);
    directors = sites.start(TwoSiteNetwork.ANYCAST);
    lab.await("north's routes", () -> TwoSiteNetwork.nextHops(north.router()).size() == 2);
    // Only north's own router still sends clients to north's directors.
    assertBorrowing(north.router(), VIP);
    endBorrowingWithABrokenTunnel();
    lab.await("all directors to get clients", sites::allDirectorsGetClients);
    probe = HttpTrafficProbe.start(sites.client(), plan(VIP));
    awaitServedBy(north, south);
    // Their packets cross to the other site's servers in the drain, and after it.
    download(VIP, 20);

    succeeds("drain", "site", "north", "--wait");
    awaitNorth("DRAINED");
    awaitServedBy(south);
    download(VIP, 20);
    succeeds("undrain", "site", "north");
    awaitServedBy(north, south);

    for (int i = 0; i < Math.max(1, ROUNDS); i++) {
      leaveNorth("anycast", sites.powerOff(north));
      download(VIP, 20);
      sites.boot(north);
      lab.await("all directors to get clients", sites::allDirectorsGetClients);
      awaitServedBy(north, south);
    }
  }

  @Test
  void dnsFailover(Lab lab) throws IOException {
    Requirements.tool("gdnsd", "gdnsd");
    Requirements.tool("dig", "bind9-dnsutils");
    String file = blocks("conf").get(1);
    assertThat(file.lines()).hasSizeLessThanOrEqualTo(40);
    build(lab);
    for (SiteNetwork place : sites.both()) {
      place.servers().forEach(server -> server.hideVip(place.address(10)));
      place.directors().forEach(director -> director.sysctl("net.ipv4.ip_forward", "1"));
    }
    directors = sites.start(file);
    directors.getFirst().awaitMaster("web", north.address(10));
    assertBorrowing(sites.client(), north.address(10));
    endBorrowing();
    var dns =
        new Gdnsd(sites, blocks("text").getFirst(), match("`(www \\d+ DYNA .*?)`").getFirst());
    probe = HttpTrafficProbe.start(sites.client(), plan(NAME), dns::resolve);
    awaitServedBy(north);
    download(north.address(10), 2);

    succeeds("drain", "site", "north");
    awaitNorth("DRAINED");
    awaitServedBy(south);
    endNorthsDownloads();
    succeeds("drain", "site", "north", "--wait");
    download(south.address(10), 2);
    succeeds("undrain", "site", "north");
    awaitServedBy(north);

    for (int i = 0; i < Math.max(1, ROUNDS); i++) {
      long dark = sites.powerOff(north);
      lab.await("gdnsd to notice", () -> dns.answer(NAME).equals(south.address(10)));
      System.out.println("gdnsd noticed after " + DemoStepRunner.seconds(since(dark)));
      leaveNorth("DNS", dark);
      sites.boot(north);
      awaitServedBy(north);
    }
  }

  private static void serve(SiteNetwork place) {
    place.servers().forEach(server -> LabWebServer.start(server, 80, 0));
  }

  /** South's servers answer north's clients while north's own are down. */
  private void assertBorrowing(LabHost client, String address) {
    awaitNorth("BORROWING");
    for (LabDirector one : directors.subList(0, 2)) {
      one.awaitReal(north.address(21), "down");
      one.awaitReal(north.address(22), "down");
    }
    HttpTrafficProbe.Summary borrowed = HttpTrafficProbe.runSequentially(client, address, 80, 20);
    assertThat(borrowed.failures()).isEmpty();
    assertThat(borrowed.perServer().keySet()).allMatch(server -> server.startsWith("south"));
  }

  private void endBorrowing() {
    serve(north);
    awaitNorth("SERVING");
    awaitHealth();
  }

  /** South's servers go back into reserve, where only a probe can notice the broken tunnel. */
  private void endBorrowingWithABrokenTunnel() {
    LabHost server = south.servers().getFirst();
    server.exec(
        "nft",
        "add table ip wall; add chain ip wall in { type filter hook input priority 0; }; add rule ip wall in ip protocol 4 drop");
    endBorrowing();
    awaitProblems(
        directors.getFirst(),
        "reserve_server_unusable: .* tunnel to 10.2.0.21 .in another site. gets no reply.*");
    server.exec("nft", "delete table ip wall");
    directors.forEach(director -> awaitProblems(director, ""));
  }

  /** Waits until all of a director's problems together, each as "code: summary", match. */
  private static void awaitProblems(LabDirector director, String regex) {
    Supplier<String> problems =
        () ->
            director.query("status").get("problems").items().stream()
                .map(problem -> problem.get("code").text() + ": " + problem.get("summary").text())
                .collect(Collectors.joining("\n"));
    Await.until(
        "the problems '" + regex + "'",
        Lab.AWAIT_TIMEOUT,
        () -> problems.get().matches(regex),
        problems);
  }

  /** Waits until south's status shows north in this state, and south serving. */
  private void awaitNorth(String state) {
    LabDirector far = directors.getLast();
    Pattern lines = Pattern.compile("\n +south +SERVING .*\n +north +" + state);
    Await.until(
        "north to be " + state,
        Lab.AWAIT_TIMEOUT,
        () -> lines.matcher(far.runCommand("status").out()).find(),
        () -> far.runCommand("status").out());
  }

  private static List<String> blocks(String language) throws IOException {
    return match("(?s)```" + language + "\n(.*?)```");
  }

  private static List<String> match(String regex) throws IOException {
    String page = Files.readString(Requirements.repository().resolve("docs/how-to/sites.md"));
    return Pattern.compile(regex).matcher(page).results().map(found -> found.group(1)).toList();
  }

  private static HttpTrafficProbe.Plan plan(String host) {
    return new HttpTrafficProbe.Plan(host, 80, "/", INTERVAL_MILLIS, TIMEOUT_MILLIS, 0);
  }

  private static Duration since(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }

  private void succeeds(String... words) {
    ExternalCommand.Result result = directors.getLast().runCommand(words);
    assertThat(result.status()).as(result.err()).isZero();
  }

  /** Waits until all are in sync, and either site could take over. */
  private void awaitHealth() {
    directors.forEach(one -> lab.await("all to meet", () -> TwoSiteNetwork.isInSync(one, 3)));
    for (SiteNetwork place : sites.both()) {
      directors
          .getFirst()
          .awaitOutput("drain site " + place.name() + " --dry-run", "would be drained");
    }
  }

  private void download(String address, int count) {
    for (int i = 0; i < count; i++) {
      downloads.add(LongLivedConnection.open(sites.client(), address, 80));
    }
    LongLivedConnection.awaitMore(downloads, Lab.AWAIT_TIMEOUT);
  }

  private void endNorthsDownloads() {
    List<LongLivedConnection> north =
        downloads.stream().filter(one -> one.server().startsWith("north")).toList();
    north.forEach(LongLivedConnection::close);
    downloads.removeAll(north);
  }

  /** Waits until these sites serve the requests; none may have failed, nor may a download. */
  private void awaitServedBy(SiteNetwork... these) {
    awaitAnswersOf(these);
    LongLivedConnection.awaitMore(downloads, Lab.AWAIT_TIMEOUT);
    assertThat(HttpTrafficProbe.summary(probe.awaitOutcomes(Lab.AWAIT_TIMEOUT)).failures())
        .isEmpty();
  }

  private void awaitAnswersOf(SiteNetwork... these) {
    List<String> names = List.of(these).stream().map(SiteNetwork::name).toList();
    lab.await(
        "answers of " + names,
        () -> {
          long from = System.nanoTime();
          probe.awaitResponses(40, Lab.AWAIT_TIMEOUT);
          return HttpTrafficProbe.summary(probe.samples(from)).perServer().keySet().stream()
              .map(server -> server.substring(0, server.indexOf('-')))
              .distinct()
              .toList()
              .equals(names);
        });
  }

  /** Waits for south alone, and prints when the last request began that north delayed or lost. */
  private void leaveNorth(String how, long dark) {
    endNorthsDownloads();
    awaitAnswersOf(south);
    long last =
        probe.awaitOutcomes(Lab.AWAIT_TIMEOUT).stream()
            .filter(one -> !one.ok() || one.tookNanos() >= RETRANSMISSION.toNanos())
            .mapToLong(one -> one.startNanos() - dark)
            .max()
            .orElse(0);
    System.out.printf("%s: new clients left north after %.2f s%n", how, last / 1e9);
    awaitNorth("UNREACHABLE");
    awaitProblems(
        directors.getLast(), "peer_down: site north is unreachable: .*, and its servers fail .*");
    awaitServedBy(south);
  }
}
