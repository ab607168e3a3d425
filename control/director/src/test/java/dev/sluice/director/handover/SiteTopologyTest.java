package dev.sluice.director.handover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.handover.SiteTopology.Director;
import dev.sluice.sync.SiteDrainCommands;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When {@code drain site north} is refused. */
class SiteTopologyTest {
  private static final Set<InetAddress> VIP = Set.of(InetAddress.ofLiteral("198.51.100.10"));

  private static SiteTopology with(Director other, SiteDrainCommands orders) {
    return new SiteTopology(
        "north", List.of(director("here", "north", VIP, true), other), orders, Set.of());
  }

  @Test
  void aDirectorOfTheSameSiteIsNoSuccessor() {
    assertThat(with(director("b", "north", VIP, true), SiteDrainCommands.NONE).refusal())
        .contains("no director of another site");
  }

  @Test
  void theLastSiteStays() {
    assertThat(
            with(
                    director("b", "south", Set.of(), true),
                    SiteDrainCommands.NONE.with("south", true, 1, 1))
                .refusal())
        .contains("site south is drained", "'sluice undrain site south'")
        .doesNotContain("peer line");
  }

  @Test
  void theOtherSiteHasToKnowTheConnections() {
    assertThat(with(director("b", "south", VIP, false), SiteDrainCommands.NONE).refusal())
        .contains("not in sync with b");
  }

  @Test
  void aSiteBelowItsQuorumStaysWhileNobodyIsBetterOff() {
    var weak = director("here", "north", Set.of(), true);
    for (Set<InetAddress> south : List.of(Set.<InetAddress>of(), VIP)) {
      List<Director> all = List.of(weak, director("b", "south", south, true));
      var move = new SiteTopology("north", all, SiteDrainCommands.NONE, VIP);
      assertThat(move.refusal()).isNull();
      assertThat(move.addressMoves().stream().anyMatch(a -> a.obstacle() != null))
          .isEqualTo(south.isEmpty());
    }
  }

  @Test
  void theOtherSiteHasToAnnounceEachAddress() {
    SiteTopology move = with(director("b", "south", Set.of(), true), SiteDrainCommands.NONE);
    assertThat(move.refusal()).isNull();
    assertThat(move.addressMoves().getFirst().obstacle()).contains("announces it");
  }

  private static Director director(
      String name, String site, Set<InetAddress> vips, boolean inSync) {
    return new Director(name, site, vips, inSync, List.of(), List.of());
  }
}
