package dev.sluice.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.discovery.ServerHealth.Status;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What becomes of the servers that a source names. */
class ServiceWithDiscoveredServersTest {
  private static final String SOURCE = "real_server srv web.test {\nweight 2\nTCP_CHECK {\n}\n}";
  private static final String WRITTEN = "real_server 192.0.2.21 80 {\nweight 9\n}\n";

  private static VirtualServer service(String kind, String servers) {
    String text =
        "virtual_server 192.0.2.10 80 {\nlb_kind %s\nprotocol TCP\n%s\n}\n"
            .formatted(kind, servers);
    return ConfigLoader.parse("x", text, ConfigEnvironment.ofThisHost(null))
        .configuration()
        .virtualServers()
        .getFirst();
  }

  private static VirtualServer with(VirtualServer written, String... lines) {
    return ServiceWithDiscoveredServers.of(written, null, _ -> list(lines), ServerHealth.UNKNOWN)
        .service();
  }

  private static List<DiscoveredServer> list(String... lines) {
    return Stream.of(lines).map(DiscoveredServer::parse).toList();
  }

  private static List<String> servers(VirtualServer of) {
    return of.realServers().stream()
        .map(r -> Addresses.endpoint(r.address(), r.port()) + " " + r.weight())
        .toList();
  }

  @Test
  void eachIsConfiguredAsTheBlockSays() {
    VirtualServer now =
        with(
            service("NAT", WRITTEN + SOURCE), "192.0.2.21", "192.0.2.22", "192.0.2.22 81 weight 0");
    assertThat(servers(now))
        .containsExactly("192.0.2.21:80 9", "192.0.2.22:80 2", "192.0.2.22:81 0");
    Checker.Connection checked =
        ((Checker.Tcp) now.realServers().getLast().checkers().getFirst()).connection();
    assertThat(Addresses.endpoint(checked.address(), checked.port())).isEqualTo("192.0.2.22:81");
  }

  @Test
  void aServerHasTheNameOfItsLineOrElseOfTheBlock() throws Exception {
    List<DiscoveredServer> read =
        new ServerListLineParser(
                "192.0.2.22 name web2 weight 3, 192.0.2.23 81 weight=2 name=web3 192.0.2.24")
            .servers(false);
    String[] stored = read.stream().map(DiscoveredServer::line).toArray(String[]::new);

    VirtualServer now = with(service("NAT", "real_server srv web.test {\nname pool\n}"), stored);

    assertThat(now.realServers())
        .extracting(r -> r.name() + " " + r.weight())
        .containsExactly("web2 3", "web3 2", "pool 1");
    assertThatThrownBy(() -> new ServerListLineParser("192.0.2.22 name 192.0.2.23").servers(false))
        .hasMessageContaining("must not look like");
  }

  @Test
  void directRoutingKeepsThePort() {
    assertThat(servers(with(service("DR", SOURCE), "192.0.2.22 81", "192.0.2.22 82")))
        .containsExactly("192.0.2.22:80 2");
  }

  @Test
  void aSourceThatNeverAnsweredEmptiesNoService() {
    assertThat(
            servers(
                ServiceWithDiscoveredServers.of(
                        service("DR", SOURCE),
                        ServiceWithDiscoveredServers.none(service("DR", WRITTEN)),
                        _ -> List.of(),
                        ServerHealth.UNKNOWN)
                    .service()))
        .containsExactly("192.0.2.21:80 9");
  }

  @Test
  void aPortBehindSrvReplacesThoseOfTheRecords() {
    assertThat(servers(with(service("NAT", "real_server srv web.test 8443 {\n}"), "192.0.2.22 81")))
        .containsExactly("192.0.2.22:8443 1");
  }

  @Test
  void aServerWithTwoWeightsIsNamed() {
    List<DiscoveredServer> twice = list("192.0.2.22 weight 5", "192.0.2.22 80 weight 0");
    assertThat(
            ServiceWithDiscoveredServers.of(
                    service("NAT", SOURCE), null, _ -> twice, ServerHealth.UNKNOWN)
                .warnings()
                .values())
        .singleElement()
        .asString()
        .contains("192.0.2.22:80 is listed twice, with weight 5 and weight 0");
  }

  /** The next step of a service whose three priorities have the ports 1, 2 and 3. */
  private static ServiceWithDiscoveredServers next(
      @Nullable ServiceWithDiscoveredServers before, int busyPort, Status... byPort) {
    var health =
        new ServerHealth() {
          @Override
          public Status status(InetSocketAddress server) {
            return server.getPort() > byPort.length
                ? Status.UNDECIDED
                : byPort[server.getPort() - 1];
          }

          @Override
          public boolean isBusy(InetSocketAddress server) {
            return server.getPort() == busyPort;
          }
        };
    List<DiscoveredServer> all =
        list("10.0.0.1 1", "10.0.0.1 2 priority 5", "10.0.0.1 3 priority 9");
    return ServiceWithDiscoveredServers.of(service("NAT", SOURCE), before, _ -> all, health);
  }

  @Test
  void theNextPriorityServesWhileNoBetterTargetIsUsable() {
    ServiceWithDiscoveredServers now = next(null, 0);
    assertThat(servers(now.service())).containsExactly("10.0.0.1:1 2");
    now = next(now, 0, Status.UNUSABLE);
    assertThat(servers(now.service())).containsExactly("10.0.0.1:1 2", "10.0.0.1:2 2");
    now = next(now, 0, Status.UNUSABLE, Status.UNUSABLE);
    assertThat(servers(now.service())).hasSize(3);
    now = next(now, 0, Status.UNDECIDED, Status.UNUSABLE, Status.USABLE);
    assertThat(servers(now.service())).as("not proven yet").contains("10.0.0.1:3 2");
    now = next(now, 3, Status.USABLE, Status.UNUSABLE, Status.USABLE);
    assertThat(servers(now.service())).containsExactly("10.0.0.1:1 2", "10.0.0.1:3 0");
    now = next(now, 0, Status.USABLE);
    assertThat(servers(now.service())).containsExactly("10.0.0.1:1 2");
  }

  private static List<DiscoveredServer> many(int network, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> new DiscoveredServer(Addresses.ofBits((network << 24) + i), 0, null, 0))
        .toList();
  }

  private static ServiceWithDiscoveredServers ofTwo(
      @Nullable ServiceWithDiscoveredServers before,
      List<DiscoveredServer> a,
      List<DiscoveredServer> b) {
    VirtualServer written =
        service("NAT", WRITTEN + "real_server dns a {\n}\nreal_server dns b {\n}");
    return ServiceWithDiscoveredServers.of(
        written, before, origin -> origin.name().equals("a") ? a : b, ServerHealth.UNKNOWN);
  }

  @Test
  void ofSourcesThatAreTooLongTogetherTheOneThatGrewKeepsItsLastList() {
    ServiceWithDiscoveredServers first = ofTwo(null, many(10, 2), many(11, 9000));
    ServiceWithDiscoveredServers second = ofTwo(first, many(10, 9000), many(11, 9000));
    assertThat(second.service()).isSameAs(first.service());
    assertThat(second.warnings().values())
        .singleElement()
        .asString()
        .contains("dns a", "18001", "16384");

    ServiceWithDiscoveredServers third = ofTwo(second, many(10, 9000), many(11, 7383));
    assertThat(third.service().realServers().size()).isEqualTo(16_384);
    assertThat(third.warnings().values()).isEmpty();

    assertThat(ofTwo(null, many(10, 9000), many(11, 9000)).service().realServers().size())
        .as("at a start")
        .isEqualTo(9001);
    assertThat(ofTwo(null, many(10, 9000), many(10, 9000)).warnings().values())
        .as("the same")
        .isEmpty();
  }

  @Test
  void aPortThatDirectRoutingIgnoresIsNamed() {
    String file = "real_server file /servers {\n}";
    assertThat(warnings("DR", file, "192.0.2.21 5"))
        .singleElement()
        .asString()
        .contains("192.0.2.21 is listed with port 5", "with DR", "ADDRESS weight N");
    assertThat(warnings("TUN", SOURCE, "192.0.2.21 8080")).hasSize(1);
    assertThat(warnings("DR", file, "192.0.2.21 80", "192.0.2.22")).isEmpty();
    assertThat(warnings("NAT", file, "192.0.2.21 5")).isEmpty();
    assertThat(warnings("DR", "real_server srv web.test 80 {\n}", "192.0.2.21 8080")).isEmpty();
  }

  private static Collection<Diagnosis> warnings(String kind, String source, String... lines) {
    return ServiceWithDiscoveredServers.of(
            service(kind, source), null, _ -> list(lines), ServerHealth.UNKNOWN)
        .warnings()
        .values();
  }
}
