package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.service.Site;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The block {@code site}, and what {@code check} says about it. */
class SiteTest {
  private static final String SERVICE =
      "virtual_server 198.51.100.10 80 {\nlb_kind DR\nlb_algo rr\nprotocol TCP\nreal_server 10.1.0.21 80 {\n}\n}\n";

  private static LoadResult load(String text) {
    return ConfigLoader.parse("x", SERVICE + text, new FakeEnvironment());
  }

  private static List<String> codes(String text) {
    return load(text).diagnostics().stream()
        .filter(d -> d.severity() != Diagnostic.Severity.INFO)
        .map(Diagnostic::code)
        .toList();
  }

  @Test
  void aServerBelongsToTheSiteByItsAddress() {
    var file =
        load("site north {\nnetwork 10.1.0.0/17 2001:db8:1::/48\nquorum 50%\n}\n").configuration();
    Site.Tiers tiers = Objects.requireNonNull(file.site()).tiers();
    assertThat(List.of("10.1.127.255", "10.1.128.0", "2001:db8:1::5", "2001:db8:2::5"))
        .map(address -> tiers.owns(InetAddress.ofLiteral(address)))
        .containsExactly(true, false, true, false);
    assertThat(tiers.borrowBelow()).hasToString("50%");
    assertThat(Objects.requireNonNull(file.virtualServers().getFirst().pool().policy()).tiers())
        .isEqualTo(tiers);
  }

  @Test
  void aBackupSiteAnnouncesAllAddressesSo() {
    var file =
        load("announce {\nvirtual_ipaddress {\n198.51.100.10\n}\n}\nsite south {\nbackup\n}\n");
    assertThat(Objects.requireNonNull(file.configuration().announce()).addresses())
        .map(Announce.Address::backup)
        .containsExactly(true);
  }

  @Test
  void whatCheckSays() {
    assertThat(codes("site north {\n}\n")).isEmpty();
    assertThat(codes("site north {\n}\nsite south {\n}\n")).containsExactly("second-site");
    assertThat(codes("site north {\nquorum 2\n}\n")).containsExactly("site-quorum");
    assertThat(codes("site north {\nquorum 100%\n}\n")).isEmpty();
    assertThat(codes("site no/rth {\n}\n")).containsExactly("site-name");
    assertThat(codes("site north {\nbackup\n}\n")).containsExactly("site-backup");
    assertThat(codes("site north {\nnetwork 10.2.0.0/16\n}\n"))
        .containsExactly("site-without-servers");
    assertThat(codes("site north {\nnetwork 10.1.0.0/6\n}\n")).containsExactly("site-network");
    assertThat(codes("site north {\nnetwork 10.1.0.21 0.0.0.0/0 fd00::/8\n}\n")).isEmpty();
    assertThat(codes("site north {\nhealth_file health\n}\n")).containsExactly("health-file");
  }
}
