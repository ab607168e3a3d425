package dev.sluice.rollout;

import static dev.sluice.api.status.FailureReason.DENIED;
import static dev.sluice.api.status.FailureReason.LIMIT;
import static dev.sluice.api.status.FailureReason.NO_SERVER;
import static dev.sluice.api.status.FailureReason.REFUSED;
import static dev.sluice.api.status.FailureReason.UNANSWERED;
import static dev.sluice.rollout.FakeClients.Outcome.FORWARDED;
import static dev.sluice.rollout.FakeClients.Outcome.SERVED;
import static dev.sluice.rollout.FakeClients.Outcome.UNSEEN;
import static dev.sluice.rollout.FakeClients.Outcome.failing;
import static dev.sluice.rollout.FakeClients.Outcome.partly;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.rollout.FakeClients.Group;
import dev.sluice.rollout.FakeClients.Outcome;
import dev.sluice.rollout.FakeClients.Rate;
import dev.sluice.rollout.FakeClients.Workers;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Harmful and harmless changes against the real command, agents and rules. Each row states what its
 * change does to the clients; {@code ClientTrialTest} of the scenarios shows that with real
 * daemons.
 */
class ChangeTableTest extends ClientRig {
  /** Each row runs with this many random arrivals of its clients. */
  private static final int SEEDS = Integer.getInteger("sluice.table.seeds", 3);

  private static final Rate BURSTS = (second, _) -> second % 5 == 0 ? 50 : 0;
  private static final Rate RARE_BURSTS = (second, _) -> second % 15 == 0 ? 100 : 0;
  private static final Rate ENDS_AT_ONCE = (_, onTrial) -> onTrial == 0 ? 200 : 0;
  private static final Rate ENDS_SOON = (_, onTrial) -> onTrial < 3 ? 200 : 0;
  private static final Group FLOOD = constant((_, _) -> 5000, failing(UNANSWERED));
  private static final Group NEW_FLOOD =
      constant((_, onTrial) -> onTrial > 0 ? 5000 : 0, failing(UNANSWERED));
  private static final Group SCAN = constant((_, _) -> 30, failing(DENIED));
  private static final Group HEAVY_SCAN = constant((_, _) -> 1000, failing(DENIED));
  private static final Rate FOUR_WORKERS = new Workers(4, 1);
  private static final Group CLIENTS = steady(WEB, SERVED);

  private static final String SCHEDULER = edited("lb_algo wlc", "lb_algo rr");
  private static final String WRONG_ALLOW = adding("web", "allow 198.51.100.0/24");
  private static final String RIGHT_ALLOW = adding("web", "allow 192.0.2.0/24");
  private static final String NAT = edited("wlc\n  lb_kind DR", "wlc\n  lb_kind NAT");

  record Row(String name, String file, List<Group> clients, List<String> allowedLosses) {
    @Override
    public String toString() {
      return name;
    }
  }

  private static Row row(String name, String file, Group... clients) {
    return new Row(name, file, List.of(clients), List.of());
  }

  private static Group constant(Rate rate, Outcome fate) {
    return new Group(WEB, rate, fate, fate);
  }

  private static Group web(Rate rate, Outcome after) {
    return new Group(WEB, rate, SERVED, after);
  }

  static Stream<Row> harmful() {
    return Stream.of(
        row("allow with the wrong network", WRONG_ALLOW, steady(WEB, failing(DENIED))),
        row("deny of everybody", adding("web", "deny 0.0.0.0/0"), steady(WEB, failing(DENIED))),
        row(
            "deny of most clients",
            adding("web", "deny 192.0.0.0/8"),
            steady(WEB, partly(0.1, DENIED))),
        row(
            "a low limit of the service",
            adding("web", "max_new_connections 1"),
            steady(WEB, partly(0.1, LIMIT))),
        row(
            "a limit at a third of the load",
            adding("web", "max_new_connections 100"),
            web((_, _) -> 300, partly(0.33, LIMIT))),
        row(
            "a low limit per client, with an office behind one address",
            adding("web", "max_new_connections_per_client 1"),
            steady(WEB, partly(0.1, LIMIT))),
        row(
            "a low limit per server",
            edited("weight 2", "uthreshold 1"),
            steady(WEB, failing(NO_SERVER))),
        row("all weights 0", edited("weight 2", "weight 0"), steady(WEB, failing(NO_SERVER))),
        row(
            "a limit per server that only a few clients fit into",
            edited("weight 2", "uthreshold 60"),
            steady(WEB, partly(0.1, NO_SERVER))),
        row(
            "NAT without a way back",
            edited("wlc\n  lb_kind DR", "wlc\n  lb_kind NAT"),
            steady(WEB, failing(UNANSWERED))),
        row(
            "a tunnel that the servers lack",
            edited("wlc\n  lb_kind DR", "wlc\n  lb_kind TUN"),
            steady(WEB, failing(UNANSWERED))),
        row(
            "the wrong port of a server",
            edited("41 8443", "41 8444"),
            steady(API, failing(REFUSED))),
        row(
            "a local address that the servers cannot reach",
            adding("api", "local_address 10.9.9.9"),
            steady(API, failing(UNANSWERED))),
        row(
            "the wrong port of a service",
            edited(
                "10 80 {\n  name web\n",
                "10 8080 {\n  name web\n",
                " 80 {\n    weight",
                " 8080 {\n    weight"),
            steady(WEB, UNSEEN)),
        row("the wrong protocol", edited("protocol UDP", "protocol TCP"), steady(DNS, UNSEEN)),
        row(
            "the wrong VIP",
            edited("virtual_server 192.0.2.10", "virtual_server 192.0.2.12"),
            steady(WEB, UNSEEN)),
        row(
            "a VIP that leaves its instance",
            edited("    192.0.2.10/24\n", ""),
            steady(WEB, UNSEEN)),
        row(
            "a VIP on the wrong interface",
            edited("192.0.2.10/24", "192.0.2.10/24 dev eth1"),
            steady(WEB, UNSEEN)),
        row("UDP to the wrong port", edited("31 53", "31 35"), steady(DNS, failing(REFUSED))),
        row(
            "UDP whose replies bypass NAT",
            edited("10.0.0.31", "192.0.2.31"),
            steady(DNS, failing(UNANSWERED))),
        row(
            "deny of UDP clients whose replies sluice cannot see",
            adding("dns", "deny 0.0.0.0/0"),
            new Group(DNS, STEADY, FORWARDED, failing(DENIED))),
        row(
            "IPv6: allow with the wrong network",
            adding("web6", "allow 2001:db9::/32"),
            steady(WEB6, failing(DENIED))),
        row(
            "IPv6: a mistyped VIP in the instance",
            edited("2001:db8::10/64", "2001:db8::1:0/64"),
            steady(WEB6, UNSEEN)),
        row(
            "a mark service with the wrong port",
            edited("port 21", "port 12"),
            steady(MARK, UNSEEN)),
        row(
            "a mark service with the wrong mark",
            edited("fwmark 7", "fwmark 8"),
            steady(MARK, UNSEEN)),
        row(
            "a mark service that loses its VIP",
            edited("    192.0.2.12/24\n", ""),
            steady(MARK, UNSEEN)),
        row(
            "a match line that takes another service's clients",
            edited("port 21", "port 21\n  match destination 192.0.2.0/24"),
            steady(WEB, UNSEEN)),
        row("the wrong allow, with bursty clients", WRONG_ALLOW, web(BURSTS, failing(DENIED))),
        row(
            "the wrong allow, with two clients a second",
            WRONG_ALLOW,
            web((_, _) -> 2, failing(DENIED))),
        row(
            "the wrong allow, during a SYN flood",
            WRONG_ALLOW,
            steady(WEB, failing(DENIED)),
            FLOOD),
        row("the wrong allow, with four workers", WRONG_ALLOW, web(FOUR_WORKERS, failing(DENIED))),
        row(
            "the wrong allow, with one worker",
            WRONG_ALLOW,
            web(new Workers(1, 1), failing(DENIED))),
        row(
            "a low limit, with four workers",
            adding("web", "max_new_connections 10"),
            web(FOUR_WORKERS, partly(0.02, LIMIT))),
        row(
            "all weights 0, with four workers",
            edited("weight 2", "weight 0"),
            web(FOUR_WORKERS, failing(NO_SERVER))),
        row(
            "a limit per server that four workers soon fill",
            edited("weight 2", "uthreshold 500"),
            web(new Workers(4, 3), failing(NO_SERVER))),
        row(
            "NAT without a way back, with four workers",
            NAT,
            web(FOUR_WORKERS, failing(UNANSWERED))),
        row(
            "the wrong allow, during a scan",
            WRONG_ALLOW,
            steady(WEB, failing(DENIED)),
            HEAVY_SCAN),
        row(
            "the wrong allow, with four workers and a scan",
            WRONG_ALLOW,
            web(FOUR_WORKERS, failing(DENIED)),
            SCAN),
        row(
            "the wrong allow, with bursty clients and a scan",
            WRONG_ALLOW,
            web(BURSTS, failing(DENIED)),
            HEAVY_SCAN),
        row(
            "NAT without a way back, during a SYN flood",
            NAT,
            steady(WEB, failing(UNANSWERED)),
            FLOOD),
        row(
            "a small service beside a large one",
            adding("api", "deny 0.0.0.0/0"),
            web((_, _) -> 5000, SERVED),
            steady(API, failing(DENIED))),
        new Row(
            "a loss beside an allowed one",
            adding("api", "deny 0.0.0.0/0").replace("weight 2", "weight 0"),
            List.of(steady(WEB, failing(NO_SERVER)), steady(API, failing(DENIED))),
            List.of("web")));
  }

  static Stream<Row> harmless() {
    Group attacker = web((_, _) -> 90, failing(DENIED));
    String denyAttacker = adding("web", "deny 203.0.113.66/32");
    return Stream.of(
        row("another scheduler", SCHEDULER, CLIENTS),
        row("other weights", edited("weight 2", "weight 5"), CLIENTS),
        row(
            "one server less",
            edited("  real_server 192.0.2.22 80 {\n    weight 2\n  }\n", ""),
            CLIENTS),
        row("one server more", adding("web", "real_server 192.0.2.23 80 {\n}"), CLIENTS),
        row("persistence", adding("web", "persistence_timeout 60"), CLIENTS),
        row("allow with the right network", adding("web", "allow 192.0.2.0/24"), CLIENTS),
        row("a generous limit", adding("web", "max_new_connections 1000"), CLIENTS),
        row(
            "a limit that cuts off the peaks",
            adding("web", "max_new_connections 90"),
            web((_, _) -> 100, partly(0.9, LIMIT))),
        row(
            "deny of a fifth of the clients",
            denyAttacker,
            web((_, _) -> 100, partly(0.8, DENIED))),
        row("bursty clients", SCHEDULER, web(BURSTS, SERVED)),
        row("bursts that are rarer than the trial is long", SCHEDULER, web(RARE_BURSTS, SERVED)),
        row("bursty clients and a scan", SCHEDULER, web(RARE_BURSTS, SERVED), SCAN),
        row("a load test that ends with the change", SCHEDULER, web(ENDS_AT_ONCE, SERVED)),
        row("a load test that ends during the trial", SCHEDULER, web(ENDS_SOON, SERVED)),
        row(
            "a load test that ends while others go on",
            SCHEDULER,
            web(ENDS_AT_ONCE, SERVED),
            CLIENTS),
        row(
            "a load test that ends during a SYN flood",
            SCHEDULER,
            web(ENDS_AT_ONCE, SERVED),
            FLOOD),
        row("the right allow, during a scan", RIGHT_ALLOW, CLIENTS, HEAVY_SCAN),
        row("the right allow, with bursts and a scan", RIGHT_ALLOW, web(BURSTS, SERVED), SCAN),
        row(
            "the right allow, with rare bursts and a scan",
            RIGHT_ALLOW,
            web(RARE_BURSTS, SERVED),
            SCAN),
        row(
            "the right allow, with bursts, steady clients and a scan",
            RIGHT_ALLOW,
            web(RARE_BURSTS, SERVED),
            web((_, _) -> 2, SERVED),
            SCAN),
        row("the right allow, while a load test ends", RIGHT_ALLOW, web(ENDS_AT_ONCE, SERVED)),
        row(
            "the right allow, while a load test ends during a scan",
            RIGHT_ALLOW,
            web(ENDS_SOON, SERVED),
            SCAN),
        row(
            "the right allow, while a load test ends during a SYN flood",
            RIGHT_ALLOW,
            web(ENDS_AT_ONCE, SERVED),
            FLOOD),
        row("the right allow, on a service that is only scanned", RIGHT_ALLOW, SCAN),
        row("NAT that works, during a SYN flood", NAT, CLIENTS, FLOOD),
        row(
            "NAT that works, while a load test ends during a SYN flood",
            NAT,
            web(ENDS_SOON, SERVED),
            FLOOD),
        row(
            "one server more, while a load test ends during a SYN flood",
            adding("web", "real_server 192.0.2.23 80 {\n}"),
            web(ENDS_AT_ONCE, SERVED),
            FLOOD),
        row("an idle service", WRONG_ALLOW),
        row("one client in ten seconds", SCHEDULER, web((_, _) -> 0.1, SERVED)),
        row("one client a second", SCHEDULER, web((_, _) -> 1, SERVED)),
        row("a SYN flood", SCHEDULER, CLIENTS, FLOOD),
        row("a SYN flood that begins during the trial", SCHEDULER, CLIENTS, NEW_FLOOD),
        row("a SYN flood that begins on an idle service", SCHEDULER, NEW_FLOOD),
        row(
            "a SYN flood that begins between two bursts",
            SCHEDULER,
            web(RARE_BURSTS, SERVED),
            NEW_FLOOD),
        row(
            "syn_proxy against a flood",
            adding("api", "syn_proxy"),
            steady(API, FORWARDED),
            new Group(API, (_, _) -> 5000, failing(UNANSWERED), UNSEEN)),
        row(
            "deny of a flood",
            denyAttacker,
            CLIENTS,
            new Group(WEB, (_, _) -> 5000, failing(UNANSWERED), failing(DENIED))),
        row("a service that is only scanned", SCHEDULER, SCAN),
        row("a service that was broken before", SCHEDULER, constant(STEADY, failing(UNANSWERED))),
        row(
            "a fix for a broken service",
            SCHEDULER,
            new Group(WEB, STEADY, failing(UNANSWERED), SERVED)),
        row(
            "UDP from NAT to direct routing",
            edited("lb_kind NAT", "lb_kind DR"),
            steady(DNS, FORWARDED)),
        row(
            "a VIP on another interface that clients reach",
            edited("192.0.2.10/24", "192.0.2.10/24 dev eth1"),
            CLIENTS),
        row(
            "one more match line, while a load test ends",
            edited("port 21", "port 21\n  match destination 192.0.2.12 port 20"),
            new Group(MARK, ENDS_AT_ONCE, SERVED, SERVED)),
        row("the removal of a busy service", without("192.0.2.10 80"), steady(WEB, UNSEEN)),
        row("a new port for an idle service", edited("11 443", "11 8443"), CLIENTS),
        new Row(
            "deny of an attacker with 90 % of the connections",
            denyAttacker, List.of(CLIENTS, attacker), List.of("web")));
  }

  @ParameterizedTest
  @MethodSource("harmful")
  void aHarmfulChangeStopsAtTheFirstSiteWithClients(Row row) {
    allowedLosses = row.allowedLosses();
    for (int seed = 0; seed < SEEDS; seed++) {
      start(seed, row.clients());
      RolloutAnswer outcome = apply(row.file());
      assertThat(outcome.result())
          .as("seed %d: %s", seed, outcome.unverified())
          .isIn(RolloutResult.ROLLED_BACK, RolloutResult.REFUSED);
      assertThat(outcome.reasons()).anyMatch(reason -> reason.contains("add --allow-loss"));
      assertThat(trials()).as("seed %d", seed).doesNotContain("lb5", "lb6");
      assertAllHave(Map.of("", FILE));
    }
  }

  @ParameterizedTest
  @MethodSource("harmless")
  void aHarmlessChangePassesWithLittleDelay(Row row) {
    start(0, List.of());
    Duration withoutClients = time(() -> apply(row.file()));
    allowedLosses = row.allowedLosses();
    for (int seed = 0; seed < SEEDS; seed++) {
      start(seed, row.clients());
      String description = "seed " + seed;
      Duration took =
          time(() -> {
            RolloutAnswer outcome = apply(row.file());
            assertThat(outcome.result())
                .as("%s: %s", description, outcome.reasons())
                .isEqualTo(RolloutResult.DONE);
          });
      assertAllHave(Map.of("", row.file()));
      // Two sites have clients.
      assertThat(took.minus(withoutClients))
          .as(description)
          .isLessThanOrEqualTo(Duration.ofSeconds(2 * 5));
    }
  }

  /** The clients with which each change is played alone. */
  enum Traffic {
    /** The first row of the change, as it is. */
    BUSY,
    /** One client in five seconds. */
    QUIET,
    /** Ten open connections, and no new one. */
    LONG_LIVED,
    /** One client a second, but no server has answered for the last fifteen seconds. */
    OUTAGE
  }

  /**
   * The harmful changes that pass with some traffic. These directors have no health checks and
   * report no problems, so the list includes what only those would reveal. The limits in the list
   * are above what the quiet and long-lived clients need.
   */
  private static final String STILL_PASSING =
      """
      a low limit of the service: [QUIET, LONG_LIVED, OUTAGE]
      a limit at a third of the load: [QUIET, LONG_LIVED, OUTAGE]
      a low limit per client, with an office behind one address: [QUIET, LONG_LIVED, OUTAGE]
      a limit per server that only a few clients fit into: [QUIET, LONG_LIVED, OUTAGE]
      NAT without a way back: [OUTAGE]
      a tunnel that the servers lack: [OUTAGE]
      the wrong port of a server: [QUIET, LONG_LIVED, OUTAGE]
      a local address that the servers cannot reach: [QUIET, LONG_LIVED, OUTAGE]
      a VIP that leaves its instance: [QUIET, LONG_LIVED, OUTAGE]
      a VIP on the wrong interface: [QUIET, LONG_LIVED, OUTAGE]
      UDP to the wrong port: [QUIET, LONG_LIVED, OUTAGE]
      UDP whose replies bypass NAT: [QUIET, LONG_LIVED, OUTAGE]
      IPv6: a mistyped VIP in the instance: [QUIET, LONG_LIVED, OUTAGE]
      a mark service with the wrong port: [QUIET, LONG_LIVED, OUTAGE]
      a mark service that loses its VIP: [QUIET, LONG_LIVED, OUTAGE]
      a match line that takes another service's clients: [QUIET, LONG_LIVED, OUTAGE]
      a low limit, with four workers: [QUIET, LONG_LIVED, OUTAGE]
      a limit per server that four workers soon fill: [QUIET, LONG_LIVED, OUTAGE]
      """;

  /** Returns the first row of each change, without the rows that need special clients. */
  private static Stream<Row> changes(Stream<Row> rows) {
    Set<String> seen = new HashSet<>();
    return rows.filter(row -> !row.clients().isEmpty() && row.allowedLosses().isEmpty())
        .filter(row -> seen.add(row.file()));
  }

  static Stream<Row> harmlessChanges() {
    return changes(harmless());
  }

  private RolloutAnswer play(Row row, Traffic traffic, int seed) {
    // The last service of a row is the changed one, and its first group has the usual clients.
    String service = row.clients().getLast().service();
    Group usual =
        row.clients().stream().filter(g -> g.service().equals(service)).findFirst().orElseThrow();
    // No limit of the table is reached by one client in five seconds.
    Outcome after = usual.after().reason() == LIMIT ? SERVED : usual.after();
    long outageBegins = new FakeTicker().now().getEpochSecond() + 50 + seed % 20 / 2;
    start(
        seed,
        switch (traffic) {
          case BUSY -> List.of(usual);
          case QUIET -> List.of(new Group(service, (_, _) -> 0.2, usual.before(), after));
          case LONG_LIVED -> List.of();
          case OUTAGE ->
              List.of(
                  new Group(service, (now, _) -> now < outageBegins ? 1 : 0, usual.before(), after),
                  new Group(
                      service,
                      (now, _) -> now < outageBegins ? 0 : 1,
                      failing(UNANSWERED),
                      failing(UNANSWERED)));
        });
    // Ended connections stay in the table for two minutes. A fifth are those of one busy client.
    table =
        entries(
            service,
            switch (traffic) {
              case BUSY -> 1200;
              case QUIET -> 24;
              case LONG_LIVED -> 10;
              case OUTAGE -> 105;
            },
            service.equals(DNS)
                ? "UDP"
                : traffic == Traffic.LONG_LIVED ? "ESTABLISHED" : "FIN_WAIT",
            i ->
                service.equals(WEB6)
                    ? "2001:db8::" + (100 + i % 50)
                    : i % 5 == 0 ? "203.0.113.66" : "192.0.2." + (100 + i % 50));
    for (FakeMachine machine : machines) {
      machine.services = List.of(TrialHealthGateTest.service(machine.master, List.of()));
      if (traffic == Traffic.OUTAGE) {
        machine.probedOtherWay = VipProbe.Result.NOT_SENT;
      } else if (after.reason() == UNANSWERED) {
        machine.probedOtherWay = VipProbe.Result.SILENT;
      }
    }
    return apply(row.file());
  }

  @Test
  @Tag("rest")
  void onlyTheListedHarmfulChangesPassWithSomeTraffic() {
    var passing = new StringBuilder();
    for (Row row : changes(harmful()).toList()) {
      List<Traffic> missed =
          Stream.of(Traffic.values())
              .filter(traffic ->
                  IntStream.range(0, SEEDS)
                      .anyMatch(seed -> play(row, traffic, seed).result() == RolloutResult.DONE))
              .toList();
      if (!missed.isEmpty()) {
        passing.append(row.name()).append(": ").append(missed).append('\n');
      }
    }
    assertThat(passing.toString()).isEqualTo(STILL_PASSING);
  }

  @ParameterizedTest
  @MethodSource("harmlessChanges")
  @Tag("rest")
  void aHarmlessChangePassesWithAnyTraffic(Row row) {
    for (Traffic traffic : Traffic.values()) {
      for (int seed = 0; seed < SEEDS; seed++) {
        RolloutAnswer outcome = play(row, traffic, seed);
        assertThat(outcome.result())
            .as("%s, seed %d: %s", traffic, seed, outcome.reasons())
            .isEqualTo(RolloutResult.DONE);
      }
    }
  }
}
