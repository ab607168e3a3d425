package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** A service that only this machine's programs reach, and nobody elsewhere can answer. */
class LoopbackServiceTest {
  private static List<String> complaints(String vip, String server) {
    String text =
        """
        virtual_server %s 3306 {
          lb_algo rr
          lb_kind NAT
          protocol TCP
          real_server %s 3306 {
          }
        }
        """
            .formatted(vip, server);
    return ConfigLoader.parse("test.conf", text, new FakeEnvironment()).diagnostics().stream()
        .filter(d -> d.code().equals("loopback-service"))
        .map(Diagnostic::remedy)
        .toList();
  }

  @Test
  void aLoopbackAddressCannotHaveServersElsewhere() {
    assertThat(complaints("127.0.0.1", "192.0.2.11"))
        .singleElement()
        .asString()
        .contains("another address of this machine");
    assertThat(complaints("::1", "2001:db8::11")).hasSize(1);
    assertThat(complaints("127.0.0.1", "127.0.0.1")).isEmpty();
    assertThat(complaints("192.0.2.10", "192.0.2.11")).isEmpty();
  }
}
