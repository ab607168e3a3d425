package dev.sluice.lab;

import static dev.sluice.lab.MigratingPair.MARKED;
import static dev.sluice.lab.MigratingPair.OFFICE;
import static dev.sluice.lab.MigratingPair.VIP;
import static dev.sluice.lab.MigratingPair.assertKept;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A pair without a firewall moves from keepalived with IPVS to sluice with eBPF, and back. This
 * needs one kernel with both, which user-mode-linux is not; {@code ./dev dist kernel} boots one.
 */
@Tag("netns")
@Tag("xdp")
@Tag("keepalived")
@Tag("long")
@ExtendWith(LabExtension.class)
class MigrationToEbpfTest {
  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void thePairKeepsItsConnections(Lab lab) {
    Requirements.tool("ipvsadm", "ipvsadm");
    Assumptions.assumeTrue(
        lab.host("probe").run("ipvsadm", "-Ln").status() == 0, "this kernel has no IPVS");
    var pair = new MigratingPair(lab, VIP + " " + MARKED);
    pair.natServer.ip("route", "add", OFFICE, "via", VIP);
    pair.startWithKeepalived();
    HeldConnections busy = pair.busy(3);
    HeldConnections idle = pair.idle(3);
    pair.lb2.awaitKernelConnections();

    pair.lb2.install();
    pair.lb2.stopKeepalived();
    pair.lb2.sluice.reload();
    var _ = pair.lb2.awaitPlane("xdp");
    pair.lb2.sluice.process().awaitLog("connections from the kernel's IPVS", Lab.AWAIT_TIMEOUT);
    pair.lb1.stopKeepalivedAsMaster();
    pair.awaitMaster(pair.lb2);
    assertKept("idle when the master stopped", idle);

    HeldConnections meanwhile = pair.idle(3);
    pair.lb1.sluice.start();
    var _ = pair.lb1.awaitPlane("xdp");
    pair.awaitMaster(pair.lb1);
    assertKept("opened while the former master was down", meanwhile);

    HeldConnections sinceSluice = pair.idle(3);
    pair.lb2.stopSluice();
    pair.lb2.startKeepalived();
    pair.lb2.awaitKernelConnections();
    pair.lb1.stopSluice();
    pair.awaitMaster(pair.lb2);
    // IPVS repeats a connection only when it carries packets.
    sinceSluice.resume();
    pair.lb1.replaceInFile("state MASTER", "state BACKUP\n  preempt_delay 40");
    pair.lb1.startKeepalived();
    pair.awaitMaster(pair.lb1);
    assertKept("opened under sluice", sinceSluice);
    assertKept("busy all the time", busy);
  }
}
