package dev.sluice.director.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.director.event.ServiceAndServerNames;
import dev.sluice.director.testing.Blocks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServiceNameLookupTest {
  private static final String FILE =
      """
      virtual_server 192.0.2.10 80 {
        name shop
        protocol TCP
        real_server 10.0.0.1 80 {
          name web1
        }
        real_server 10.0.0.2 80 {
          name web2
        }
        real_server 10.0.0.11 80 {
        }
      }
      virtual_server 192.0.2.11 80 {
        protocol TCP
        real_server 10.0.0.2 80 {
          name other
        }
      }
      virtual_server 2001:db8::10 53 {
        name dns
        protocol UDP
        real_server 2001:db8::1 53 {
          name ns1
        }
      }
      virtual_server fwmark 7 {
        name marked
        real_server 10.0.0.3 {
          name any
        }
      }
      """;

  private final ServiceNameLookup names =
      ServiceNameLookup.of(
          ConfigLoader.parse("test", FILE, ConfigEnvironment.ofThisHost()).configuration());

  @ParameterizedTest
  @CsvSource({
    "192.0.2.10:80/tcp, 10.0.0.2:80, shop, web2",
    "192.0.2.11:80/tcp, 10.0.0.2:80, , other",
    "[2001:db8::10]:53/udp, [2001:db8::1]:53, dns, ns1",
    "fwmark 7, 10.0.0.3:0, marked, any",
    "fwmark 7 inet6, 10.0.0.3:0, ,",
    "*, 10.0.0.1:80, , web1",
    "*, 10.0.0.2:80, ,",
    "999.0.0.1:80/quic, no server, ,"
  })
  void findsNamesByIds(String service, String server, String serviceName, String serverName) {
    assertThat(names.ofIds(service, server))
        .isEqualTo(new ServiceAndServerNames(serviceName, serverName));
  }

  @Test
  void labelsKeepTheAddress() {
    assertThat(names.label(Blocks.WEB)).isEqualTo("shop (192.0.2.10:80/tcp)");
    assertThat(names.label(Blocks.WEB, ServiceIds.server("10.0.0.11:80")))
        .isEqualTo("10.0.0.11:80");
    assertThat(names.hostLabel(Blocks.WEB, Blocks.ip("10.0.0.2"))).isEqualTo("web2 (10.0.0.2)");
  }
}
