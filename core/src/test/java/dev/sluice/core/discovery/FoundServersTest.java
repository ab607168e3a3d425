package dev.sluice.core.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Checker;
import dev.sluice.config.model.VirtualServer;
import dev.sluice.discovery.FoundServer;
import dev.sluice.linux.Addresses;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What becomes of the servers that a source names. */
class FoundServersTest {
  private static final String SOURCE = "real_server srv web.test {\nweight 2\nTCP_CHECK {\n}\n}";
  private static final String WRITTEN = "real_server 192.0.2.21 80 {\nweight 9\n}\n";

  private static VirtualServer service(String kind, String servers) {
    String text =
        "virtual_server 192.0.2.10 80 {\nlb_kind %s\nprotocol TCP\n%s\n}\n"
            .formatted(kind, servers);
    return ConfigLoader.parse("x", text, ConfigEnvironment.ofThisMachine(null))
        .configuration()
        .virtualServers()
        .getFirst();
  }

  private static VirtualServer with(VirtualServer written, String... lines) {
    return FoundServers.into(
        written,
        null,
        _ ->
            Stream.of(lines).map(line -> Objects.requireNonNull(FoundServer.parse(line))).toList());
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
  void directRoutingKeepsThePort() {
    assertThat(servers(with(service("DR", SOURCE), "192.0.2.22 81", "192.0.2.22 82")))
        .containsExactly("192.0.2.22:80 2");
  }

  @Test
  void aSourceThatNeverAnsweredEmptiesNoService() {
    assertThat(
            servers(
                FoundServers.into(service("DR", SOURCE), service("DR", WRITTEN), _ -> List.of())))
        .containsExactly("192.0.2.21:80 9");
  }
}
