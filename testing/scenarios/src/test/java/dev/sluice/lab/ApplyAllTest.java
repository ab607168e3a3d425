package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.DirectorPair;
import dev.sluice.scenarios.DirectorPair.Layout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** An operator sets up and changes a pair from one of its directors, through a real sshd. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Order(1)
@Tag("rest")
class ApplyAllTest {
  private static final String VIP = "192.0.2.10";

  /** With timers that a stalling machine cannot miss. */
  static String configuration(LabDirector lb1, LabDirector lb2) {
    return """
    cluster {
      @lb1 key %s
      @lb2 key %s
      director lb1 192.0.2.11
      director lb2 192.0.2.12
    }
    vrrp_instance web {
      virtual_router_id 51
      advert_int 2
      virtual_ipaddress {
        192.0.2.10/24
      }
    }
    virtual_server 192.0.2.10 80 {
      lb_kind DR
      connect_timeout 15
      include ${_PWD}/servers/*
    }
    """
        .formatted(beside(lb1, "key"), beside(lb2, "key"));
  }

  @Test
  void aPairIsSetUpAndChangedWithoutLosingARequest(Lab lab) throws IOException {
    Requirements.tool("sshd", "openssh-server");
    var pair = new DirectorPair(lab, Requirements.sluice(), Layout.MANUAL);
    LabDirector lb1 = pair.a.start();
    LabDirector lb2 = pair.b.start();
    LabWebServer.start(pair.server("web", "192.0.2.21").address("eth0", "192.0.2.22/24"), 80, 0);
    String ssh = startSshd(lab, lb2);
    Path work = lab.folder("work");
    SyncKey.writeTo(beside(lb1, "key"));
    String file =
        Files.writeString(work.resolve("it's $new.conf"), configuration(lb1, lb2)).toString();
    Path servers = Files.createDirectory(work.resolve("servers"));
    lab.await("both daemons", () -> lb1.status().present() && lb2.status().present());

    Files.writeString(servers.resolve("first"), "real_server 192.0.2.21 80 { }\n");
    run(lb1, "apply", file, "--all", ssh).orThrow();
    lb1.awaitMaster("web", VIP);

    lb2.awaitInSync();
    HttpTrafficProbe probe =
        HttpTrafficProbe.start(pair.client, new HttpTrafficProbe.Plan(VIP, 80, "/", 50, 30_000, 0));
    probe.awaitResponses(5, Lab.AWAIT_TIMEOUT);

    Files.writeString(beside(lb1, "servers/first"), "real_server 192.0.2.9 80 { }\n");
    ExternalCommand.Result mistyped =
        run(lb1, "apply", lb1.configurationFile().toString(), "--all", ssh);
    assertThat(mistyped.status()).as(mistyped.err()).isEqualTo(3);
    assertThat(mistyped.err()).has(phrases("lb2: 192.0.2.9:80"));
    assertThat(lb1.process().log()).doesNotContain("192.0.2.9:80");
    assertThat(beside(lb1, "servers/first")).content().has(phrases("192.0.2.21"));
    assertThat(beside(lb1, "servers/.first.rejected")).content().has(phrases("192.0.2.9"));

    LabWebServer.start(pair.lan.join(lab.host("bare"), "192.0.2.23/24"), 80, 0);
    Files.writeString(servers.resolve("second"), "real_server 192.0.2.23 80 { }\n");
    ExternalCommand.Result withoutVip = run(lb1, "apply", file, "--all", ssh);
    assertThat(withoutVip.status()).as(withoutVip.err()).isEqualTo(3);
    assertThat(withoutVip.err()).contains("lb2: 192.0.2.23 does not accept 192.0.2.10:80/tcp");

    Files.delete(servers.resolve("first"));
    Files.writeString(
        servers.resolve("second"),
        "real_server 192.0.2.21 80 { }\nreal_server 192.0.2.22 80 { }\n");
    assertThat(run(lb1, "apply", file, "--all", ssh).orThrow()).contains("is active on lb1, lb2");
    assertThat(beside(lb2, "servers/second")).content().has(phrases("192.0.2.22"));

    assertThat(beside(lb2, "servers/first")).doesNotExist();
    assertThat(lb2.runCommand("status").out()).has(phrases("192.0.2.22:80"));
    Path edits = lab.folder("edits");
    ExternalCommand.Result cutOff = edit(lb1, edits, "", "servers/second", "--ssh=false");
    assertThat(cutOff.err()).contains("lb2: it cannot be reached").doesNotContain("editing");
    ExternalCommand.Result typo = edit(lb1, edits, "s/22 80 {/& wieght 2/", "servers/second", ssh);
    assertThat(typo.status()).as(typo.err()).isEqualTo(1);
    String kept = typo.err().lines().findFirst().orElseThrow().replaceFirst("^[^/]*", "");
    assertThat(edit(lb1, edits, "s/wieght/weight/", kept, ssh).orThrow())
        .contains("your edit is active on lb1, lb2");
    assertThat(beside(lb2, "servers/second")).content().has(phrases("weight 2"));
    assertThat(Path.of(kept)).doesNotExist();

    awaitEndOfTrials(pair);
    run(lb1, "rollback", "--all", ssh).orThrow();
    for (LabDirector director : pair.both()) {
      assertThat(beside(director, "servers/second"))
          .hasContent("real_server 192.0.2.21 80 { }\nreal_server 192.0.2.22 80 { }");
    }
    awaitEndOfTrials(pair);
    for (LabDirector director : pair.both()) {
      assertThat(director.runCommand("diff").status()).as("the files are active").isZero();
    }
    anEarlierConfigurationReturns(pair, edits, ssh);
    aNewBypassOfTheFirewallIsRefused(lb1, lb2, edits, ssh);
    probe.awaitResponses(5, Lab.AWAIT_TIMEOUT);
    assertThat(probe.summary(Long.MIN_VALUE).failures()).isEmpty();
  }

  /** The second configuration has the include "first", and the active one has "second". */
  private static void anEarlierConfigurationReturns(DirectorPair pair, Path edits, String ssh) {
    assertThat(run(pair.a, "history").orThrow())
        .containsPattern(
            "(?m)^5 \\* .* root +rollback to the previous configuration: removed 'weight 2'");
    assertThat(run(pair.a, "rollback", "2", "--dry-run").orThrow())
        .contains("192.0.2.22:80 removed", "afterwards, configuration 2 of");
    assertThat(run(pair.a, "rollback", "4").orThrow())
        .contains("weight 2 instead of 1", "is active again");
    ExternalCommand.Result undoing = edit(pair.a, edits, "s/weight 2//", "servers/second", ssh);
    assertThat(undoing.err()).contains("lb1: ", "was edited by hand or rolled back");

    assertThat(run(pair.a, "rollback", "4", "--all", ssh).orThrow())
        .contains("is active on lb1, lb2");
    assertThat(run(pair.a, "rollback", "2", "--all", ssh).orThrow())
        .contains("configuration 2 of lb1 is active on lb1, lb2");
    for (LabDirector director : pair.both()) {
      assertThat(beside(director, "servers/first")).content().has(phrases("192.0.2.21"));
      assertThat(beside(director, "servers/second")).doesNotExist();
    }
  }

  /** Only the backup's firewall restricts port 5432. */
  private static void aNewBypassOfTheFirewallIsRefused(
      LabDirector lb1, LabDirector lb2, Path edits, String ssh) throws IOException {
    Requirements.tool("nft", "nftables");
    lb2.host()
        .exec(
            "nft",
            """
            add table ip f; add chain ip f in { type filter hook input priority 0; }
            add rule ip f in tcp dport 5432 ip saddr != 198.51.100.0/24 drop
            """);
    String[] refusal = {"restricts the clients of 192.0.2.10:5432", "'allow 198.51.100.0/24'"};
    String service =
        "virtual_server 192.0.2.10 5432 {\nlb_kind DR\nreal_server 192.0.2.21 5432 { }\n}";
    ExternalCommand.Result edited =
        edit(lb1, edits, "$a " + service.replace("\n", "\\n"), "keepalived.conf", ssh);
    assertThat(edited.status()).as(edited.err()).isEqualTo(1);
    assertThat(edited.err()).contains("lb2: ").contains(refusal).doesNotContain("lb1: the fire");

    String active = Files.readString(lb2.configurationFile());
    Path next = beside(lb2, "next.conf");
    Files.writeString(next, active + service + "\n");
    assertThat(run(lb2, "apply", next.toString()).err()).contains(refusal);
    run(lb2, "apply", next.toString(), "--force").orThrow();
    Files.writeString(next, active + service.replace("{ }", "{ weight 2 }") + "\n");
    assertThat(run(lb2, "apply", next.toString()).status()).as("it is not new").isZero();
    Files.writeString(next, active + service.replace("DR", "DR\nallow 198.51.100.0/24") + "\n");
    run(lb2, "apply", next.toString()).orThrow();
    Files.writeString(next, active + service + "\n");
    assertThat(run(lb2, "apply", next.toString()).err()).as("without allow").contains(refusal);
  }

  private static void awaitEndOfTrials(DirectorPair pair) {
    pair.lab.await(
        "both trials to end",
        () ->
            pair.both().stream()
                .noneMatch(
                    director -> director.runCommand("status").orThrow().contains("on trial")));
  }

  private static ExternalCommand.Result edit(
      LabDirector director, Path state, String sedScript, String file, String ssh) {
    List<String> command =
        List.of(
            "env",
            "VISUAL=sed -i '" + sedScript + "'",
            "XDG_STATE_HOME=" + state,
            Requirements.launcher().toString(),
            "--runtime-dir=" + director.runtimeDirectory(),
            "edit",
            file,
            ssh);
    return ExternalCommand.run(director.host().inside(command), "", Lab.AWAIT_TIMEOUT);
  }

  private static Path beside(LabDirector director, String name) {
    return director.configurationFile().resolveSibling(name);
  }

  static ExternalCommand.Result run(LabDirector director, String... words) {
    var command =
        new ArrayList<>(
            List.of(
                Requirements.launcher().toString(),
                "--runtime-dir=" + director.runtimeDirectory()));
    command.addAll(List.of(words));
    return ExternalCommand.run(director.host().inside(command), "", Lab.AWAIT_TIMEOUT);
  }

  /** Returns the option for logging in. The machine's accounts and login scripts stay out of it. */
  static String startSshd(Lab lab, LabDirector director) throws IOException {
    Path folder = lab.folder("ssh");
    if (!Files.exists(folder.resolve("id"))) {
      director.host().exec("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder + "/id");
    }
    String config = "config-" + director.host().name();
    Files.writeString(folder.resolve("known"), "* " + Files.readString(folder.resolve("id.pub")));
    Files.writeString(
        folder.resolve("passwd"),
        "root:*:0:0::%s:/bin/sh\nsshd:*:99:99::/:/bin/false\n".formatted(folder));
    Files.writeString(
        folder.resolve(config),
        """
        HostKey %1$s/id
        AuthorizedKeysFile %1$s/id.pub
        StrictModes no
        PidFile none
        SetEnv "PATH=%2$s:/usr/sbin:/usr/bin:/bin" "SLUICE_RUNTIME_DIR=%3$s" "JAVA_HOME=%4$s"
        """
            .formatted(
                folder,
                Requirements.launcher().getParent(),
                director.runtimeDirectory(),
                System.getProperty("java.home")));
    Files.writeString(folder.resolve("shadow"), "root:*:20000::::::\n");
    String script =
        """
        mount -t tmpfs none /run
        mkdir -m 755 /run/sshd
        mount --bind "$0/passwd" /etc/passwd
        mount --bind "$0/shadow" /etc/shadow
        exec /usr/sbin/sshd -D -e -f "$0/$1"
        """;
    director
        .host()
        .start(
            "sshd", List.of("unshare", "--mount", "sh", "-ec", script, folder.toString(), config))
        .awaitLog("Server listening", Lab.AWAIT_TIMEOUT);
    return "--ssh=ssh -F none -o BatchMode=yes -o IdentityAgent=none -i %1$s/id -o UserKnownHostsFile=%1$s/known"
        .formatted(folder);
  }
}
