package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.peer.PeerProblems;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Impairment;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.DirectorSummary.State;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.SiteDrainCommands;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FilteredVrrpRuleTest {
  private static final Map<String, Integer> FILTERED = Map.of("web", 8849);
  private static final String SYNC =
      "connection_sync {\nkey /etc/sluice/sync.key\npeer 10.0.0.2\n}\n";
  private static final String INSTANCE =
      """
      vrrp_instance web {
        interface eth0
        virtual_router_id 1
        virtual_ipaddress { 10.0.0.9/24 }
      }
      """;
  private static final String OTHER_PORT = SYNC.replace("peer", "port 8850\npeer") + INSTANCE;

  private static String refusal(Map<String, Integer> copyPorts, String text) {
    return Objects.toString(FilteredVrrpRule.refusal(copyPorts, parse(text), "reload"), "");
  }

  private static Configuration parse(String text) {
    return ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("a")).configuration();
  }

  private static Router backup(int id, @Nullable Boolean onlyCopies) {
    var vips = List.of(InetAddress.ofLiteral("10.0.0.9"));
    return new Router(id, State.BACKUP, 100, vips, 100, Impairment.NONE, true, onlyCopies);
  }

  /** The master's answer to another sync port, if its peer has the notice after worse problems. */
  private static String refusalOnMaster(int worseProblems, Router... routers) {
    Subject web = Subject.of(Subject.Kind.INSTANCE, "web");
    var worse = new ProblemGroup(ProblemCode.ROUTE_MISSING.of(web, "worse"), 1);
    var all = new ArrayList<>(Collections.nCopies(worseProblems, worse));
    all.add(new ProblemGroup(ProblemCode.ADVERTS_FILTERED.of(web, "filtered"), 1));
    PeerProblems sent = PeerProblems.of("1", all, all.size());
    var report =
        new PeerReport(
            "1",
            sent.sentences(),
            sent.count(),
            sent.lines(),
            null,
            null,
            null,
            Map.of(),
            null,
            Set.of(),
            null);
    var peer =
        new DirectorSummary(
            "lb2",
            false,
            false,
            DirectorSummary.SyncDaemon.UNKNOWN,
            List.of(routers),
            Set.of(),
            null,
            null,
            SiteDrainCommands.NONE,
            null,
            null,
            null,
            null,
            report,
            null,
            ClientArrivalReport.NONE,
            List.of(),
            List.of(),
            null);
    return Objects.toString(
        FilteredVrrpRule.refusalOnMaster(
            parse(SYNC + INSTANCE), Set.of("web"), List.of(peer), parse(OTHER_PORT), "reload"),
        "");
  }

  @Test
  void theMasterRefusesAlthoughItsBackupHasSixWorseProblems() {
    assertThat(refusalOnMaster(6, backup(1, true)))
        .contains("lb2 gets this master's adverts only as copies", "changes the sync port");
  }

  @Test
  void theProblemOfAnotherInstanceDoesNotStopTheMaster() {
    assertThat(refusalOnMaster(0, backup(1, false), backup(2, true))).isEmpty();
  }

  @Test
  void aBackupThatDoesNotSayMayDependOnTheCopies() {
    assertThat(refusalOnMaster(5, backup(1, null))).contains("only as copies");
  }

  @Test
  void changesThatStopTheCopiesAreRefusedWhileOnlyCopiesArrive() {
    assertThat(refusal(FILTERED, OTHER_PORT))
        .contains("vrrp_instance web", "changes the sync port", "protocol 112", "--force");
    assertThat(refusal(FILTERED, INSTANCE)).contains("turns off connection sync");
    assertThat(refusal(FILTERED, SYNC + INSTANCE.replace("eth0", "eth0\nuse_vmac")))
        .contains("adds use_vmac");
  }

  @Test
  void aFileThatKeepsTheCopiesIsAccepted() {
    assertThat(refusal(FILTERED, SYNC + INSTANCE)).isEmpty();
    assertThat(refusal(FILTERED, SYNC + INSTANCE.replace("eth0", "eth0\nuse_vmac\nvmac_xmit_base")))
        .isEmpty();
  }

  @Test
  void theSyncPortMayChangeWhileVrrpArrives() {
    assertThat(refusal(Map.of(), OTHER_PORT)).isEmpty();
  }
}
