package dev.sluice.report.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ApiJson;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.api.trace.WhichAnswer;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.PredictedServerChoice;
import dev.sluice.lvs.PredictedServerChoice.Reason;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WhichResponseBuilderTest {
  private static final InetAddress VIP = InetAddress.ofLiteral("192.0.2.10");
  private static final VirtualServer.Key WEB = new VirtualServer.Key(VIP, 80, Protocol.TCP);
  private static final RealKey SERVER = new RealKey(InetAddress.ofLiteral("10.0.0.11"), 8080);

  private static ServiceTable.Service service(String scheduler) {
    return new ServiceTable.Service(
        WEB,
        new Scheduling(scheduler, false, true),
        new Persistence(300, 24),
        Features.NONE,
        List.of());
  }

  private static ClientServerLookup asked(
      PredictedServerChoice choice, ServiceTable.@Nullable Service service) {
    var packet =
        new PredictedServerChoice.Packet(
            InetAddress.ofLiteral("198.51.100.7"), 0, VIP, 80, Protocol.TCP, 0);
    var other = new VirtualServer.Key(VIP, 443, Protocol.TCP);
    return new ClientServerLookup(
        packet, choice, service, service == null ? List.of(other) : List.of(), null);
  }

  private static ClientServerLookup served(String scheduler, Reason reason) {
    return asked(
        new PredictedServerChoice("forwarded", WEB, SERVER, ForwardingMethod.NAT, reason),
        service(scheduler));
  }

  private static StatusReport.Service state(String fields) {
    return ApiJson.from(
        StatusReport.Service.class,
        "{\"vip\":\"192.0.2.10\",\"port\":80,\"protocol\":\"tcp\",\"reals\":[]," + fields + "}");
  }

  private static WhichAnswer answer(ClientServerLookup asked, String fields) {
    var web =
        ApiJson.from(
            VrrpReport.class,
            "{\"name\":\"web\",\"state\":\"BACKUP\",\"vips\":[\"192.0.2.10\"],"
                + "\"master\":\"192.0.2.2\"}");
    return WhichResponseBuilder.of(asked, List.of(web), state(fields));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "rr     | rr would select it for the next new connection",
        "dh     | dh always selects it for 192.0.2.10, while the servers stay the same",
        "maglev | maglev always selects it for this client and port, while the servers"
            + " stay the same; from another port it may be another one"
      })
  void theSchedulerSaysForHowLong(String scheduler, String explanation) {
    WhichAnswer answer =
        answer(
            served(scheduler, new Reason.Scheduled()), "\"state\":\"up\",\"serving\":\"master\"");
    assertThat(answer)
        .isEqualTo(
            new WhichAnswer(
                true,
                "198.51.100.7",
                "192.0.2.10:80/tcp",
                "192.0.2.10:80/tcp",
                "10.0.0.11:8080",
                "NAT",
                "scheduler",
                null,
                explanation,
                null,
                null));
  }

  @Test
  void persistenceCountsForTheWholeNetwork() {
    WhichAnswer answer = answer(served("rr", new Reason.Persistence(200)), "\"state\":\"up\"");
    assertThat(answer.reason()).isEqualTo("persistence");
    assertThat(answer.expiresSeconds()).isEqualTo(200);
    assertThat(answer.explanation())
        .isEqualTo(
            "persistence: each client of its /24 stays with it for another 200 s; each new"
                + " connection extends that");
  }

  @Test
  void aBackupSaysWhoHasTheAddress() {
    WhichAnswer answer =
        answer(served("rr", new Reason.Scheduled()), "\"state\":\"up\",\"serving\":\"standby\"");
    assertThat(answer.served()).isFalse();
    assertThat(answer.reason()).isEqualTo("standby");
    assertThat(answer.explanation())
        .isEqualTo(
            "clients do not come to this director: web is BACKUP, and 192.0.2.2 is MASTER; from here"
                + " it would go to 10.0.0.11:8080");
  }

  @Test
  void withoutAServerTheServiceSaysWhy() {
    var none = new PredictedServerChoice("no_server", WEB, null, null, null);
    assertThat(answer(asked(none, service("rr")), "\"state\":\"down\"").explanation())
        .isEqualTo("192.0.2.10:80/tcp is down: it has no server");
    assertThat(answer(asked(none, service("sh")), "\"state\":\"up\"").explanation())
        .contains("the server that sh selects accepts no new");
  }

  @Test
  void withoutAServiceThoseBesideItAreNamed() {
    var none = new PredictedServerChoice("no_service", null, null, null, null);
    assertThat(WhichResponseBuilder.of(asked(none, null), List.of(), null).explanation())
        .isEqualTo("there is no service 192.0.2.10:80/tcp; 192.0.2.10 has 443/tcp");
  }
}
