package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.address.FloatingAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FloatingAddressTest {
  private static final String INSTANCE =
      "vrrp_instance %s {\ninterface eth0\nvirtual_router_id %d\nunicast_peer {\n10.0.0.2\n}\nvirtual_ipaddress {\n%s\n}\n}\n";

  private static LoadResult load(String address, String lines) {
    String text =
        "floating_address %s {\n%s\n}\n".formatted(address, lines.replace(';', '\n'))
            + INSTANCE.formatted("mail", 1, "203.0.113.25")
            + INSTANCE.formatted("web", 2, "203.0.113.10");
    return ConfigLoader.parse("test.conf", text, new FakeEnvironment());
  }

  @Test
  void itBelongsToTheInstanceThatHasTheAddress() {
    LoadResult loaded = load("203.0.113.10", "provider hetzner;token_file /etc/token");
    assertThat(loaded.configuration().floatingAddresses())
        .extracting(FloatingAddress::instance)
        .containsExactly("web");
    assertThat(loaded.losses()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "http://web_proxy.test:3128/, http://web_proxy.test:3128",
    "192.0.2.1:8080, http://192.0.2.1:8080",
    "http://[2001:db8::1]:80, http://[2001:db8::1]:80"
  })
  void readsAProxy(String written, URI url) {
    LoadResult loaded =
        load("203.0.113.10", "provider aws_private;proxy_login_file /l;proxy " + written);
    assertThat(loaded.configuration().floatingAddresses().getFirst().access().proxy())
        .isEqualTo(new FloatingAddress.Proxy(url, Path.of("/l")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "proxy http://me:5ec4e7@p:3128",
        "proxy http://me:5ec4e7#x@p:3128",
        "proxy http://p:3128 me:5ec4e7",
        "https_proxy=http://me:5ec4e7@p:3128",
        "proxy_password 5ec4e7",
        "proxy_login me:5ec4e7",
        "proxy_login_file me:5ec4e7"
      })
  void aProxyPasswordInTheWrongPlaceIsNotShown(String line) {
    LoadResult loaded = load("203.0.113.10", "provider aws_private;" + line);
    assertThat(loaded.diagnostics()).isNotEmpty();
    assertThat(loaded.diagnostics() + " " + loaded.text().blocksWith("", 100))
        .doesNotContain("5ec4e7");
  }

  @Test
  void aMissingBraceDoesNotSwallowTheNextInstance() {
    String text =
        "floating_address 203.0.113.10 {\nprovider aws_elastic\n"
            + INSTANCE.formatted("web", 2, "203.0.113.10");
    assertThat(
            ConfigLoader.parse("test.conf", text, new FakeEnvironment())
                .configuration()
                .vrrpInstances())
        .hasSize(1);
  }

  @Test
  void trackQuorumNeedsTheAddressInTheInstance() {
    String text =
        "connection_sync {\nkey /k\n}\nvrrp_instance web {\ninterface eth0\nvirtual_router_id 1\nunicast_peer {\n10.0.0.2\n}\nno_virtual_ipaddress\ntrack_quorum\n}\n";
    assertThat(ConfigLoader.parse("test.conf", text, new FakeEnvironment()).diagnostics())
        .anyMatch(
            one -> one.code().equals("track-quorum") && one.consequence().contains("addresses"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "%s",
        "token %s",
        "HCLOUD_TOKEN=%s",
        "provider hetzner %s",
        "provider %s",
        "token_file %s",
        "token_file /t %s",
        "server_id %s",
        "interval %s",
        "command /absent --key %s"
      })
  void aTokenInTheWrongPlaceIsNotShown(String line) {
    for (String token : List.of("jEh3".repeat(16), "dop_v1_" + "0a1b".repeat(16))) {
      LoadResult loaded = load("203.0.113.10", line.formatted(token));
      assertThat(loaded.diagnostics()).isNotEmpty();
      assertThat(loaded.diagnostics() + " " + loaded.text().blocksWith("", 100))
          .doesNotContain(token.substring(8, 20));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          203.0.113.10    | token_file /t                                  | has no provider
          203.0.113.10    | provider hetzner                               | has no token
          203.0.113.10    | provider hetzner;token_file a-secret           | absolute path
          203.0.113.10    | provider hetzner;token_file /t;server_id lb1   | not a number
          203.0.113.10    | provider hetzner;token_file /t;endpoint api.io | wrong value
          203.0.113.10    | provider aws_private;route_table rtb-1         | does not use
          203.0.113.10    | provider aws_private;serverid eni-1            | misspelt
          203.0.113.10    | provider aws_private;endpiont https://api.io   | misspelt
          203.0.113.10    | provider aws_private;proxy http://me:pw@p:3128 | proxy_login_file
          203.0.113.10    | provider aws_private;proxy_login_file /l       | no proxy
          203.0.113.10    | provider aws_private;proxi http://p:3128       | misspelt
          203.0.113.10    | provider aws_route                             | no route table
          203.0.113.10    | provider command;command /absent               | no command that can run
          203.0.113.10    | provider aws_private;vrrp_instance wbe         | does not exist
          203.0.113.11    | provider aws_elastic                           | belongs to no vrrp_instance
          2001:db8::1     | provider aws_elastic                           | IPv6
          203.0.113.10/32 | provider aws_elastic                           | not a single IP address
          """)
  void aBlockThatIsNotFullyUnderstoodMovesNothing(String address, String lines, String message) {
    LoadResult loaded = load(address, lines);
    assertThat(loaded.configuration().floatingAddresses()).isEmpty();
    assertThat(loaded.diagnostics()).anyMatch(one -> one.message().contains(message));
    assertThat(loaded.verdict()).isNotEqualTo(LoadVerdict.CLEAN);
  }
}
