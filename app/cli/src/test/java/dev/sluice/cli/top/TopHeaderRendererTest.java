package dev.sluice.cli.top;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.OpenEnum;
import dev.sluice.api.config.DriftState;
import dev.sluice.api.status.AnnounceReport;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.RouteState;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.SiteRole;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.SyncState;
import dev.sluice.api.status.WayState;
import dev.sluice.api.testing.Samples;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What {@code top} says of a director that announces. */
class TopHeaderRendererTest {
  @Test
  void aDrainIsNoWarningAndStillToBeSeen() {
    List<AnnounceReport.Address> addresses =
        Stream.of("drain", "withdrawn", "drain")
            .map(state ->
                new AnnounceReport.Address(
                    "", OpenEnum.of(RouteState.class, state), "", "", List.of(), List.of(), null))
            .toList();
    var report = new AnnounceReport("bird", true, null, List.of(), addresses);
    var site = new SiteReport("north", SiteRole.DRAINED, List.of(), List.of(), List.of());
    assertThat(StyledLine.ofParts(TopHeaderRenderer.announced(report, site), 80).text())
        .isEqualTo("site north DRAINED  Announced  2 DRAIN  1 WITHDRAWN");
  }

  private static String peer(String sync, String text, int drifted, int trouble) {
    var way = Samples.of(StatusReport.Way.class, WayState.IN_STEP, "");
    var state =
        new PeerState(
            "lb2.example.com",
            "1.0",
            null,
            OpenEnum.of(SyncState.class, sync),
            text,
            DriftState.SAME,
            drifted,
            List.of(),
            trouble,
            List.of(),
            List.of());
    return TopHeaderRenderer.peer(
            Samples.of(StatusReport.Peer.class, "192.0.2.2", way, way, 0, 0, 0, state))
        .text();
  }

  @Test
  void aPeerIsShownWithVersionStateAndTrouble() {
    assertThat(peer("in_sync", "in sync", 0, 0)).isEqualTo("lb2 1.0 in sync");
    assertThat(peer("in_sync", "in sync", 1, 2)).isEqualTo("lb2 1.0 differs, trouble 2");
    assertThat(peer("down", "lb2 does not answer on the sync port", 0, 0))
        .isEqualTo("lb2 NO ANSWER");
  }
}
