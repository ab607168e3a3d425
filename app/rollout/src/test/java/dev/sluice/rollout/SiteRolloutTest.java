package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.Links;
import dev.sluice.api.rollout.Links.Role;
import dev.sluice.api.rollout.Links.Router;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Sites north (lb1, lb3) and south (lb2, lb4), whose masters are lb1 and lb2. */
class SiteRolloutTest extends RolloutRig {
  private static final List<Member> FOUR =
      IntStream.rangeClosed(1, 4).mapToObj(i -> new Member("lb" + i, "192.0.2." + i)).toList();
  private static final List<Member> NORTH = List.of(FOUR.get(0), FOUR.get(2));
  private static final List<Member> SOUTH = List.of(FOUR.get(1), FOUR.get(3));
  private static final Map<String, String> VRID = Map.of("", "vrid", "web", "1");

  @BeforeEach
  @Override
  void reset() {
    super.reset();
    machines.add(machine(FOUR.getLast(), A));
    lb(4).disk.put(FakeMachine.KEY, "secret");
    lb(2).master = true;
    sites = Map.of("lb1", "north", "lb2", "south", "lb3", "north", "lb4", "south");
    for (int i = 1; i <= 4; i++) {
      FakeMachine machine = lb(i);
      String own = machine.member.address();
      machine.members = FOUR;
      machine.sites = sites;
      machine.peers = List.of(FOUR.get((i + 1) % 4).address());
      machine.livePeers = FOUR.stream().map(Member::address).filter(a -> !a.equals(own)).toList();
      machine.links =
          new Links(List.of(), new ArrayList<>(), new ArrayList<>(), 8849, machine.livePeers);
    }
  }

  @Override
  RolloutAnswer apply(Map<String, String> files) {
    return run(goal(files), FOUR);
  }

  @Override
  RolloutAnswer rollback() {
    return run(new RolloutGoal.Rollback(), FOUR);
  }

  private static Map<String, String> with(String word) {
    return Map.of("", word, "web", "1");
  }

  @Test
  void theSitesGoOneAfterTheOtherAndBack() {
    assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
    assertThat(trials()).containsExactly("lb3", "lb1", "lb4", "lb2");
    assertThat(printed).contains("site by site: north (lb3, lb1), then south (lb4, lb2)");
    assertAllHave(B);

    changes.clear();
    assertThat(rollback().result()).isEqualTo(RolloutResult.DONE);
    assertThat(trials()).containsExactly("lb3", "lb1", "lb4", "lb2");
    assertAllHave(A);
  }

  @Test
  void aFaultThatOnlyAMasterShowsNeverReachesTheNextSite() {
    RolloutAnswer outcome = apply(with("fails on lb1"));

    assertThat(outcome.result()).isEqualTo(RolloutResult.ROLLED_BACK);
    assertThat(trials()).containsExactly("lb3", "lb1");
    assertThat(outcome.reasons()).contains("site south never ran the file");
    assertAllHave(A);
  }

  @Test
  void aSiteThatHadPassedIsRolledBackToo() {
    RolloutAnswer outcome = apply(with("fails on lb4"));

    assertThat(outcome.reasons())
        .contains(
            "site north had passed, and is rolled back too",
            "lb2 serves clients, and never ran the file");
    assertThat(changes).noneMatch(what -> what.endsWith("write"));
    assertAllHave(A);
  }

  @Test
  void aSiteThatLosesItsSyncStopsTheChange() {
    RolloutAnswer outcome = apply(with("isolates lb3"));

    assertThat(outcome.reasons()).contains("lb3: it is no longer in sync with 192.0.2.1");
    assertThat(trials()).containsExactly("lb3", "lb1");
  }

  @Test
  void aSiteThatSendsItsClientsAwayStopsTheChange() {
    RolloutAnswer outcome = apply(with("quorum"));

    assertThat(outcome.reasons())
        .contains("lb3: 192.0.2.10 is reported as down to DNS and routers: below its quorum");
    assertThat(trials()).containsExactly("lb3");

    force = true;
    apply(with("quorum"));
    force = false;
    assertThat(apply(with("quorum, as before")).result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void aKilledCommandLeavesAllAlikeOrAllWarned() {
    killAtEveryStep(
        Aftermath.TRIALS_END,
        () -> {},
        () -> apply(B),
        () -> {
          assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
          assertAllHave(B);
        });
  }

  @Test
  void aDarkSiteIsSkippedByItsNameAndCatchesUp() {
    lb(2).reachable = false;
    lb(4).reachable = false;
    assertRefused(B, "change only the others with --skip south");
    skipped = List.of("suoth");
    assertRefused(B, "no such site or director; the block names north, south, lb1");

    skipped = List.of("south");
    assertThat(apply(B).left()).containsExactly("lb2", "lb4");
    assertThat(lb(1).warning()).contains("but not lb2, lb4");

    machines.forEach(machine -> machine.reachable = true);
    skipped = List.of();
    assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
    assertAllHave(B);
  }

  @Test
  void onlyTheDirectorsOfOneSiteMustAgree() {
    assertRefused(VRID, "1. on lb3, lb4: systemctl stop sluice", "--skip lb3 --skip lb4");

    lb(3).stopped = true;
    machines.forEach(
        m -> m.livePeers = m.livePeers.stream().filter(a -> !a.endsWith("3")).toList());
    skipped = List.of("lb3", "south");
    assertThat(apply(VRID).active()).containsExactly("lb1");

    machines.forEach(m -> m.livePeers = List.of());
    skipped = List.of("north", "lb4");
    assertRefused(VRID, "lb4 still runs");
    lb(4).stopped = true;
    assertThat(apply(VRID).active()).containsExactly("lb2");
  }

  /** Every site has the same virtual router, as behind anycast. */
  private void priorities(int number, int before, int after) {
    FakeMachine machine = lb(number);
    for (boolean changed : List.of(false, true)) {
      (changed ? machine.links.after() : machine.links.before())
          .add(
              new Router(
                  "web",
                  51,
                  List.of("198.51.100.10"),
                  machine.master ? Role.MASTER : Role.BACKUP,
                  changed ? after : before,
                  true,
                  machine.member.address(),
                  machine.peers,
                  false));
    }
  }

  @Test
  void eachSiteHasItsOwnOrder() {
    priorities(1, 150, 150);
    priorities(3, 140, 140);
    priorities(2, 150, 170);
    priorities(4, 140, 160);

    assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
    assertThat(trials()).containsExactly("lb3", "lb1", "lb2", "lb4");
  }

  @Test
  void aNewSiteNeedsNoAdvertsOfASkippedOne() {
    for (Member member : SOUTH) {
      machines.set(FOUR.indexOf(member), machine(member, FRESH));
    }
    lb(2).disk.put(FakeMachine.KEY, "secret");
    skipped = List.of("north");

    assertThat(apply(B).active()).containsExactly("lb2", "lb4");
  }

  @Test
  void aWholeSiteMayBeRemovedWhileItRunsButNotHalfOfOne() {
    assertThat(run(goal(B), FOUR.subList(0, 3)).reasons())
        .anyMatch(reason -> reason.startsWith("lb4 would get no more adverts"));

    skipped = List.of("south");
    assertThat(run(goal(B), NORTH).result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void twoClustersMoveToOneFile() {
    Map<String, String> planned = sites;
    sites = Map.of();
    for (List<Member> cluster : List.of(NORTH, SOUTH)) {
      cluster.forEach(member -> machines.get(FOUR.indexOf(member)).members = cluster);
    }
    machines.forEach(machine -> machine.sites = Map.of());
    assertThat(run(goal(C), NORTH).result()).isEqualTo(RolloutResult.DONE);
    assertThat(run(goal(with("south")), SOUTH).result()).isEqualTo(RolloutResult.DONE);
    for (FakeMachine edited : List.of(lb(2), lb(4))) {
      edited.disk.put("", "south, by hand");
      edited.reload();
    }

    sites = planned;
    assertThat(apply(B).reasons()).isEmpty();
    assertAllHave(B);
  }
}
