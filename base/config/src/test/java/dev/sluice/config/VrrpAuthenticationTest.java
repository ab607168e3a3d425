package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.vrrp.Authentication;
import org.junit.jupiter.api.Test;

/** A VRRP instance that has both an {@code authentication} and an {@code auth_hmac} block. */
class VrrpAuthenticationTest {
  private static LoadResult load(int version) {
    String text =
        """
        vrrp_instance VI_1 {
          interface eth0
          virtual_router_id 51
          version %d
          authentication {
            auth_type PASS
            auth_pass secret
          }
          auth_hmac {
            key 1 0123456789abcdef0123456789abcdef
            active_key 1
          }
          virtual_ipaddress {
            10.0.0.1/24
          }
        }
        """
            .formatted(version);
    return ConfigLoader.parse("test.conf", text, new FakeEnvironment());
  }

  private static Authentication authentication(LoadResult result) {
    return result.configuration().vrrpInstances().getFirst().adverts().authentication();
  }

  private static String consequence(LoadResult result) {
    return result.diagnostics().stream()
        .filter(d -> d.message().contains("exclude one another"))
        .findFirst()
        .orElseThrow()
        .consequence();
  }

  /** Released versions send the password, and drop the adverts of a peer that does not. */
  @Test
  void thePasswordStaysAndTheErrorSaysSo() {
    LoadResult result = load(2);
    assertThat(authentication(result)).isEqualTo(new Authentication.Pass("secret"));
    assertThat(consequence(result)).startsWith("sluice still uses authentication");
  }

  @Test
  void version3DropsThePassword() {
    LoadResult result = load(3);
    assertThat(authentication(result)).isEqualTo(new Authentication.None());
    assertThat(consequence(result)).isEqualTo("authentication is dropped");
  }
}
