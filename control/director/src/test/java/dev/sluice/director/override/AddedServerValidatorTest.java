package dev.sluice.director.override;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AddedServerValidatorTest {
  /** Adds a block, then a server to it. */
  private static RuntimeOverrides add(int port, String lines, String real) {
    String block =
        "virtual_server 192.0.2.10 %s {\nprotocol TCP\n%s\nreal_server 192.0.2.20 {\n}\n}\n"
            .formatted(port, lines);
    return OverrideEditor.apply(
        RuntimeOverrides.NONE,
        List.of(
            new ServiceChange(Operation.ADD, null, null, null, null, null, block),
            new ServiceChange(Operation.ADD, "192.0.2.10", real, null, null, null, null)),
        Map.of(),
        text ->
            ConfigLoader.parse("added", text, ConfigEnvironment.withEveryInterface("test"))
                .configuration()
                .virtualServers()
                .getFirst(),
        Instant.EPOCH);
  }

  @ParameterizedTest
  @CsvSource({
    "lb_kind NAT, 192.0.2.21:0, cannot have port 0",
    "lb_kind DR, 192.0.2.21:0, cannot have port 0",
    "sorry_server 224.0.0.18 80, 192.0.2.21, a multicast address"
  })
  void aServerThatClientsWouldNotReachIsRefused(String lines, String real, String reason) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> add(80, lines, real))
        .withMessageContaining(reason);
  }

  @ParameterizedTest
  @CsvSource({
    "80, lb_kind NAT, 192.0.2.21:8080",
    "80, lb_kind DR, 192.0.2.21:80",
    "0, persistence_timeout 60, 192.0.2.21:0"
  })
  void aPortThatClientsReachIsAccepted(int port, String lines, String real) {
    assertThat(add(port, lines, real).all().getLast().real()).isEqualTo(real);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0.0.0.0",
        "0.0.0.11:80",
        "::",
        "[::ffff:0.0.0.0]:80",
        "224.0.0.18",
        "ff02::12",
        "255.255.255.255",
        "11",
        "11:80",
        "192.0.2",
        "192.0.2.021",
        "192.0.2.256",
        "192.0.2.21:65536",
        "192.0.2.21:+80",
        "192.0.2.21:",
        "[192.0.2.21]",
        "fe80::1%1",
        "web",
        ""
      })
  void whatNoServerCanHaveIsRefused(String typed) {
    assertThatIllegalArgumentException().isThrownBy(() -> AddedServerValidator.parse(typed, 80));
  }

  @ParameterizedTest
  @CsvSource({
    "192.0.2.21, 192.0.2.21, 80",
    "127.0.0.1:8080, 127.0.0.1, 8080",
    "2001:DB8::21, 2001:db8::21, 80",
    "[2001:db8::21], 2001:db8::21, 80",
    "[2001:db8::21]:443, 2001:db8::21, 443"
  })
  void unicastAddressesAreAccepted(String typed, String address, int port) {
    assertThat(AddedServerValidator.parse(typed, 80))
        .isEqualTo(new InetSocketAddress(InetAddress.ofLiteral(address), port));
  }
}
