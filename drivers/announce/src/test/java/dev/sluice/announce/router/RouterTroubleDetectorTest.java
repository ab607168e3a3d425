package dev.sluice.announce.router;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.router.RoutingDaemonSnapshot.Protocol;
import dev.sluice.announce.router.RoutingDaemonSnapshot.Session;
import dev.sluice.config.model.address.Announce.RoutingDaemon;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which answers of a routing daemon need a human. */
class RouterTroubleDetectorTest {
  private static final InetAddress VIP = InetAddress.ofLiteral("198.51.100.10");
  private static final Session SILENT = new Session(Protocol.BGP, "r1", "Established", Set.of());

  private final RouterTroubleDetector words = new RouterTroubleDetector();

  private List<String> look(Session... sessions) {
    return words.detect(RoutingDaemon.BIRD, List.of(sessions), Set.of(VIP)).values().stream()
        .map(RouterTroubleDetector.Trouble::text)
        .toList();
  }

  @Test
  void anExportMayTakeAMomentAndNoLonger() {
    for (int i = 0; i < 3; i++) {
      assertThat(look(SILENT)).isEmpty();
    }
    assertThat(look(SILENT))
        .singleElement()
        .asString()
        .contains("BIRD exports 198.51.100.10 to no router; remedy: ");
    assertThat(
            look(
                SILENT,
                new Session(Protocol.BGP, "r2", "Established", Set.of(RoutePrefix.of(VIP)))))
        .isEmpty();
  }

  private static Session sending(String prefix) {
    return new Session(
        Protocol.OSPF, "o", "Running", Set.of(RoutePrefix.parse(prefix).orElseThrow()));
  }

  @Test
  void anAggregateExportsItsAddressesAndADefaultRouteDoesNot() {
    for (int i = 0; i < 10; i++) {
      assertThat(look(sending("198.51.100.0/28"))).isEmpty();
    }
    var view = new RoutingDaemonSnapshot(true, List.of(sending("198.51.100.0/28")), List.of());
    assertThat(view.aggregate(VIP).map(RoutePrefix::toString)).contains("198.51.100.0/28");
    for (String other : List.of("0.0.0.0/0", "198.51.100.0/29", "c633:6400::/24")) {
      assertThat(sending(other).exports(VIP)).as(other).isFalse();
    }
  }

  @Test
  void ospfWithoutANeighbour() {
    assertThat(look(new Session(Protocol.OSPF, "o", "Alone", Set.of())))
        .singleElement()
        .asString()
        .contains("OSPF instance o has no full neighbour");
  }

  @Test
  void aSessionThatIsDownIsTheOnlyComplaint() {
    for (int i = 0; i < 10; i++) {
      assertThat(look(new Session(Protocol.BGP, "r1", "Active", Set.of())))
          .singleElement()
          .asString()
          .contains("session r1 is not established (Active)");
    }
  }

  @Test
  void theAdviceFitsTheRoutingProtocol() {
    var ospf = new Session(Protocol.OSPF, "o", "Running", Set.of());
    for (int i = 0; i < 3; i++) {
      assertThat(look(ospf)).isEmpty();
    }
    assertThat(look(ospf).getFirst()).contains("that 'sluice announce-config bird --ospf' prints");
    assertThat(look(SILENT).getFirst()).contains("that 'sluice announce-config bird' prints");
    assertThat(look().getFirst()).contains("config bird'", "config bird --ospf'");
    assertThat(RoutingDaemonSnapshot.configCommand(RoutingDaemon.FRR, List.of(SILENT)))
        .isEqualTo("'sluice announce-config frr --as NUMBER'");
  }

  @Test
  void eachTroubleHasItsKindAndItsSession() {
    var sessions = List.of(SILENT, new Session(Protocol.BGP, "r2", "Active", Set.of()));
    for (int i = 0; i < 3; i++) {
      assertThat(look(SILENT)).isEmpty();
    }
    assertThat(words.detect(RoutingDaemon.BIRD, sessions, Set.of(VIP)).values())
        .map(t -> t.what().kind() + " " + t.what().session())
        .containsExactly("SESSION_DOWN r2", "NOT_EXPORTED ");
  }
}
