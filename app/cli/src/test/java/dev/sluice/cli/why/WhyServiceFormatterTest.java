package dev.sluice.cli.why;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ApiJson;
import dev.sluice.api.OpenEnum;
import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.ClientRates;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.Serving;
import dev.sluice.api.status.StatusReport.Peer;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.api.testing.Samples;
import dev.sluice.api.why.WhyService;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WhyServiceFormatterTest {
  private static final Real SERVER =
      Samples.of(
          Real.class, "10.0.0.11", 80, 1, 1, ServerCondition.UP, 0, 0, 0, 0, 0, null, List.of());

  private static String why(String state, String serving) {
    return why("tcp", state, serving, 0, 0);
  }

  private static String why(
      String protocol, String state, String serving, long persistence, int prefix) {
    var service =
        Samples.of(
            Service.class,
            "192.0.2.1",
            80,
            protocol,
            "rr",
            "NAT",
            OpenEnum.of(ServiceCondition.class, state),
            1,
            null,
            false,
            0,
            0,
            0,
            List.of(SERVER, SERVER),
            false,
            OpenEnum.of(Serving.class, serving),
            persistence,
            prefix);
    return WhyServiceFormatter.of(
        new WhyService(List.of(new WhyService.Place(service, List.of())), null), List.of());
  }

  @Test
  void aServiceThatIsDownServesNobody() {
    assertThat(why("down", "master"))
        .startsWith("192.0.2.1:80/tcp is down")
        .doesNotContain("no sign");
    assertThat(why("up", "master")).contains("no sign of trouble for its clients");
  }

  private static WhyService withRates(
      Serving serving, ClientCounts recent, ClientCounts minute, String blindSpot) {
    var service =
        Samples.of(
            Service.class,
            "192.0.2.1",
            80,
            "tcp",
            "rr",
            "NAT",
            ServiceCondition.UP,
            1,
            null,
            false,
            0,
            0,
            0,
            List.of(SERVER),
            false,
            serving);
    var rates = ClientRates.of(recent, minute, blindSpot.isEmpty() ? null : blindSpot);
    return WhyService.of(List.of(Samples.withClients(service, rates)), List.of(), null);
  }

  @Test
  void aMajorityOfFailedAttemptsIsReportedWithItsReason() {
    var counts = new ClientCounts(50, 0, 2, 100, 0, 0, 0, 0);
    assertThat(WhyServiceFormatter.of(withRates(Serving.MASTER, counts, counts, ""), List.of()))
        .startsWith("192.0.2.1:80/tcp is up, but most connection attempts fail\n")
        .contains(
            "clients now: 10/s served, 20/s failed (20/s dropped by a connection limit; 0.4/s denied by")
        .contains("raise max_new_connections");
  }

  @Test
  void rareClientsAreEvaluatedOverTheLastMinute() {
    var minute = new ClientCounts(0, 0, 0, 0, 0, 3, 0, 0);
    assertThat(
            WhyServiceFormatter.of(
                withRates(Serving.MASTER, ClientCounts.NONE, minute, ""), List.of()))
        .contains(
            "no connection attempt in the last 5 s; most of those in the last minute failed",
            "0 served, 3 failed (refused by the server)")
        .doesNotContain("attempts fail", "check that each server");
  }

  @Test
  void anOutcomeThatCannotBeSeenIsNotCalledHealthy() {
    var counts = new ClientCounts(0, 50, 0, 0, 0, 0, 0, 0);
    assertThat(
            WhyServiceFormatter.of(
                withRates(Serving.MASTER, counts, counts, "It is hidden"), List.of()))
        .contains("cannot see", "10/s forwarded (outcome not visible)", "It is hidden.")
        .doesNotContain("no sign");
  }

  @Test
  void aBackupThatLacksTheRatesOfAPeerSaysSo() {
    var why = withRates(Serving.STANDBY, ClientCounts.NONE, ClientCounts.NONE, "");
    assertThat(
            WhyServiceFormatter.of(
                why.lacking(List.of("lb1 runs an older version of sluice")), List.of()))
        .contains("client rates are incomplete: lb1 runs an older version")
        .doesNotContain("no sign");
  }

  /** Half of them may go to a dead server that nobody checks. */
  @Test
  void nothingIsKnownOfClientsByUdp() {
    assertThat(why("udp", "up", "master", 0, 0)).contains("cannot tell").doesNotContain("no sign");
  }

  @Test
  void whyOneServerHasThemAll() {
    assertThat(why("tcp", "up", "master", 300, 32))
        .contains("persistent 300 s: ")
        .contains("behind NAT or a proxy, are one client");
    assertThat(why("tcp", "up", "master", 300, 24))
        .contains("persistent 300 s by /24: ")
        .contains("from one /24 are one client");
    assertThat(why("up", "master")).doesNotContain("persistent");
  }

  /** On the BACKUP all servers may be up, and this director serves nobody. */
  @Test
  void whereItsClientsGoIsSaid() {
    assertThat(why("up", "standby"))
        .doesNotContain("no sign")
        .contains("this director does not serve it")
        .contains("192.0.2.1 is not MASTER here");
    assertThat(why("up", "absent")).contains("neither a device nor a VRRP instance has 192.0.2.1");
    assertThat(why("up", "held")).doesNotContain("another director");
  }

  /** All servers may be up, and none gets a packet. */
  @Test
  void nothingIsServedWithoutAPlane() {
    var service =
        Samples.of(
            Service.class,
            "192.0.2.1",
            80,
            "tcp",
            "rr",
            "NAT",
            ServiceCondition.UP,
            1,
            null,
            false,
            0,
            0,
            0,
            List.of(SERVER),
            false,
            Serving.MASTER);
    var why =
        new WhyService(
            List.of(new WhyService.Place(service, List.of())),
            "nothing is forwarded: no memory; remedy: buy some");
    assertThat(WhyServiceFormatter.of(why, List.of()))
        .isEqualTo(
            """
            192.0.2.1:80/tcp is up, but nothing is forwarded: no memory; remedy: buy some
            """);
  }

  @Test
  void oneServiceMayBeWithoutThePlane() {
    Service service =
        ApiJson.from(
            Service.class,
            """
            {"vip":"192.0.2.1","port":80,"protocol":"tcp","state":"up","serving":"master",
             "reals":[],"not_forwarded":"the forwarding plane is not attached to eth1: busy"}
            """);
    assertThat(WhyServiceFormatter.of(WhyService.of(List.of(service), List.of(), null), List.of()))
        .isEqualTo(
            "192.0.2.1:80/tcp is up, but the forwarding plane is not attached to eth1: busy\n");
  }

  private static WhyService upWithDrops(String drops) {
    Service service =
        ApiJson.from(
            Service.class,
            """
            {"vip":"192.0.2.1","port":80,"protocol":"tcp","state":"up","serving":"master",
             "reals":[],"drops":{%s}}
            """
                .formatted(drops));
    return WhyService.of(List.of(service), List.of(), null);
  }

  /** All servers are up and at their limit, and every new client is refused. */
  @Test
  void dropsForLackOfAServerAreNamed() {
    assertThat(WhyServiceFormatter.of(upWithDrops("\"no_server\":6"), List.of()))
        .contains("(no_server): 6", "uthreshold")
        .doesNotContain("no sign");
    assertThat(WhyServiceFormatter.of(upWithDrops(""), List.of()))
        .contains("no sign")
        .doesNotContain("no_server");
  }

  @Test
  void onlyDropsThatAreFaultsAreNamed() {
    assertThat(WhyServiceFormatter.of(upWithDrops("\"collision\":7"), List.of()))
        .contains("(collision): 7")
        .doesNotContain("no sign");
    assertThat(WhyServiceFormatter.of(upWithDrops("\"awaited\":7,\"too_big\":7"), List.of()))
        .contains("no sign");
  }

  /** Its nodes pass their checks. */
  @Test
  void aKubernetesServiceWithoutPodsIsNotCalledFreeOfTrouble() {
    assertThat(
            WhyServiceFormatter.of(
                upWithDrops("").with(List.of("default/web has no pods")), List.of()))
        .isEqualTo("192.0.2.1:80/tcp is up\n");
  }

  @Test
  void dropsForLackOfAPortAreNamed() {
    var service =
        Samples.of(
            Service.class,
            "192.0.2.1",
            53,
            "udp",
            "rr",
            "FNAT",
            ServiceCondition.UP,
            1,
            null,
            false,
            0,
            0,
            0,
            List.of(SERVER),
            false,
            Serving.MASTER,
            0,
            0,
            0,
            0,
            Map.of("no_port", 16L));
    assertThat(WhyServiceFormatter.of(WhyService.of(List.of(service), List.of(), null), List.of()))
        .contains("local port (no_port): 16", "ip_local_port_range");
    assertThat(why("up", "master")).doesNotContain("no_port");
  }

  @Test
  void aBackupPointsToTheMasterWhenAttemptsHaveFailed() {
    var recent = new ClientCounts(50, 0, 0, 0, 0, 0, 0, 0);
    var minute = new ClientCounts(470, 0, 0, 0, 0, 0, 6, 0);
    assertThat(WhyServiceFormatter.of(withRates(Serving.STANDBY, recent, minute, ""), List.of()))
        .contains("run this command on the master")
        .doesNotContain("no sign");
  }

  private static String onBackup(String subject, int count, String services) {
    var served = new ClientCounts(50, 0, 0, 0, 0, 0, 0, 0);
    String peer =
        """
        {"address":"192.0.2.11","state":{"name":"lb1","services":"%s","problem_groups":[
          {"count":%d,"problem":{"code":"clients_unanswered","severity":"warning",
            "subject":{"kind":"service","id":"%s"},"summary":"a server is dead"}}]}}
        """
            .formatted(services, count, subject);
    return WhyServiceFormatter.of(
        withRates(Serving.STANDBY, served, served, ""), List.of(ApiJson.from(Peer.class, peer)));
  }

  @Test
  void aBackupShowsWhatTheMasterReportsAboutTheService() {
    assertThat(onBackup("192.0.2.1:80/tcp", 1, "same"))
        .contains("lb1 reports: a server is dead", "'sluice status' on lb1")
        .doesNotContain("no sign");
    assertThat(onBackup("192.0.2.1:81/tcp", 2, "same")).contains("1 more like it");
    assertThat(onBackup("192.0.2.1:81/tcp", 1, "same")).contains("no sign").doesNotContain("lb1");
    assertThat(onBackup("192.0.2.1:81/tcp", 1, "different"))
        .contains("the services of lb1 differ", "sluice diff --peer")
        .doesNotContain("no sign");
  }
}
