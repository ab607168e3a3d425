package dev.sluice.lab;

import static dev.sluice.lab.Fabric.VIP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.TwoSites.Place;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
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
@Isolated("VRRP and BFD have their real timers")
class SitesFromOneFileTest {
  private static final int BFD_MILLIS = 200;
  private static final int INTERVAL_MILLIS = 20;
  private static final int TIMEOUT_MILLIS = 10_000;
  private static final String NAME = "www.example.com";

  /** A request that takes so long has had to repeat its SYN. */
  private static final Duration RETRANSMISSION = Duration.ofSeconds(1);

  private final List<LastingConnection> downloads = new ArrayList<>();
  private Lab lab;
  private TwoSites sites;
  private Place north;
  private Place south;
  private List<Director> directors;
  private Probe probe;

  @BeforeEach
  void needsTools() {
    Requirements.tool("bird", "bird2");
  }

  private void build(Lab in) {
    lab = in;
    SyncKey.writeTo(lab.folder("etc").resolve("sync.key"));
    sites = new TwoSites(lab, Requirements.launcher(), BFD_MILLIS);
    north = sites.north();
    south = sites.south();
    sites.both().forEach(place -> place.servers().forEach(web -> WebServer.start(web, 80, 0)));
    lab.onClose("the downloads", () -> downloads.forEach(LastingConnection::close));
  }

  @Test
  void anycast(Lab lab) throws IOException {
    assertThat(blocks("conf").getFirst()).isEqualTo(TwoSites.ANYCAST);
    build(lab);
    directors = sites.start(TwoSites.ANYCAST);
    lab.await("all directors to get clients", sites::allCarry);
    awaitHealth();
    probe = Probe.start(sites.client(), plan(VIP));
    download(VIP, 20);
    awaitServedBy(north, south);

    succeeds("drain", "site", "north", "--wait");
    awaitServedBy(south);
    download(VIP, 10);
    succeeds("undrain", "site", "north");
    awaitServedBy(north, south);

    // Its directors run on, and its routers keep their routes.
    sites.cutOff(north);
    assertThat(timeToLeaveNorth("anycast, uplink", System.nanoTime())).isLessThan(seconds(3));
    awaitNorthAlone();
    download(VIP, 20);
    sites.reconnect(north);
    awaitServedBy(north, south);
    awaitHealth();

    assertThat(timeToLeaveNorth("anycast, power", sites.powerOff(north))).isLessThan(seconds(3));
    sites.boot(north);
    lab.await("all directors to get clients", sites::allCarry);
    awaitServedBy(north, south);
  }

  @Test
  void dnsFailover(Lab lab) throws IOException {
    Requirements.tool("gdnsd", "gdnsd");
    Requirements.tool("dig", "bind9-dnsutils");
    String file = blocks("conf").get(1);
    assertThat(file.lines()).hasSizeLessThanOrEqualTo(40);
    build(lab);
    for (Place place : sites.both()) {
      place.servers().forEach(server -> server.hideVip(place.address(10)));
      place.directors().forEach(director -> director.sysctl("net.ipv4.ip_forward", "1"));
    }
    directors = sites.start(file);
    awaitHealth();
    var dns =
        new Gdnsd(sites, blocks("text").getFirst(), match("`(www \\d+ DYNA .*?)`").getFirst());
    probe = Probe.start(sites.client(), plan(NAME), dns::resolve);
    awaitServedBy(north);
    download(north.address(10), 2);

    succeeds("drain", "site", "north");
    awaitServedBy(south);
    endNorthsDownloads();
    succeeds("drain", "site", "north", "--wait");
    download(south.address(10), 2);
    succeeds("undrain", "site", "north");
    awaitServedBy(north);

    long dark = sites.powerOff(north);
    lab.await("gdnsd to notice", () -> dns.answer(NAME).equals(south.address(10)));
    System.out.println("gdnsd noticed after " + DemoOutput.seconds(since(dark)));
    assertThat(timeToLeaveNorth("DNS, power", dark)).isLessThan(seconds(20));
    sites.boot(north);
    awaitServedBy(north);
  }

  private static List<String> blocks(String language) throws IOException {
    return match("(?s)```" + language + "\n(.*?)```");
  }

  private static List<String> match(String regex) throws IOException {
    String page = Files.readString(Requirements.repository().resolve("docs/how-to/sites.md"));
    return Pattern.compile(regex).matcher(page).results().map(found -> found.group(1)).toList();
  }

  private static Probe.Plan plan(String host) {
    return new Probe.Plan(host, 80, "/", INTERVAL_MILLIS, TIMEOUT_MILLIS, 0);
  }

  private static Duration seconds(int count) {
    return Duration.ofSeconds(count);
  }

  private static Duration since(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }

  private void succeeds(String... words) {
    Command.Result result = directors.getLast().verb(words);
    assertThat(result.status()).as(result.err()).isZero();
  }

  /** Waits until all are in sync, and either site could take over. */
  private void awaitHealth() {
    directors.forEach(one -> lab.await("all to meet", () -> TwoSites.inStep(one, 3)));
    for (Place place : sites.both()) {
      directors
          .getFirst()
          .awaitOutput("drain site " + place.name() + " --dry-run", "would be drained");
    }
  }

  private void awaitNorthAlone() {
    for (Director one : directors.subList(0, 2)) {
      one.awaitReal(south.address(21), "down");
      one.awaitReal(south.address(22), "down");
    }
  }

  private void download(String address, int count) {
    for (int i = 0; i < count; i++) {
      downloads.add(LastingConnection.open(sites.client(), address, 80));
    }
    LastingConnection.awaitMore(downloads, Lab.PATIENCE);
  }

  private void endNorthsDownloads() {
    List<LastingConnection> north =
        downloads.stream().filter(one -> one.server().startsWith("north")).toList();
    north.forEach(LastingConnection::close);
    downloads.removeAll(north);
  }

  /** Waits until these sites serve the requests; none may have failed, nor may a download. */
  private void awaitServedBy(Place... these) {
    awaitAnswersOf(these);
    LastingConnection.awaitMore(downloads, Lab.PATIENCE);
    assertThat(Probe.summary(probe.awaitOutcomes(Lab.PATIENCE)).failures()).isEmpty();
  }

  private void awaitAnswersOf(Place... these) {
    List<String> names = List.of(these).stream().map(Place::name).toList();
    lab.await(
        "answers of " + names,
        () -> {
          long from = System.nanoTime();
          probe.awaitAnswers(40, Lab.PATIENCE);
          return Probe.summary(probe.samples(from)).perServer().keySet().stream()
              .map(server -> server.substring(0, server.indexOf('-')))
              .distinct()
              .toList()
              .equals(names);
        });
  }

  /** The time from the moment that north went dark to the last request that it delayed or lost. */
  private Duration timeToLeaveNorth(String how, long dark) {
    endNorthsDownloads();
    awaitAnswersOf(south);
    long last =
        probe.awaitOutcomes(Lab.PATIENCE).stream()
            .filter(one -> !one.ok() || one.tookNanos() >= RETRANSMISSION.toNanos())
            .mapToLong(one -> one.startNanos() - dark)
            .max()
            .orElseThrow();
    Duration took = Duration.ofNanos(last);
    System.out.println(how + ": new clients left north after " + DemoOutput.seconds(took));
    awaitServedBy(south);
    return took;
  }
}
