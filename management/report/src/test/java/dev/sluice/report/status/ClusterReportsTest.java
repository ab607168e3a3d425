package dev.sluice.report.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.status.ClusterReport;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestPair;
import dev.sluice.sync.DirectorSummary;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterReportsTest {
  private static ClusterReport.Director row(DirectorSummary summary) {
    var member = new ClusterReports.Member("lb", false, summary.site(), summary, "", null);
    return ClusterReports.of(List.of(member)).directors().getFirst();
  }

  @Test
  void theMasterAndTheBackupOfADrainedSiteGiveTheDrainAsTheirReason() {
    String file = Blocks.site("north", "") + Blocks.instance(100) + Blocks.service();
    var pair = new TestPair(file, file);
    assertThat(row(pair.a.told()).reason()).isEmpty();

    var _ =
        pair.order(
            new HandoverCommand.DrainSite("north", new DirectorOrder(false, true, false, false)));

    assertThat(List.of(row(pair.a.told()), row(pair.b.told())))
        .allSatisfy(row -> assertThat(row.reason()).contains("the site is drained"));
  }

  @Test
  void anOlderPeerThatOffersItsAddressesIsUp() {
    String file = Blocks.ANNOUNCE_BLOCK + Blocks.service();
    var pair = new TestPair(file, file);
    pair.pass(15_000);

    assertThat(row(TestPair.with(pair.b.told(), null)).state()).isEqualTo("up");
  }
}
