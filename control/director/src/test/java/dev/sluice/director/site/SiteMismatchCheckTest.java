package dev.sluice.director.site;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.PoolPolicy.Share;
import dev.sluice.config.model.service.Site;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class SiteMismatchCheckTest {
  private static final InetAddress NEAR = InetAddress.ofLiteral("10.1.0.12");
  private static final InetAddress FAR = InetAddress.ofLiteral("10.2.0.11");

  private static Site north(Net... networks) {
    var one = new Share(1, false);
    return new Site("north", false, new Site.Tiers(List.of(networks), one, one), null);
  }

  @Test
  void aPeerInTheSitesNetworkHasItsName() {
    Site north = north(new Net(InetAddress.ofLiteral("10.1.0.0"), 16));
    assertThat(SiteMismatchCheck.checkDifferentName(north, NEAR, "nort"))
        .asString()
        .startsWith("10.1.0.12 is in network 10.1.0.0/16 of site north, but names site nort,");
    assertThat(SiteMismatchCheck.checkDifferentName(north, NEAR, null))
        .asString()
        .contains("names no site");
    assertThat(SiteMismatchCheck.checkDifferentName(north, NEAR, "north")).isNull();
    assertThat(SiteMismatchCheck.checkDifferentName(north, FAR, "south")).isNull();
  }

  @Test
  void aSiteThatOwnsAllServersDoesNotOwnAllDirectors() {
    assertThat(SiteMismatchCheck.checkDifferentName(north(), FAR, "south")).isNull();
    assertThat(
            SiteMismatchCheck.checkDifferentName(
                north(new Net(InetAddress.ofLiteral("0.0.0.0"), 0)), FAR, "south"))
        .isNull();
  }
}
