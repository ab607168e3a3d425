package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.plan.ServicePlan;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a change of a referenced file affects, although the configuration stays the same. */
class ReplacedFilesTest {
  private static final String FILE =
      """
      SSL {;ca /r/ca;}
      vrrp_script nginx {;script /r/track;interval 5;timeout 2;fall 3;}
      vrrp_instance web {;interface eth0;virtual_router_id 5;version 3;virtual_ipaddress {;192.0.2.10;}
        track_script {;nginx;}
        auth_hmac {;key 1 file:/r/one;key 2 file:/r/two;active_key 1;};}
      virtual_server 192.0.2.10 80 {;lb_algo rr;lb_kind DR;protocol TCP
        real_server 192.0.2.21 80 {;MISC_CHECK {;misc_path "/bin/sh /r//check x";};}
        real_server 192.0.2.22 80 {;SSL_GET {;url {;path /;};};}
        real_server file /r/list 80 {;};}
      """;

  private static Configuration load(String text) {
    return ConfigLoader.parse(
            "x.conf", text.replace(';', '\n'), ConfigEnvironment.ofDirector("lb1"))
        .configuration();
  }

  private static ReplacedFiles replacing(String name) {
    return new ReplacedFiles(Set.of(Path.of("/r", name)));
  }

  @ParameterizedTest
  @CsvSource({"check, 192.0.2.21:80", "ca, 192.0.2.22:80", "list, null", "track, ''"})
  void theServersThatDependOnAFileMustPassTheirChecksAgain(String name, String expected) {
    ServicePlan plan = ServicePlan.of(load(FILE), true, true);
    assertThat(new ChangedServers(new PlanDifference(plan, plan), replacing(name)).all())
        .allMatch(ChangePreview.Server::inherits)
        .map(server -> String.valueOf(server.endpoint()))
        .isEqualTo(expected.isEmpty() ? List.of() : List.of(expected));
  }

  @Test
  void aTrackersScriptGetsTheTimeToFail() {
    assertThat(replacing("track").effectSeconds(load(FILE))).isEqualTo(17);
    assertThat(ReplacedFiles.NONE.effectSeconds(load(FILE))).isZero();
  }

  @Test
  void onlyAKeyThatSignsMustAgreeAtOnce() {
    Configuration running = load(FILE);
    Configuration switched = load(FILE.replace("active_key 1", "active_key 2"));
    assertThat(replacing("one").signingKeys(running, running, List.of())).containsExactly("/r/one");
    assertThat(replacing("two").signingKeys(running, running, List.of())).isEmpty();
    assertThat(replacing("two").signingKeys(running, switched, List.of()))
        .containsExactly("/r/two");
    assertThat(ReplacedFiles.NONE.signingKeys(running, running, List.of("/r/one"))).hasSize(1);
  }
}
