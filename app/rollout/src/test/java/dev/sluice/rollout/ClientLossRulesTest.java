package dev.sluice.rollout;

import static dev.sluice.api.status.FailureReason.DENIED;
import static dev.sluice.api.status.FailureReason.LIMIT;
import static dev.sluice.api.status.FailureReason.NO_SERVER;
import static dev.sluice.rollout.FakeClients.Outcome.FORWARDED;
import static dev.sluice.rollout.FakeClients.Outcome.SERVED;
import static dev.sluice.rollout.FakeClients.Outcome.UNSEEN;
import static dev.sluice.rollout.FakeClients.Outcome.failing;
import static dev.sluice.rollout.FakeClients.Outcome.partly;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.rollout.FakeClients.Group;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The options and messages of a trial that is judged by clients. */
class ClientLossRulesTest extends ClientRig {
  private static final String DENY = adding("web", "deny 0.0.0.0/0");
  private static final String SCHEDULER = edited("lb_algo wlc", "lb_algo rr");
  private static final String MOVED = edited("protocol UDP", "protocol TCP");
  private static final List<Group> DENIED_CLIENTS = List.of(steady(WEB, failing(DENIED)));

  @Test
  void aLossNamesTheSiteTheServiceTheReasonAndTheOption() {
    start(1, DENIED_CLIENTS);
    RolloutAnswer outcome = apply(DENY);
    assertThat(outcome.result()).isEqualTo(RolloutResult.ROLLED_BACK);
    assertThat(outcome.reasons().getFirst())
        .matches(
            "site busy: web \\(192.0.2.10:80/tcp\\) served \\d+ clients a second before the change,"
                + " and none after it: \\d+ attempts a second were denied by allow, deny or a block");
    assertThat(outcome.reasons())
        .contains(
            "correct the file; if the loss is intended, add --allow-loss web",
            "site idle had passed, and is rolled back too",
            "site last never ran the file");
    assertThat(progress).contains("lb3: passed its checks; its clients are still being judged");
  }

  @ParameterizedTest
  @ValueSource(strings = {"web", "192.0.2.10:80", "192.0.2.10:80/tcp"})
  void allowLossTakesANameOrAnAddress(String word) {
    start(1, DENIED_CLIENTS);
    allowedLosses = List.of(word);
    assertThat(apply(DENY).result()).isEqualTo(RolloutResult.DONE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"wbe", "192.0.2.10", "192.0.2.10:8", ""})
  void allowLossRefusesAnUnknownService(String word) {
    start(1, DENIED_CLIENTS);
    allowedLosses = List.of(word);
    RolloutAnswer outcome = apply(DENY);
    assertThat(outcome.result()).isEqualTo(RolloutResult.REFUSED);
    assertThat(outcome.reasons().getFirst()).contains("--allow-loss " + word + ":", "web (" + WEB);
    assertThat(changes).isEmpty();
  }

  @Test
  void allowLossKeepsTheOtherSafeguards() {
    start(1, DENIED_CLIENTS);
    allowedLosses = List.of("web");
    RolloutAnswer outcome = apply(DENY + "# fails on lb3\n");
    assertThat(outcome.result()).isEqualTo(RolloutResult.ROLLED_BACK);
    assertThat(outcome.reasons().getFirst()).contains("web is down");
  }

  @Test
  void forceInstallsTheFileAndReportsTheLossOfEachSiteOnce() {
    start(1, DENIED_CLIENTS);
    force = true;
    RolloutAnswer outcome = apply(DENY);
    assertThat(outcome.result()).isEqualTo(RolloutResult.DONE);
    assertThat(outcome.reasons())
        .satisfiesExactly(
            first -> assertThat(first).startsWith("site busy: web"),
            second -> assertThat(second).startsWith("site last: web"));
  }

  @Test
  void aRollbackMayLoseClients() {
    start(1, List.of(new Group(WEB, STEADY, failing(DENIED), SERVED)));
    assertThat(apply(SCHEDULER).result()).isEqualTo(RolloutResult.DONE);
    RolloutAnswer outcome = run(new RolloutGoal.Rollback(), SIX);
    assertThat(outcome.result()).isEqualTo(RolloutResult.DONE);
    assertThat(outcome.unverified()).isEmpty();
    assertAllHave(Map.of("", FILE));
  }

  @Test
  void aRollbackMayMoveABusyService() {
    start(1, List.of(new Group("192.0.2.11:53/tcp", STEADY, UNSEEN, SERVED)));
    assertThat(apply(MOVED).result()).isEqualTo(RolloutResult.DONE);
    assertThat(run(new RolloutGoal.Rollback(), SIX).result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void aDryRunPrintsTheClientsOfARemovedServiceInTheWholeCluster() {
    start(1, List.of(new Group(WEB, (_, _) -> 1000, SERVED, UNSEEN)));
    dryRun = true;
    RolloutAnswer outcome = apply(without("192.0.2.10 80"));
    assertThat(outcome.result()).isEqualTo(RolloutResult.POSSIBLE);
    assertThat(outcome.removed().getFirst().clientsPerSecond()).isBetween(1900.0, 2100.0);
    assertThat(printed)
        .anyMatch(line ->
            line.matches("the change removes web \\(.*\\), which has \\d{4} clients a second"));
  }

  @Test
  void aBusyServiceThatMovesIsRefusedBeforeAnyTrial() {
    start(1, List.of(steady(DNS, UNSEEN)));
    RolloutAnswer outcome = apply(MOVED);
    assertThat(outcome.result()).isEqualTo(RolloutResult.REFUSED);
    assertThat(String.join("\n", outcome.reasons()))
        .contains("its servers reappear in 192.0.2.11:53/tcp", "--allow-loss dns");
    assertThat(changes).isEmpty();

    allowedLosses = List.of("dns");
    assertThat(apply(MOVED).result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void servicesWithoutAVerdictAreListed() {
    start(
        1,
        List.of(
            steady(WEB, SERVED),
            steady(API, SERVED),
            new Group(DNS, STEADY, FORWARDED, FORWARDED)));
    String file =
        adding("api", "proxy_protocol v2")
            .replace("lb_algo wlc", "lb_algo rr")
            .replace("lb_algo wrr\n  lb_kind NAT", "lb_algo rr\n  lb_kind NAT");
    assertThat(apply(file).unverified())
        .contains("site idle: web (192.0.2.10:80/tcp) is not verified: it has too little traffic")
        .noneMatch(line -> line.contains("fwmark 7") || line.contains("web6"))
        .anyMatch(line -> line.matches("site busy: dns .* cannot see .*"))
        .anyMatch(line -> line.matches("site busy: api .* proxy_protocol has changed.*"))
        .noneMatch(line -> line.startsWith("site busy: web ("));
  }

  @Test
  void watchHoldsOnlyTheFirstSite() {
    start(1, List.of());
    Duration usual = time(() -> apply(SCHEDULER));
    start(1, List.of());
    watch = Duration.ofMinutes(1);
    assertThat(time(() -> apply(SCHEDULER))).isEqualTo(usual.plus(watch));
  }

  @Test
  void eachSiteHoldsAfterAllThree() {
    start(1, List.of());
    Duration usual = time(() -> apply(SCHEDULER));
    start(1, List.of());
    watch = Duration.ofMinutes(10);
    eachSite = true;
    assertThat(time(() -> assertThat(apply(SCHEDULER).result()).isEqualTo(RolloutResult.DONE)))
        .isEqualTo(usual.plus(watch.multipliedBy(3)));
  }

  @Test
  void watchCatchesALossThatBeginsLate() {
    List<Group> filling =
        List.of(
            new Group(WEB, (_, onTrial) -> onTrial < 90 ? 10 : 0, SERVED, SERVED),
            new Group(WEB, (_, onTrial) -> onTrial < 90 ? 0 : 10, SERVED, failing(NO_SERVER)));
    String limited = edited("weight 2", "uthreshold 450");
    skipped = List.of("idle");
    start(1, filling);
    assertThat(apply(limited).result()).isEqualTo(RolloutResult.DONE);

    start(1, filling);
    watch = Duration.ofMinutes(2);
    assertThat(apply(limited).result()).isEqualTo(RolloutResult.ROLLED_BACK);
    assertThat(trials()).containsExactly("lb4", "lb3");
  }

  @ParameterizedTest
  @CsvSource({"30, ROLLED_BACK", "120, DONE"})
  void aNewRouteIsProvenOnceItHasOutlastedTheNeighborCaches(int served, RolloutResult result) {
    skipped = List.of("idle");
    watch = Duration.ofMinutes(4);
    start(1, List.of(new Group(WEB, (_, onTrial) -> onTrial < served ? 200 : 0, SERVED, SERVED)));
    assertThat(apply(edited("192.0.2.10/24", "192.0.2.10/24 dev eth1")).result()).isEqualTo(result);
  }

  @Test
  void aScanIsNotBlamedWhenClientsLeaveDuringALongWatch() {
    skipped = List.of("idle");
    watch = Duration.ofMinutes(3);
    start(
        1,
        List.of(
            new Group(WEB, (_, onTrial) -> onTrial < 10 ? 200 : 0, SERVED, SERVED),
            new Group(WEB, STEADY, failing(DENIED), failing(DENIED))));
    assertThat(apply(adding("web", "allow 192.0.2.0/24")).result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void watchFetchesOnlyTheNewSeconds() {
    skipped = List.of("idle");
    watch = Duration.ofMinutes(2);
    start(1, List.of(steady(WEB, SERVED)));
    List<Integer> lengths = new ArrayList<>();
    var traffic = lb(3).traffic;
    lb(3).traffic =
        seconds -> {
          lengths.add(seconds);
          return traffic.apply(seconds);
        };
    assertThat(apply(SCHEDULER).result()).isEqualTo(RolloutResult.DONE);
    // Two baselines, and the last poll after the other site's trial.
    assertThat(lengths).filteredOn(seconds -> seconds > 3).hasSizeLessThanOrEqualTo(3);
  }

  @Test
  void missingClientsAreReportedWithWhatTheDirectorCannotSee() {
    start(1, List.of(new Group(WEB, STEADY, FORWARDED, UNSEEN)));
    assertThat(apply(edited("weight 2", "uthreshold 1")).unverified())
        .anyMatch(
            line -> line.startsWith("site busy: web (") && line.endsWith(FakeClients.BLIND_SPOT));
  }

  @Test
  void aVipThatMovesWithinTheSiteLosesNobody() {
    start(1, List.of(steady(WEB, SERVED)));
    atStep = () -> busyDirector = trials().contains("lb3") ? 4 : 3;
    RolloutAnswer outcome = apply(edited("192.0.2.10/24", "192.0.2.10/24 dev eth1"));
    assertThat(outcome.result()).isEqualTo(RolloutResult.DONE);
    assertThat(outcome.unverified()).noneMatch(line -> line.startsWith("site busy: web ("));
  }

  @Test
  void aRepeatedMistakeIsStoppedAgain() {
    start(1, DENIED_CLIENTS);
    skipped = List.of("idle");
    for (int attempt = 0; attempt < 5; attempt++) {
      assertThat(apply(DENY).result())
          .as("attempt %d", attempt)
          .isEqualTo(RolloutResult.ROLLED_BACK);
    }
  }

  @Test
  void openConnectionsShowThatAMovedServiceIsBusy() {
    start(1, List.of());

    dryRun = true;
    assertThat(apply(MOVED).result()).isEqualTo(RolloutResult.POSSIBLE);

    editAnswer =
        line ->
            line.replace(
                "\"broken\":[]",
                "\"broken\":[{\"server\":\"x\",\"service\":\"dns ("
                    + DNS
                    + ")\",\"connections\":5}]");
    assertThat(apply(MOVED).result()).isEqualTo(RolloutResult.REFUSED);
  }

  @Test
  void aLossOfLessThanHalfPassesWithAWarning() {
    start(1, List.of(new Group(WEB, (_, _) -> 100, SERVED, partly(0.65, LIMIT))));
    RolloutAnswer outcome = apply(adding("web", "max_new_connections_per_client 65"));
    assertThat(outcome.result()).isEqualTo(RolloutResult.DONE);
    assertThat(outcome.unverified().getFirst())
        .matches(
            "warning: site busy: web .* served \\d+ clients a second before the change, and \\d+ after it: .* connection limit");
    assertThat(progress).noneMatch(line -> line.contains("clients are served by"));
  }

  @Test
  void newFailuresThatCostNoClientsGetNoWarning() {
    start(
        1,
        List.of(
            new Group(WEB, (_, _) -> 1000, SERVED, SERVED),
            new Group(WEB, (_, _) -> 1000, UNSEEN, failing(DENIED))));
    assertThat(apply(SCHEDULER).unverified()).noneMatch(line -> line.startsWith("warning"));
    assertThat(progress).contains("site busy: clients are served by web (" + WEB + ")");
  }

  @Test
  void aBusyServiceThatIsMistypedOntoAnotherWithTheSameServersIsRefused() {
    String shop =
        "virtual_server 192.0.2.10 8080 {\nlb_algo wlc\nlb_kind DR\nprotocol TCP\nreal_server 192.0.2.21 8080 {\n}\n}\n";
    String typo = FILE + shop.replace("10 8080", "10 80");
    start(1, List.of(steady("192.0.2.10:8080/tcp", SERVED)));
    assertThat(apply(FILE + shop).result()).isEqualTo(RolloutResult.DONE);

    dryRun = true;
    RolloutAnswer outcome = apply(typo);
    assertThat(outcome.result()).isEqualTo(RolloutResult.REFUSED);
    assertThat(String.join("\n", outcome.reasons()))
        .contains("its servers reappear in " + WEB, "--allow-loss 192.0.2.10:8080/tcp");
    assertThat(apply(FILE).result()).as("a plain removal").isEqualTo(RolloutResult.POSSIBLE);
    allowedLosses = List.of("192.0.2.10:8080");
    assertThat(apply(typo).result()).isEqualTo(RolloutResult.POSSIBLE);
  }

  @Test
  void aMistypedVipIsNamedBeforeTheStepsThatAvoidTwoMasters() {
    start(1, List.of());
    // The fake directors report a VRRP disagreement for a file with the word "vrid".
    List<String> reasons = apply(edited("192.0.2.10/24", "192.0.2.100/24") + "# vrid\n").reasons();
    assertThat(String.join("\n", reasons))
        .startsWith("web (" + WEB + ") may lose its clients: its address 192.0.2.10")
        .containsSubsequence("typing error", "systemctl stop sluice");
  }

  @Test
  void anInterruptionIsExplainedByTheStepThatItEnds() {
    start(1, List.of());
    List<String> messages = new ArrayList<>();
    Runnable clients = ticker.eachSecond;
    ticker.eachSecond =
        () -> {
          clients.run();
          messages.add(rollout.interruptionMessage("again"));
        };
    watch = Duration.ofSeconds(5);
    var _ = apply(SCHEDULER);
    assertThat(messages).isNotEmpty().allMatch(text -> text.contains("the trial is rolled back"));
    assertThat(rollout.interruptionMessage("again")).contains("being installed; repeat 'again'");
  }

  @Test
  void aCommentNeedsNoVerification() {
    start(1, List.of());
    assertThat(apply("# a comment\n" + FILE).unverified()).isEmpty();
  }

  @Test
  void denyingTheOpenConnectionsIsRefusedBeforeAnyTrial() {
    start(1, List.of());
    table = entries(WEB, 2, "ESTABLISHED", _ -> "192.0.2.99");
    assertRefused(
        Map.of("", DENY),
        "lb3: web (" + WEB + ") would lose its clients",
        "2 of its 2",
        "192.0.2.99",
        "--allow-loss web");
    allowedLosses = List.of("web");
    assertThat(apply(DENY).result()).isEqualTo(RolloutResult.DONE);
  }

  @ParameterizedTest
  @CsvSource({
    "deny 192.0.2.0/25, 20, FIN_WAIT, REFUSED",
    "deny 192.0.2.0/25, 4, FIN_WAIT, POSSIBLE",
    "deny 192.0.2.0/25, 20, SYN_RECV, POSSIBLE",
    "deny 192.0.2.1/32, 20, ESTABLISHED, POSSIBLE",
    "deny 192.0.0.0/8;allow 192.0.2.0/24, 20, ESTABLISHED, POSSIBLE",
    "allow 192.0.2.0/24;deny 192.0.2.0/24, 20, ESTABLISHED, REFUSED"
  })
  void theForecastNeedsMostOfTheRealClients(
      String lines, int count, String state, RolloutResult result) {
    start(1, List.of());
    dryRun = true;
    // The first client has most of the connections.
    table = entries(WEB, count, state, i -> "192.0.2." + (i < 5 ? i + 2 : 1));
    assertThat(apply(adding("web", lines.replace(';', '\n'))).result()).isEqualTo(result);
  }

  @Test
  void aServiceThatFailedBeforeTheChangeIsNotBlamedOnIt() {
    long failsAt = new FakeTicker().now().getEpochSecond() + 55;
    skipped = List.of("idle");
    start(
        1,
        List.of(
            new Group(API, (now, _) -> now < failsAt ? 1 : 0, SERVED, SERVED),
            new Group(
                API, (now, _) -> now < failsAt ? 0 : 6, failing(NO_SERVER), failing(NO_SERVER))));
    watch = Duration.ofSeconds(30);
    assertThat(apply(SCHEDULER).result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void allowLossLetsANewServiceBeginWithoutAServer() {
    for (List<String> allowed : List.of(List.<String>of(), List.of("192.0.2.10:80"))) {
      start(1, List.of());
      allowedLosses = allowed;
      for (FakeMachine machine : machines) {
        machine.impacts = _ -> List.of();
        machine.changedServers =
            List.of(new ChangePreview.Server(WEB, "192.0.2.21:80", 1, false, false));
      }
      atStep =
          () ->
              machines.stream()
                  .filter(machine -> !machine.active.get("").equals(FILE))
                  .forEach(machine ->
                      machine.services = TrialHealthGateTest.health("down", 1).services());
      assertThat(apply(SCHEDULER).result())
          .isEqualTo(allowed.isEmpty() ? RolloutResult.ROLLED_BACK : RolloutResult.DONE);
    }
  }
}
