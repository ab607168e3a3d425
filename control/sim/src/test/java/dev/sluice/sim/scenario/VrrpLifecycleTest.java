package dev.sluice.sim.scenario;

import static dev.sluice.sim.scenario.ScriptedPair.MAIL;
import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.setup;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Who has the address while a daemon restarts, reloads or stops. */
class VrrpLifecycleTest {
  private static final String UNICAST = "unicast_peer {\n10.98.0.2\n}\nunicast_src_ip ";

  private static ScriptedPair pair(String line) {
    var pair = new ScriptedPair(1, web(150, line) + SERVICE, web(100, line) + SERVICE).start();
    assertThat(pair.holders(WEB)).containsExactly(pair.a);
    pair.changes.clear();
    return pair;
  }

  private static ScriptedPair lone(String file) {
    var pair = new ScriptedPair(1, file, file);
    pair.a.start();
    pair.await("a master", () -> pair.a.holds(WEB));
    pair.changes.clear();
    return pair;
  }

  private static void assertOnlyAHasTheAddress(ScriptedPair pair) {
    pair.stays("a alone has the address", 40, () -> pair.a.holds(WEB) && !pair.b.holds(WEB));
  }

  @Test
  void aMasterThatRestartsInTimeResumesWithItsConnections() {
    ScriptedPair pair = pair("");
    pair.connect(pair.a, 4);
    pair.a.kill();
    pair.pass(1);
    pair.a.start();

    assertOnlyAHasTheAddress(pair);
    assertThat(pair.changes).isEmpty();
    pair.assertConnectionsGoOn(pair.a);
  }

  @Test
  void aMasterThatRestartsTooLateReleasesTheAddressAtItsSuccessorsAdvert() {
    ScriptedPair pair = pair("nopreempt\nvip_lease 0");
    pair.a.kill();
    pair.await("the takeover", () -> pair.b.holds(WEB));
    assertThat(pair.a.holds(WEB)).isTrue();
    pair.a.start();
    pair.millis(1500);

    assertThat(pair.holders(WEB)).containsExactly(pair.b);
  }

  @Test
  void aMasterThatLacksAnAddressDoesNotResume() {
    ScriptedPair pair = lone(web(150, ""));
    pair.a.kill();
    pair.a.reload(setup(web(150, "virtual_ipaddress_excluded {\n10.98.0.101\n}")));
    pair.a.start();

    pair.stays("the new address waits for the election", 3, () -> !pair.a.holds(MAIL));
    pair.await("the new address", () -> pair.a.holds(MAIL));
  }

  @Test
  void aLoneRouterKeepsTheAddressWhileItsElectionWaits() {
    ScriptedPair pair = lone("global_defs {\nvrrp_startup_delay 13\n}\n" + web(150, ""));
    pair.a.kill();
    pair.pass(30);
    pair.a.start();

    assertOnlyAHasTheAddress(pair);
    assertThat(pair.changes.getLast()).startsWith("a web MASTER");
  }

  @Test
  void aResumedMasterKeepsTheLeaseOfItsPredecessor() {
    ScriptedPair pair = pair("");
    pair.a.stop();
    pair.await("the takeover", () -> pair.b.holds(WEB));
    pair.b.kill();
    pair.b.start();
    pair.stays("b renews the lease", 20, () -> pair.b.holds(WEB));
    pair.b.kill();
    pair.pass(11);

    assertThat(pair.holders(WEB)).isEmpty();
  }

  @Test
  void aRenamedInstanceStaysMaster() {
    ScriptedPair pair = pair("");
    pair.a.reload(setup(web(150, "").replace("web", "www") + SERVICE));

    assertOnlyAHasTheAddress(pair);
    assertThat(pair.changes).isEmpty();
    assertThat(pair.a.addresses("www")).containsExactly(WEB);
  }

  @Test
  void anotherUnicastSourceMakesANewInstanceThatAdoptsTheAddress() {
    ScriptedPair pair = lone(web(150, UNICAST + "10.98.0.1"));
    pair.a.reload(setup(web(150, UNICAST + "10.98.0.3")));

    assertOnlyAHasTheAddress(pair);
    assertThat(pair.changes)
        .map(change -> change.substring(0, change.indexOf(':')))
        .containsExactly("a web BACKUP", "a web MASTER");
  }

  @Test
  void aStoppingMasterKeepsTheAddressUntilItsSuccessorHasIt() {
    ScriptedPair pair = pair("fast_release on");
    pair.a.stop();

    pair.stays("somebody has the address", 10, () -> !pair.holders(WEB).isEmpty());
    assertThat(pair.holders(WEB)).containsExactly(pair.b);
    assertThat(pair.a.runs()).isFalse();
  }
}
