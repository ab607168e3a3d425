package dev.sluice.lab;

import static dev.sluice.lab.MigratingPair.DIRECT;
import static dev.sluice.lab.MigratingPair.MARKED;
import static dev.sluice.lab.MigratingPair.NAT;
import static dev.sluice.lab.MigratingPair.NAT_SERVER;
import static dev.sluice.lab.MigratingPair.OFFICE;
import static dev.sluice.lab.MigratingPair.VIP;
import static dev.sluice.lab.MigratingPair.assertKept;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.MigratingPair.Director;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A pair whose services depend on netfilter moves from keepalived to sluice and back, with an
 * unedited file. Masqueraded connections are not held, because every failover ends them.
 */
@Tag("netns")
@Tag("ipvs")
@Tag("keepalived")
@Order(1)
@Tag("rest")
@ExtendWith(InKernelWithIpvs.class)
class MigrationWithFirewallTest {
  private static final List<String> RULES =
      List.of(
          "-t mangle -A PREROUTING -d %s -p tcp --dport %d -j MARK --set-mark 7"
              .formatted(VIP, MARKED),
          "-t nat -A POSTROUTING -d %s -p tcp --dport %d -j MASQUERADE".formatted(NAT_SERVER, NAT),
          "-A INPUT -i lo -j ACCEPT",
          "-A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT",
          "-A INPUT -s 10.98.1.0/30 -j ACCEPT",
          "-A INPUT -p tcp -m multiport --dports %d,%d -j ACCEPT".formatted(MARKED, NAT),
          "-A INPUT -s %s -p tcp --dport %d -j ACCEPT".formatted(OFFICE, DIRECT),
          "-P INPUT DROP");

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void thePairStaysWithIpvsAndBehavesAsBefore(Lab lab) {
    Requirements.tool("iptables-legacy", "iptables");
    var pair = new MigratingPair(lab, "fwmark 7");
    for (Director director : List.of(pair.lb1, pair.lb2)) {
      loadFirewall(director);
      director.host.sysctl("net.ipv4.vs.conntrack", "1");
      director.host.sysctl("net.ipv4.vs.expire_quiescent_template", "1");
      director.host.exec("ipvsadm", "--set", "7200", "120", "300");
    }
    pair.startWithKeepalived();
    assertThat(MigratingPair.isServed(pair.stranger, MARKED)).as("an open port").isTrue();
    var intrusions = new AtomicInteger();
    pair.stranger
        .threads("intruder")
        .start(() -> {
          while (true) {
            intrusions.addAndGet(MigratingPair.isServed(pair.stranger, DIRECT) ? 1 : 0);
            TimeUnit.MILLISECONDS.sleep(100);
          }
        });
    HeldConnections busy = pair.busy(2);
    HeldConnections idle = pair.idle(2);
    pair.lb2.awaitKernelConnections();

    migrate(pair, idle);
    HeldConnections idleSinceSluice = pair.idle(2);
    moveOnCommand(pair);
    restartBeforeTheFirewall(pair.lb2);

    pair.lb2.stopSluice();
    pair.lb2.startKeepalived();
    pair.lb1.stopSluice();
    pair.awaitMaster(pair.lb2);
    pair.lb1.startKeepalived();
    pair.awaitMaster(pair.lb1);
    assertKept("idle during the way back", idleSinceSluice);
    assertKept("busy all the time", busy);
    assertThat(intrusions).as("requests of the blocked client that were served").hasValue(0);
  }

  private static void loadFirewall(Director director) {
    RULES.forEach(rule -> director.host.exec(("iptables-legacy -w " + rule).split(" ", -1)));
  }

  private static void migrate(MigratingPair pair, HeldConnections idle) {
    LabDirector second = pair.lb2.sluice;
    pair.lb2.install();
    assertThat(second.runCommand("doctor", "-f", second.configurationFile().toString()).out())
        .contains("ipvs is chosen, because", "eBPF is no alternative")
        .doesNotContain("ipvsadm -D", "to eBPF", "lvs_plane xdp");
    pair.lb2.stopKeepalived();
    second.reload();
    assertThat(pair.lb2.awaitPlane("ipvs").get("reason").text()).contains("a mark of the firewall");
    second.awaitBackupOf("web", "10.98.1.1");
    assertThat(second.query("status").get("problems").items())
        .allMatch(problem -> problem.get("severity").text().equals("notice"));

    pair.lb1.stopKeepalivedAsMaster();
    pair.awaitMaster(pair.lb2);
    assertKept("idle when the master stopped", idle);
    // Only the wait before preempting lets the former master learn these connections.
    HeldConnections meanwhile = pair.busy(2);
    pair.lb1.sluice.start();
    var _ = pair.lb1.awaitPlane("ipvs");
    pair.awaitMaster(pair.lb1);
    assertKept("opened while the former master was down", meanwhile);
    assertThat(pair.lb1.host.exec("ipvsadm", "-L", "--timeout")).contains("7200 120 300");
    assertThat(pair.lb1.host.exec("sysctl", "-n", "net.ipv4.vs.expire_quiescent_template").strip())
        .isEqualTo("1");
  }

  private static void moveOnCommand(MigratingPair pair) {
    pair.lb1.sluice.runCommand("switchover", "web").orThrow();
    pair.awaitMaster(pair.lb2);
    pair.lb1.sluice.runCommand("switchover", "web", "--back").orThrow();
    pair.awaitMaster(pair.lb1);
    pair.lb1.sluice.runCommand("drain", "director").orThrow();
    pair.awaitMaster(pair.lb2);
    pair.lb1.sluice.runCommand("undrain", "director").orThrow();
    pair.awaitMaster(pair.lb1);
  }

  /** The file alone would now lead to eBPF, so only the stored choice can keep IPVS. */
  private static void restartBeforeTheFirewall(Director backup) {
    backup.stopSluice();
    for (String table : List.of("filter", "nat", "mangle")) {
      backup.host.exec("iptables-legacy", "-w", "-t", table, "-F");
    }
    backup.host.exec("iptables-legacy", "-w", "-P", "INPUT", "ACCEPT");
    backup.replaceInFile("fwmark 7", VIP + " " + MARKED);
    backup.sluice.start();
    assertThat(backup.awaitPlane("ipvs").get("reason").text()).contains("a mark of the firewall");
    backup.restoreFile();
    loadFirewall(backup);
  }
}
