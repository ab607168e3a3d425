package dev.sluice.vrrp.machine;

import static dev.sluice.vrrp.machine.SampleInstances.SECOND;
import static dev.sluice.vrrp.machine.SampleInstances.settings;
import static dev.sluice.vrrp.machine.Segment.MILLI;
import static dev.sluice.vrrp.machine.Segment.READY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.vrrp.Seniority;
import dev.sluice.vrrp.machine.Segment.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** V-55a: two masters with the same priority meet. NONE also stands for any standard router. */
class SeniorityTest {
  /** The adverts of the other two alternate, and must not keep restarting the contest. */
  @ParameterizedTest
  @CsvSource({"ESTABLISHED, MEMBER, 0", "ESTABLISHED, ESTABLISHED, 2"})
  void oneOfThreeMastersRemains(Seniority ofLowest, Seniority ofOthers, int winner) {
    var net = new Segment("A");
    List<Node> nodes = new ArrayList<>();
    for (Seniority seniority : List.of(ofLowest, ofOthers, ofOthers)) {
      Node node = net.start(settings(), READY.withPeers(seniority, Set.of()));
      node.cut = List.of("A");
      nodes.add(node);
      net.run(300 * MILLI);
    }
    net.run(10 * SECOND);
    nodes.forEach(node -> node.cut = List.of());
    net.run(5 * SECOND);
    assertThat(nodes).filteredOn(Node::isMaster).containsExactly(nodes.get(winner));
  }

  @ParameterizedTest
  @CsvSource({
    "ESTABLISHED, NEWCOMER, true",
    "NEWCOMER, ESTABLISHED, false",
    "ESTABLISHED, ESTABLISHED, false",
    "NEWCOMER, NEWCOMER, false",
    "ESTABLISHED, NONE, false",
    "ESTABLISHED, MEMBER, true",
    "MEMBER, ESTABLISHED, false",
    "MEMBER, NEWCOMER, true",
    "NEWCOMER, MEMBER, false",
    "NONE, NEWCOMER, false"
  })
  void oneMasterRemainsAndOnlyItAttractsClients(
      Seniority ofLower, Seniority ofHigher, boolean lowerStays) {
    for (List<String> names : List.of(List.of("A"), List.of("A", "B"))) {
      // The phase decides whose advert arrives first, and whether the adverts cross.
      for (long phase = 0; phase < SECOND; phase += 125 * MILLI) {
        var net = new Segment(names.toArray(String[]::new));
        Node lower = net.start(settings(), READY.withPeers(ofLower, Set.of()));
        lower.cut = names;
        net.run(phase);
        Node higher = net.master(settings(), READY.withPeers(ofHigher, Set.of()));
        net.run(500 * MILLI);
        Node winner = lowerStays ? lower : higher;
        Node loser = lowerStays ? higher : lower;
        long terms = winner.terms();
        int ofWinner = winner.announcements;
        int ofLoser = loser.announcements;

        lower.cut = List.of();
        assertThat(net.until(loser::isBackup)).isLessThanOrEqualTo(4_010 * MILLI);
        net.run(30 * SECOND);

        assertThat(winner.isMaster()).isTrue();
        assertThat(winner.terms()).as("the winner never left MASTER").isEqualTo(terms);
        assertThat(loser.isBackup()).isTrue();
        assertThat(loser.announcements).isEqualTo(ofLoser);
        if (lowerStays) {
          assertThat(winner.announcements).isGreaterThan(ofWinner);
        }
      }
    }
  }
}
