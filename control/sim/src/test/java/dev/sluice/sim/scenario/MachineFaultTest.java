package dev.sluice.sim.scenario;

import static dev.sluice.sim.cluster.MachineFaults.report;
import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.HostFault;
import dev.sluice.director.port.HostFault.Kind;
import dev.sluice.linux.Diagnosis;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A fault of the machine moves an address only to a director that is better off. */
class MachineFaultTest {
  private static final String SERVICES = SERVICE + SERVICE.replace(" 80 ", " 443 ");
  private static final VirtualServer.Key HTTP = ClusterLayout.service(WEB);
  private static final VirtualServer.Key HTTPS = new VirtualServer.Key(WEB, 443, HTTP.protocol());
  private static final VrrpMachineEvent.PriorityTermSet UPLINK_DOWN =
      new VrrpMachineEvent.PriorityTermSet(EffectivePriority.Source.SCRIPT, "uplink", -100);

  private static ScriptedPair pair(String sync, String line) {
    return new ScriptedPair(1, sync + SERVICES + web(150, line), sync + SERVICES + web(100, line));
  }

  private static ScriptedPair returningWith(Kind fault, String sync) {
    ScriptedPair pair = pair(sync, "");
    pair.b.start();
    pair.pass(20);
    pair.a.start();
    report(pair.a, fault, HTTP);
    return pair;
  }

  @Test
  void aGatewayThatDiesForBothMovesNothing() {
    ScriptedPair pair = pair(SYNC, "").start();
    report(pair.a, Kind.GATEWAY, HTTP);
    pair.stays("until b's ARP entry expires", 45, () -> !pair.b.holds(WEB));
    report(pair.b, Kind.GATEWAY, HTTP);
    pair.stays("while both know", 60, () -> !pair.b.holds(WEB));
    report(pair.b, Kind.GATEWAY);
    pair.stays("when b is answered first", 10, () -> !pair.b.holds(WEB));
    pair.await("a to give way, as the fault is its own now", () -> !pair.a.holds(WEB));
  }

  @Test
  void withoutSyncADeadGatewayLeavesTrackersWorkingForOtherServices() {
    ScriptedPair pair = pair("", "").start();
    report(pair.b, Kind.GATEWAY, HTTP, HTTPS);
    pair.a.setPriorityTerm("web", UPLINK_DOWN);
    pair.stays("b can forward nothing", 20, () -> !pair.b.holds(WEB));
    report(pair.b, Kind.GATEWAY, HTTP);
    pair.pass(6);
    assertThat(pair.holders(WEB)).containsExactly(pair.b);
  }

  @ParameterizedTest
  @EnumSource(names = {"GATEWAY", "SILENT_DEFAULT_GATEWAY"})
  void withoutSyncADeadGatewayPreventsPreemption(Kind fault) {
    ScriptedPair pair = returningWith(fault, "");
    pair.stays("b keeps the address", 30, () -> !pair.a.holds(WEB));
    var life = ProblemLifecycle.raised(ProblemCode.DIRECTOR_UNFIT, () -> pair.a.view().problems());
    report(pair.a, fault);
    pair.await("a to preempt", () -> pair.a.holds(WEB));
    life.assertEnded();
  }

  @Test
  void withoutSyncAHostMayHaveNoDefaultRoute() {
    ScriptedPair pair = returningWith(Kind.NO_DEFAULT_ROUTE, "");
    pair.await("a to preempt", () -> pair.a.holds(WEB));
  }

  @ParameterizedTest
  @EnumSource(names = {"NO_DEFAULT_ROUTE", "SILENT_DEFAULT_GATEWAY"})
  void aDefaultRouteIsMissedWithoutClientsIfTheMasterHasOne(Kind fault) {
    ScriptedPair pair = returningWith(fault, SYNC);
    pair.stays("b keeps the address", 30, () -> !pair.a.holds(WEB));
    assertThat(pair.a.view().problems()).anyMatch(p -> p.summary().contains("default route"));
    report(pair.b, fault, HTTP);
    pair.await("a to preempt", () -> pair.a.holds(WEB));
    report(pair.b, fault);
    pair.stays("a master does not leave for it", 70, () -> pair.a.holds(WEB));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "version 3\nadvert_int 0.05"})
  void aMasterStepsDownForABackupWithASmallerFault(String line) {
    ScriptedPair pair = pair(SYNC, line).start();
    report(pair.b, Kind.SETTING, HTTP);
    report(pair.a, Kind.SETTING, HTTPS);
    pair.stays("neither is better off", 40, () -> !pair.b.holds(WEB));
    report(pair.a, Kind.SETTING, HTTP, HTTPS);
    pair.await("a to give way", () -> !pair.a.holds(WEB));
    pair.stays("b keeps the address", 40, () -> !pair.a.holds(WEB));
  }

  @Test
  void withoutSyncAMasterOffersNothingWhileSomeServersWork() {
    ScriptedPair pair = pair("", "").start();
    report(pair.a, new HostFault(Kind.SETTING, Diagnosis.of("eth1"), true), HTTP, HTTPS);
    pair.stays("a keeps the address", 40, () -> !pair.b.holds(WEB));
    report(pair.a, Kind.SETTING, HTTP, HTTPS);
    pair.await("a to give way", () -> !pair.a.holds(WEB));
  }

  @Test
  void withoutSyncABackupThatWasOffForLongIsFoundWithinAMinute() {
    ScriptedPair pair = pair("", "nopreempt").start();
    pair.b.powerOff();
    report(pair.a, Kind.SETTING, HTTP, HTTPS);
    pair.pass(700);
    pair.b.powerOn();
    pair.b.start();
    pair.pass(65);
    assertThat(pair.holders(WEB)).containsExactly(pair.b);
  }

  @Test
  void aTrackerMovesNothingToABackupWithALargerFault() {
    ScriptedPair pair = pair(SYNC, "").start();
    report(pair.b, Kind.SETTING, HTTP, HTTPS);
    report(pair.a, Kind.SETTING, HTTP);
    pair.a.setPriorityTerm("web", UPLINK_DOWN);
    pair.stays("a keeps the address", 40, () -> !pair.b.holds(WEB));
    report(pair.b, Kind.SETTING, HTTP);
    pair.await("b to take over", () -> pair.b.holds(WEB));
  }
}
