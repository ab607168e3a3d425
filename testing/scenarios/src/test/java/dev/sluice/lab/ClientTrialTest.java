package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Valid but mistaken changes of a pair, which only its clients reveal. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("long")
class ClientTrialTest {
  private static final String VIP = "10.78.1.10";
  private static final String WARNING = "clients_lost_after_change";
  private static final String WRONG_ALLOW = "lb_kind DR\n  allow 198.51.100.0/24";

  private LabDirector lb1;
  private Path file;
  private String ssh;

  @Test
  void aChangeThatLosesTheClientsIsStoppedOrReported(Lab lab) throws IOException {
    Requirements.tool("sshd", "openssh-server");
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), "10.78.1.9/24");
    LabWebServer.start(lan.join(lab.host("web"), "10.78.1.21/24").hideVip(VIP), 80, 0);
    lb1 = director(lab, lan, 1);
    LabDirector lb2 = director(lab, lan, 2);
    ssh = ApplyAllTest.startSshd(lab, lb2);
    SyncKey.writeTo(key(lb1));
    file = lab.folder("work").resolve("new.conf");
    String good = configuration(lb2);
    lab.await("both daemons", () -> lb1.status().present() && lb2.status().present());
    apply(good).orThrow();
    lb1.awaitMaster("web", VIP);
    lb2.awaitInSync();
    HttpTrafficProbe probe =
        HttpTrafficProbe.start(client, new HttpTrafficProbe.Plan(VIP, 80, "/", 20, 1_000, 0));
    probe.awaitResponses(60, Lab.AWAIT_TIMEOUT);

    ExternalCommand.Result moved = apply(good.replace(" 80 {", " 8080 {"));
    assertThat(moved.status()).as(moved.err()).isEqualTo(1);
    assertThat(moved.err()).contains("its servers reappear in 10.78.1.10:8080/tcp");
    ExternalCommand.Result harmless =
        apply(good.replace("lb_kind DR", "lb_kind DR\n  allow 10.78.1.0/24"));
    assertThat(harmless.orThrow()).doesNotContain("web (10.78.1.10:80/tcp) is not verified");
    assertThat(harmless.err()).contains("clients are served by web");
    assertThat(probe.summary(Long.MIN_VALUE).failures()).isEmpty();

    String denying = good.replace("lb_kind DR", WRONG_ALLOW);
    ExternalCommand.Result denied = apply(denying);
    assertThat(denied.status()).as(denied.err()).isEqualTo(1);
    assertThat(denied.err()).contains("would turn away", "10.78.1.9", "--allow-loss web");
    ExternalCommand.Result limited =
        apply(good.replace("lb_kind DR", "lb_kind DR\n  max_new_connections 1"));
    assertThat(limited.status()).as(limited.err()).isEqualTo(3);
    assertThat(limited.err()).contains("dropped by a connection limit", "--allow-loss web");
    probe.awaitResponses(60, Lab.AWAIT_TIMEOUT);
    assertThat(hasWarning()).isFalse();

    Files.writeString(file, denying);
    lb1.runCommand("apply", file.toString()).orThrow();
    lab.await("the warning", this::hasWarning);
    assertThat(lb1.runCommand("status").out()).contains("sluice rollback");
    lb1.runCommand("rollback").orThrow();
    lab.await("the end of the warning", () -> !hasWarning());
    probe.awaitResponses(60, Lab.AWAIT_TIMEOUT);

    ExternalCommand.Result intended = apply(denying, "--allow-loss", "web");
    assertThat(intended.orThrow()).contains("is active on lb1, lb2");
  }

  private static LabDirector director(Lab lab, VirtualSwitch lan, int number) {
    LabHost host = lan.join(lab.host("lb" + number), "10.78.1." + number + "/24");
    return LabDirector.sluice(host, Requirements.launcher(), "").start();
  }

  private static Path key(LabDirector director) {
    return director.configurationFile().resolveSibling("key");
  }

  private String configuration(LabDirector lb2) {
    return """
    cluster {
      @lb1 key %s
      @lb2 key %s
      director lb1 10.78.1.1
      director lb2 10.78.1.2
    }
    vrrp_instance web {
      virtual_router_id 51
      advert_int 2
      virtual_ipaddress {
        10.78.1.10/24
      }
    }
    virtual_server 10.78.1.10 80 {
      name web
      lb_kind DR
      connect_timeout 15
      real_server 10.78.1.21 80 { }
    }
    """
        .formatted(key(lb1), key(lb2));
  }

  private ExternalCommand.Result apply(String text, String... options) throws IOException {
    Files.writeString(file, text);
    return ApplyAllTest.run(
        lb1,
        Stream.concat(Stream.of("apply", file.toString(), "--all", ssh), Stream.of(options))
            .toArray(String[]::new));
  }

  private boolean hasWarning() {
    return lb1.runCommand("status", "--json").out().contains(WARNING);
  }
}
