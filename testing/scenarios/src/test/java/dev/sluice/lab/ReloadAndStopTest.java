package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code sluice reload} and {@code sluice stop}: they wait for the result and print it. */
@Tag("netns")
@ExtendWith(LabExtension.class)
@Tag("rest")
class ReloadAndStopTest {
  private static final String VIP = "10.90.0.100";

  @Test
  void reloadReportsItsResult(Lab lab) {
    LabDirector director = serving(lab);

    ExternalCommand.Result same = director.runCommand("reload");
    assertThat(same.status()).isZero();
    assertThat(same.out())
        .isEqualTo(
            "generation 2 of %s is active: nothing changed\n"
                .formatted(director.configurationFile()));

    director.configure(instance("web", 120) + instance("mail", 100).replace("51", "52"));
    ExternalCommand.Result changed = director.runCommand("reload");
    assertThat(changed.status()).isZero();
    assertThat(changed.out())
        .contains("vrrp_instance web changed", "vrrp_instance mail added")
        .hasLineCount(1);
    // Who looks into the log the next morning finds it, too.
    director.process().awaitLog("vrrp_instance web changed", Lab.AWAIT_TIMEOUT);
    assertThat(director.process().log())
        .containsPattern("generation 3 from .* is active: vrrp_instance web changed");
    // It is in force when the verb ends: nothing is to be waited for.
    assertThat(director.vrrp("web").get("priority").number()).isEqualTo(120);

    director.configure(
        instance("web", 120).replace("priority", "priorty 1\n  priority")
            + instance("mail", 100).replace("51", "52"));
    assertThat(director.runCommand("reload").out())
        .contains("(1 error), see 'sluice check", "unknown keyword 'priorty'");
    assertThat(director.runCommand("status").out()).contains("unknown keyword 'priorty'");

    assertThat(director.runCommand("reload", "--dry-run").orThrow()).contains("would be accepted");
    director.configure("vrrp_instance web {\n");
    ExternalCommand.Result tested = director.runCommand("reload", "--dry-run");
    assertThat(tested.status()).isEqualTo(1);
    assertThat(tested.err()).contains("would be refused", "never closed");
    assertThat(director.runCommand("status").out()).doesNotContain("was refused at");

    ExternalCommand.Result broken = director.runCommand("reload");
    assertThat(broken.status()).isEqualTo(1);
    assertThat(broken.out()).isEmpty();
    assertThat(broken.err().lines())
        .satisfiesExactly(
            first -> assertThat(first).has(phrases("new error", "never closed")),
            second -> assertThat(second).has(phrases("new error", "no virtual_router_id")),
            verdict ->
                assertThat(verdict)
                    .has(
                        phrases(director.configurationFile() + ":1", "generation 4 stays active")));
    assertThat(director.runCommand("reload", "--json").out()).contains("\"result\":\"refused\"");
    assertThat(director.runCommand("status").out()).contains("was refused at");
    assertThat(director.holds(VIP)).isTrue();
  }

  /** A file that is being written, and an include whose folder was moved away. */
  @Test
  void aReloadThatLeavesNothingHasToBeMeant(Lab lab) throws IOException {
    LabDirector director = serving(lab);

    director.configure("");
    director.reload();
    director
        .process()
        .awaitLog(
            "everything that is running would be removed (1 VRRP instance)", Lab.AWAIT_TIMEOUT);
    ExternalCommand.Result refused = director.runCommand("reload");
    assertThat(refused.status()).isEqualTo(1);
    assertThat(refused.err()).contains("sluice reload --force").contains("allow_empty_reload");
    assertThat(director.holds(VIP)).isTrue();

    Path parts = Files.createDirectories(director.configurationFile().resolveSibling("conf.d"));
    Path part = Files.writeString(parts.resolve("web.conf"), instance("web", 100));
    director.configure("include conf.d/*.conf\n");
    assertThat(director.runCommand("reload").status()).isZero();
    Files.delete(part);
    assertThat(director.runCommand("reload").err())
        .has(phrases(director.configurationFile() + ":1"))
        .contains("no file matches 'conf.d/*.conf'");
    assertThat(director.holds(VIP)).isTrue();

    ExternalCommand.Result forced = director.runCommand("reload", "--force");
    assertThat(forced.status()).isZero();
    assertThat(forced.out()).contains("vrrp_instance web removed");
    Await.until(
        "the address to go",
        Lab.AWAIT_TIMEOUT,
        () -> !director.holds(VIP),
        director.process()::log);
  }

  @Test
  @Tag("long")
  void ordersDuringTheStartAreObeyedAfterIt(Lab lab) {
    LabDirector director = director(lab).start();
    Await.until(
        "the control socket",
        Lab.AWAIT_TIMEOUT,
        () -> Files.exists(director.runtimeDirectory().resolve("control.sock")),
        director.process()::log);
    assertThat(director.runCommand("reload").out()).startsWith("generation 2 of ");

    ExternalCommand.Result stopped = director.runCommand("stop");
    assertThat(stopped.status()).isZero();
    assertThat(stopped.out())
        .isEqualTo("the daemon has stopped (process %d)\n".formatted(director.process().pid()));
    assertThat(director.process().awaitEnd(Lab.AWAIT_TIMEOUT)).isTrue();
    assertThat(director.process().exitStatus()).isZero();
  }

  /** The kernel may verify its programs for many seconds. */
  @Test
  @Tag("long")
  void aStopDoesNotWaitForAPlaneThatIsBeingLoaded(Lab lab) throws IOException {
    LabHost host = lab.segment("lan").join(lab.host("one"), "10.90.0.1/24");
    LabDirector director =
        LabDirector.of(
                host,
                Requirements.sluice(),
                """
                virtual_server 10.90.0.100 80 {
                  protocol TCP
                  lb_kind DR
                  real_server 10.90.0.2 80 {
                  }
                }
                """)
            .start();
    director.process().awaitLog("is active", Lab.AWAIT_TIMEOUT);
    director.process().terminate(Lab.AWAIT_TIMEOUT);
    assertThat(director.process().exitStatus()).isZero();
    assertThat(director.process().log()).doesNotContain("forwarding on");
    String network = Files.getAttribute(host.namespaceFile(), "unix:ino") + "-";
    String[] planes = Path.of("/sys/fs/bpf/sluice").toFile().list();
    assertThat(planes == null ? new String[0] : planes)
        .noneMatch(plane -> plane.startsWith(network));
  }

  @Test
  void stopEndsWhenTheAddressIsGone(Lab lab) {
    LabDirector director = serving(lab);
    assertThat(director.runCommand("stop").status()).isZero();
    assertThat(director.holds(VIP)).isFalse();
    for (String verb : new String[] {"stop", "reload"}) {
      ExternalCommand.Result nobody = director.runCommand(verb);
      assertThat(nobody.status()).isEqualTo(1);
      assertThat(nobody.err()).startsWith("sluice: no daemon answers at ").hasLineCount(1);
    }
  }

  private static LabDirector serving(Lab lab) {
    LabDirector director = director(lab).start();
    Await.until(
        "the address",
        Lab.AWAIT_TIMEOUT,
        () -> director.isMaster("web", VIP),
        director.process()::log);
    return director;
  }

  private static LabDirector director(Lab lab) {
    LabHost host = lab.segment("lan").join(lab.host("director"), "10.90.0.1/24");
    return LabDirector.of(host, Requirements.sluice(), instance("web", 100));
  }

  private static String instance(String name, int priority) {
    return """
    vrrp_instance %s {
      interface eth0
      virtual_router_id 51
      version 3
      advert_int 0.3
      priority %d
      virtual_ipaddress {
        %s/24
      }
    }
    """
        .formatted(name, priority, name.equals("web") ? VIP : "10.90.0.101");
  }
}
