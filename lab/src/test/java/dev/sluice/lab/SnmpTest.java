package dev.sluice.lab;

import static dev.sluice.lab.SnmpMachine.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Monitoring asks Debian's snmpd for the daemon, and changes it. */
@Tag("netns")
@ExtendWith(LabExtension.class)
class SnmpTest {
  private static final String INSTANCE = MIB + ".2.3.1";
  private static final String STATE = INSTANCE + ".4.1";
  private static final String PRIORITY = INSTANCE + ".7.1";
  private static final String PREEMPT = INSTANCE + ".13.1";
  private static final String ACCEPT = INSTANCE + ".27.1";
  private static final String VIP = "10.94.1.100";
  private static final String MASTER = "INTEGER: 2";

  @BeforeAll
  static void tools() {
    Requirements.root();
    Requirements.tool("ping", "iputils-ping");
  }

  private static String router(SnmpMachine machine, String more) {
    return """
    global_defs {
      enable_snmp_vrrp
      enable_traps
      snmp_socket unix:%s
    }
    vrrp_instance web {
      interface eth0
      version 3
      virtual_router_id 51
      priority 100
      advert_int 0.2
      %s
      virtual_ipaddress {
        10.94.1.100/24
      }
    }
    """
        .formatted(machine.socket(), more);
  }

  @Test
  void theAgentMayComeLateAndGoAgain(Lab lab) throws IOException {
    SnmpMachine machine = SnmpMachine.in(lab);
    LabProcess heard = machine.trapReceiver();
    Director director =
        Director.sluice(machine.host(), Requirements.launcher(), router(machine, "")).start();
    director.process().awaitLog("no SNMP: the agent at unix:" + machine.folder(), Lab.PATIENCE);
    LabProcess agent = machine.agent();
    machine.awaitValue(STATE, MASTER);
    heard.awaitLog(MIB + ".2.3.1.4 = " + MASTER, Lab.PATIENCE);

    agent.kill();
    LabProcess _ = machine.agent();
    machine.awaitValue(STATE, MASTER);
    assertThat(director.holds("10.94.1.100")).isTrue();
    director.process().terminate(Lab.PATIENCE);
    heard.awaitLog(MIB + ".2.3.1.4 = INTEGER: 5", Lab.PATIENCE);
    machine.awaitValue(STATE, "No Such Object");
  }

  @Test
  void priorityPreemptionAndAcceptCanBeSetUntilAReload(Lab lab) throws IOException {
    Segment lan = lab.segment("lan");
    SnmpMachine machine = SnmpMachine.on(lan.join(lab.host("one"), "10.94.1.1/24"));
    Host other = lan.join(lab.host("two"), "10.94.1.2/24");
    Capture wire = Capture.on(lab, lan);
    LabProcess _ = machine.agent();
    Director one =
        Director.sluice(machine.host(), Requirements.launcher(), router(machine, "")).start();
    String second = router(machine, "priority 90").replace("enable_snmp_vrrp", "");
    Director two = Director.sluice(other, Requirements.launcher(), second).start();
    lab.await("the other to listen", () -> two.vrrpState("web").equals("BACKUP"));
    machine.awaitValue(STATE, MASTER);

    assertThat(machine.set(PRIORITY, 255).err()).contains("wrongValue");
    assertThat(machine.set(PREEMPT, 3).err()).contains("wrongValue");
    assertThat(machine.set(INSTANCE + ".28.1", 1).err()).contains("notWritable");
    machine.set(PRIORITY, 80).orThrow();
    assertThat(machine.ask("snmpget", PRIORITY)).contains("INTEGER: 80");
    two.awaitMaster("web", VIP);
    machine.set(PREEMPT, 2).orThrow();
    machine.set(PRIORITY, 120).orThrow();
    long since = System.nanoTime();
    lab.await("ten more adverts of the other", () -> wire.adverts(since, "10.94.1.2").size() > 10);
    assertThat(one.vrrpState("web")).isEqualTo("BACKUP");
    machine.set(PREEMPT, 1).orThrow();
    one.awaitMaster("web", VIP);

    lab.await("an answer", () -> answers(other));
    machine.set(ACCEPT, 2).orThrow();
    lab.await("no more answers", () -> !answers(other));
    one.process().awaitLog("web: SNMP has set 'no_accept'", Lab.PATIENCE);
    one.verb("reload").orThrow();
    machine.awaitValue(PRIORITY, "INTEGER: 100");
    lab.await("an answer again", () -> answers(other));
  }

  private static boolean answers(Host asking) {
    return !asking.holds(VIP) && asking.run("ping", "-c1", "-W0.5", VIP).status() == 0;
  }
}
