package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.Links;
import dev.sluice.api.rollout.Links.Role;
import dev.sluice.api.rollout.Links.Router;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RolloutResult;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The order of the trials keeps one master, and every VIP in its place. */
class RolloutOrderPlannerTest extends RolloutRig {
  private static final String OLD = "192.0.2.9";

  @BeforeEach
  void withoutInstances() {
    machines.forEach(m ->
        m.links =
            new Links(
                new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), 8849, new ArrayList<>()));
  }

  /** The priorities of lb1 to lb3; * marks the master, n nopreempt, and - no instance. */
  private void instance(int id, String before, String after) {
    for (int i = 0; i < MEMBERS.size(); i++) {
      String was = before.split(" ", -1)[i];
      Role role = was.contains("*") ? Role.MASTER : was.equals("-") ? Role.NEW : Role.BACKUP;
      machines.get(i).links.before().addAll(router(id, i, before, role));
      machines.get(i).links.after().addAll(router(id, i, after, role));
    }
  }

  private static List<Router> router(int id, int index, String priorities, Role role) {
    String[] words = priorities.split(" ", -1);
    return words[index].equals("-")
        ? List.of()
        : List.of(
            new Router(
                "web" + id,
                id,
                List.of("192.0.2.10" + id),
                role,
                Integer.parseInt(words[index].replaceAll("\\D", "")),
                !words[index].contains("n"),
                MEMBERS.get(index).address(),
                IntStream.range(0, words.length)
                    .filter(i -> i != index && !words[i].equals("-"))
                    .mapToObj(i -> MEMBERS.get(i).address())
                    .toList(),
                false));
  }

  private static Router with(Router r, Role role, String source, List<String> peers) {
    return new Router(
        r.name(), r.id(), r.addresses(), role, r.priority(), r.preempts(), source, peers, false);
  }

  /** The director has had the address {@link #OLD}, to which the trials go on sending. */
  private void moves(int number) {
    String now = lb(number).member.address();
    for (FakeMachine machine : machines) {
      machine.members =
          MEMBERS.stream()
              .map(m -> m.address().equals(now) ? new Member(m.name(), OLD) : m)
              .toList();
      if (machine == lb(number)) {
        machine.links.addresses().addAll(List.of(OLD, now));
        machine.links.before().replaceAll(r -> with(r, r.role(), OLD, r.peers()));
        machine.links.after().replaceAll(r -> with(r, Role.NEW, now, r.peers()));
      } else {
        machine.dropped = List.of(OLD);
        machine
            .links
            .before()
            .replaceAll(r ->
                with(
                    r,
                    r.role(),
                    r.source(),
                    r.peers().stream().map(p -> p.replace(now, OLD)).toList()));
        machine
            .links
            .after()
            .replaceAll(r ->
                with(
                    r,
                    r.role(),
                    r.source(),
                    Stream.concat(r.peers().stream(), Stream.of(OLD)).toList()));
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          nothing moves               | 150* 140 130 | 150 140 130    | lb2 lb3 lb1
          a positive weight           | 150* 140 130 | 170 160 150    | lb3 lb1 lb2
          all priorities rise         | 150* 140 130 | 250 240 230    | lb1 lb2 lb3
          all priorities fall         | 150* 140 130 | 100 90 80      | lb2 lb3 lb1
          they rise with nopreempt    | 150* 140 130 | 250n 240n 230n | lb2 lb3 lb1
          nopreempt ends              | 100n* 140n 130n | 150 140 130 | lb1 lb2 lb3
          the VIP is meant to move    | 150* 140 130 | 140 200 130    | lb2 lb3 lb1
          but not by way of lb2       | 150* 140 130 | 130 160 170    | lb3 lb2 lb1
          a new director              | 150* - 130   | 150 140 130    | lb3 lb1 lb2
          a new director at the top   | 150* - 140   | 140 150 130    | lb3 lb1 lb2
          a director leaves           | 150* 140 130 | 150 140 -      | lb2 lb3 lb1
          the master leaves           | 150* 140 130 | - 140 150      | lb2 lb3 lb1
          a new instance              | - - -        | 150 140 130    | lb2 lb3 lb1
          """)
  void theUsualOrderIsKeptWhereItIsSafe(String what, String before, String after, String order) {
    instance(1, before, after);
    assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
    assertThat(String.join(" ", trials())).as(what).isEqualTo(order);
  }

  @Test
  void anUnusualOrderIsExplained() {
    instance(1, "150* 140 130", "170 160 150");
    apply(B);
    assertThat(printed)
        .contains(
            "the trials run in the order lb3, lb1, lb2, because otherwise the trial on lb2 would move vrrp_instance web1 to lb2");
  }

  @Test
  void twoMastersOfTwoVipsCannotBothGoFirst() {
    instance(1, "150* 140 100", "170 160 120");
    instance(2, "140 150* 100", "160 170 120");
    assertRefused(B, "would move vrrp_instance web1 to lb2", "nopreempt");
    force = true;
    assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
    force = false;
    assertThat(rollback().result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void aBackupGetsItsNewAddressWhenTheOthersSendToIt() {
    instance(1, "150* 140 130", "150 140 130");
    moves(2);
    lb(1).livePeers = List.of(OLD);
    lb(1).links.syncPeers().add(OLD);
    assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
    assertThat(trials()).containsExactly("lb3", "lb1", "lb2");
  }

  @Test
  void aMasterIsDrainedBeforeItGetsANewAddress() {
    instance(1, "150* 140 130", "150 140 130");
    moves(1);
    assertRefused(B, "would move vrrp_instance web1 to lb2", "'sluice drain director' on lb1");
  }

  @Test
  void aDirectorThatStillHasItsOldAddressIsNotLeftOut() {
    moves(2);
    lb(2).stopped = true;
    force = true;
    assertRefused(B, "lb2 still has " + OLD);
    lb(2).reachable = false;
    assertThat(apply(B).left()).containsExactly("lb2");
    assertThat(printed)
        .anyMatch(line ->
            line.startsWith("sluice on lb2 must not start again with its old address " + OLD));
  }

  @Test
  void aUnicastPeerListThatOmitsADirectorIsRefused() {
    instance(1, "150* 140 130", "150 140 130");
    lb(1).links.after().replaceAll(r -> with(r, r.role(), r.source(), r.peers().subList(0, 1)));
    assertRefused(B, "would leave lb3 without the adverts", "unicast_peer");
  }

  @Test
  void aDrainedDirectorMakesAnOrderPossible() {
    instance(1, "150* 140n 100", "170 160n 120");
    instance(2, "140* 150n 100", "160 170n 120");
    assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
  }
}
