package dev.sluice.announce.router;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.router.RouterView.Session;
import dev.sluice.config.model.Announce.RoutingDaemon;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which answers of a routing daemon need a human. */
class RouterTroublesTest {
  private static final InetAddress VIP = InetAddress.ofLiteral("198.51.100.10");
  private static final Session SILENT = new Session("r1", "Established", Set.of());

  private final RouterTroubles words = new RouterTroubles();

  private List<String> look(Session... sessions) {
    return words.of(RoutingDaemon.BIRD, List.of(sessions), Set.of(VIP)).values().stream()
        .map(RouterTroubles.Trouble::text)
        .toList();
  }

  @Test
  void anExportMayTakeAMomentAndNoLonger() {
    for (int i = 0; i < 3; i++) {
      assertThat(look(SILENT)).isEmpty();
    }
    assertThat(look(SILENT))
        .singleElement()
        .asString()
        .contains("BIRD exports 198.51.100.10 to no router; remedy: ");
    assertThat(look(SILENT, new Session("r2", "Established", Set.of(VIP)))).isEmpty();
  }

  @Test
  void aSessionThatIsDownIsTheOnlyComplaint() {
    for (int i = 0; i < 10; i++) {
      assertThat(look(new Session("r1", "Active", Set.of())))
          .singleElement()
          .asString()
          .contains("session r1 is not established (Active)");
    }
  }
}
