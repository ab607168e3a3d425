package dev.sluice.director.handover;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.WEB;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.handover.SuccessorShortcoming.Kind;
import dev.sluice.director.testing.Blocks;
import dev.sluice.sync.DirectorHealthReport.Server;
import dev.sluice.sync.DirectorHealthReport.Service;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ServiceComparisonTest {
  private static final Server BUSY = new Server(ONE, true, true, false, false, true);
  private static final Server IDLE = new Server(ONE, true, false, false, false, true);
  private static final Server DOWN = new Server(ONE, false, false, false, false, false);
  private static final Server SPARE = new Server(TWO, true, false, false, false, true);

  private static Service web(boolean quorum, Server... servers) {
    return new Service(WEB, true, quorum, List.of(servers), false);
  }

  private static DirectorServingState capability(String name, String site, Service... services) {
    Map<VirtualServer.Key, Service> all = new LinkedHashMap<>();
    Stream.of(services).forEach(service -> all.put(service.key(), service));
    return new DirectorServingState(
        DirectorServingState.Location.REMOTE,
        name,
        site,
        all,
        false,
        null,
        DirectorServingState.Election.NONE,
        null);
  }

  private static DirectorComparison compare(String site, Service here, Service... there) {
    return DirectorComparison.of(
        capability("lb1", "north", here), capability("lb2", site, there), Blocks.noNames());
  }

  private static List<String> losses(Service here, Service... there) {
    return VipMovePolicy.DRAIN.blockers(compare("north", here, there)).stops().stream()
        .map(SuccessorShortcoming::text)
        .toList();
  }

  private static Server scheduled(Server server, boolean presumed) {
    return new Server(server.key(), true, false, presumed, true, true);
  }

  private static DirectorServingState withoutServices(String name, InetAddress... unforwarded) {
    // A peer sends no report of services that it does not have.
    Map<VirtualServer.Key, Service> services = name.equals("lb1") ? Map.of() : null;
    var election =
        new DirectorServingState.Election(
            List.of(), Set.of(), List.of(unforwarded), null, null, null, "");
    return new DirectorServingState(
        DirectorServingState.Location.REMOTE, name, null, services, false, null, election, null);
  }

  @Test
  void aVipWithoutServicesIsNotDrainedToADirectorThatAloneHasLostItsNetwork() {
    DirectorServingState broken = withoutServices("lb2", WEB.address());
    var move = DirectorComparison.of(withoutServices("lb1"), broken, Blocks.noNames());
    assertThat(VipMovePolicy.DRAIN.blockers(move).stops())
        .singleElement()
        .satisfies(stop -> assertThat(stop.text()).startsWith("lb2 cannot forward 192.0.2."));
    var shared =
        DirectorComparison.of(withoutServices("lb1", WEB.address()), broken, Blocks.noNames());
    assertThat(VipMovePolicy.DRAIN.blockers(shared).stops()).isEmpty();
  }

  @Test
  void aServerThatGetsClientsCountsWhileItIsIdle() {
    assertThat(losses(web(true, scheduled(IDLE, false), SPARE), web(true, SPARE)))
        .singleElement()
        .asString()
        .endsWith("192.0.2.21:80 is missing there");
  }

  @Test
  void aServerThatOnlyTheSuccessorUsesMustBeKnownAndChecked() {
    Service presuming = web(true, scheduled(IDLE, true), SPARE);
    assertThat(losses(web(true, DOWN, SPARE), web(true, scheduled(IDLE, false), SPARE))).isEmpty();
    assertThat(losses(web(true, SPARE), web(true, scheduled(IDLE, false), SPARE)))
        .singleElement()
        .asString()
        .contains("to 192.0.2.21:80, which the other director does not have");
    assertThat(losses(web(true, DOWN, SPARE), presuming))
        .singleElement()
        .asString()
        .contains("has no check result yet for 192.0.2.21:80");
    assertThat(losses(presuming, presuming)).isEmpty();
  }

  @Test
  void aServerWithoutNewClientsCountsOnlyWithConnections() {
    assertThat(losses(web(true, IDLE, SPARE), web(true, DOWN, SPARE))).isEmpty();
    assertThat(losses(web(true, IDLE, SPARE), web(true, SPARE))).isEmpty();
    assertThat(losses(web(true, BUSY, SPARE), web(true, IDLE))).isEmpty();
    assertThat(losses(web(true, BUSY, SPARE), web(true, DOWN, SPARE)))
        .containsExactly(
            "lb2 would break connections of 192.0.2.10:80/tcp: 192.0.2.21:80 is down there");
    assertThat(losses(web(false, BUSY), web(true, SPARE)))
        .containsExactly(
            "lb2 would break connections of 192.0.2.10:80/tcp: 192.0.2.21:80 is missing there");
  }

  @Test
  void aLostQuorumNamesTheServersThatMakeTheDifference() {
    assertThat(losses(web(true, IDLE, SPARE), web(false, DOWN, SPARE)))
        .containsExactly("lb2 has no quorum in 192.0.2.10:80/tcp: 192.0.2.21:80 is down there");
    assertThat(losses(web(true, IDLE), web(false, IDLE)))
        .containsExactly("lb2 has no quorum in 192.0.2.10:80/tcp");
  }

  @Test
  void aMissingServiceCountsIfItServesSomebody() {
    assertThat(losses(web(true, IDLE))).containsExactly("lb2 has no service 192.0.2.10:80/tcp");
    assertThat(losses(web(false, BUSY))).hasSize(1);
    assertThat(losses(web(false, DOWN))).isEmpty();
  }

  @Test
  void aFaultThatBothShareIsNoLoss() {
    var unforwarded = new Service(WEB, false, true, List.of(IDLE), false);
    assertThat(losses(web(true, IDLE), unforwarded))
        .containsExactly("lb2 cannot forward 192.0.2.10:80/tcp");
    assertThat(losses(unforwarded, unforwarded)).isEmpty();
    assertThat(losses(web(false, DOWN), web(false, DOWN))).isEmpty();
    assertThat(
            losses(
                web(true, new Server(ONE, false, true, false, false, false), SPARE),
                web(true, DOWN, SPARE)))
        .isEmpty();
  }

  @Test
  void asManyServersAreNotTheSameServers() {
    Service here = web(true, BUSY, new Server(TWO, false, false, false, false, false));
    Service there = web(true, DOWN, SPARE);
    assertThat(compare("north", here, there).differences())
        .map(SuccessorShortcoming::kind)
        .containsExactly(Kind.SERVER, Kind.UNSETTLED);
    assertThat(compare("south", here, there).differences())
        .map(SuccessorShortcoming::kind)
        .containsExactly(Kind.REMOTE_SERVER, Kind.UNSETTLED);
  }

  @Test
  void onlyAServerThatHasPassedItsChecksMakesAGain() {
    Service dead = web(false, DOWN);
    assertThat(compare("north", dead, web(true, IDLE)).gains()).containsExactly(Kind.QUORUM);
    assertThat(compare("north", dead, web(true, scheduled(IDLE, true))).gains()).isEmpty();
  }

  @Test
  void aLongListIsCut() {
    assertThat(HandoverMessages.abbreviate(List.of("a", "b", "c"), ", ")).isEqualTo("a, b, c");
    assertThat(HandoverMessages.abbreviate(List.of("a", "b", "c", "d", "e"), ", "))
        .isEqualTo("a, b, c and 2 more");
  }
}
