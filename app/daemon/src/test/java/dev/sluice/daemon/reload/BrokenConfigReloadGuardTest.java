package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrokenConfigReloadGuardTest {
  private static @Nullable String refusal(String text) {
    return BrokenConfigReloadGuard.checkStructure(
        ConfigLoader.parse("test.conf", text, ConfigEnvironment.ofThisHost()));
  }

  private static final String GOOD =
      """
      vrrp_instance VI_1 {
        interface lo
        virtual_router_id 51
        virtual_ipaddress {
          10.0.0.1
        }
      """;

  @Test
  void aMissingBraceIsRefusedWithItsPlace() {
    assertThat(refusal(GOOD)).contains("test.conf:");
  }

  @Test
  void aMissingFileIsRefused() {
    assertThat(
            BrokenConfigReloadGuard.checkStructure(
                ConfigLoader.load(
                    Path.of("/certainly/not/there.conf"), ConfigEnvironment.ofThisHost())))
        .isNotEmpty();
  }

  @Test
  void anUnknownKeywordDoesNotBlockAReload() {
    assertThat(refusal("global_defs {\n  router_id x\n  certainly_not_a_keyword 5\n}\n")).isNull();
  }

  private static final String INSTANCE = GOOD.replace("interface lo", "interface eth0") + "}\n";
  private static final String SERVICE =
      """
      virtual_server 10.0.0.1 80 {
        real_server 10.0.0.2 80 {
        }
      }
      """;

  @TempDir Path folder;

  private LoadResult read(String text) throws IOException {
    Path file = Files.writeString(folder.resolve("test.conf"), text);
    return ConfigLoader.load(file, ConfigEnvironment.withEveryInterface("test"));
  }

  private @Nullable String loss(String running, String next) throws IOException {
    LoadResult before = read(running);
    return Objects.toString(
        BrokenConfigReloadGuard.checkAccidentalRemoval(before, read(next), true, true, "reload"),
        null);
  }

  @Test
  void anEmptyFileIsRefusedUnlessNothingRan() throws IOException {
    assertThat(loss(INSTANCE + SERVICE, ""))
        .contains("(1 VRRP instance and 1 service)", "--force", "allow_empty_reload");
    assertThat(loss(SERVICE, "global_defs {\n  router_id x\n}\n")).contains("(1 service)");
    assertThat(loss("", "")).isNull();
    assertThat(loss(INSTANCE, "global_defs {\n  allow_empty_reload\n}\n")).isNull();
  }

  @Test
  void allowListsThatDoNotFitTogetherAreRefused() throws IOException {
    var text = new StringBuilder("allow_address_group clients {\n");
    for (int i = 0; i < 1024; i++) {
      text.append("172.16.%d.%d/32\n".formatted(i / 128, i % 128 * 2));
    }
    text.append("}\n");
    String service = SERVICE.replaceFirst("80 \\{", "%d {\nwaddr_group_name clients");
    for (int port = 1; port <= 64; port++) {
      text.append(service.formatted(port));
    }
    String full = text.toString();
    assertThat(loss(service.formatted(1).replace("waddr_group_name clients", ""), full)).isNull();
    assertThat(loss(full, full + service.formatted(65))).contains("66,560 prefixes", "65,536");
  }

  @Test
  void whatIsReplacedOrLeftInPartIsAccepted() throws IOException {
    assertThat(loss(INSTANCE, SERVICE)).isNull();
    assertThat(loss(INSTANCE + SERVICE, INSTANCE)).isNull();
    assertThat(loss(INSTANCE, INSTANCE.replace("VI_1", "other").replace("51", "52"))).isNull();
  }

  @Test
  void aPartThatDoesNotRunIsNotLeft() throws IOException {
    LoadResult before = read(INSTANCE + SERVICE);
    LoadResult next = read(SERVICE);
    assertThat(BrokenConfigReloadGuard.checkAccidentalRemoval(before, next, true, false, "reload"))
        .asString()
        .contains("(1 VRRP instance)");
    assertThat(BrokenConfigReloadGuard.checkAccidentalRemoval(before, next, true, true, "reload"))
        .isNull();
  }

  @Test
  void anIncludeThatFindsNothingAnyMoreTakesNoWholeKindAway() throws IOException {
    Path parts = Files.createDirectory(folder.resolve("parts"));
    Path part = Files.writeString(parts.resolve("a.conf"), INSTANCE);
    String text = "include parts/*.conf\n" + SERVICE;
    LoadResult before = read(text);
    Files.delete(part);
    assertThat(
            BrokenConfigReloadGuard.checkAccidentalRemoval(
                before, read(text), true, true, "reload"))
        .asString()
        .contains("test.conf:1:", "parts/*.conf", "vrrp_instance VI_1 would be gone");
    // It had found nothing before, so it is not the reason why the instance disappears.
    assertThat(loss(text + INSTANCE, text)).isNull();
    // Another instance is left.
    assertThat(
            BrokenConfigReloadGuard.checkAccidentalRemoval(
                before, read(text + INSTANCE), true, true, "reload"))
        .isNull();
  }

  @Test
  void anIncludeThatFindsNothingAnyMoreTakesNoInstanceItsAddresses() throws IOException {
    Path part = Files.writeString(folder.resolve("vips.conf"), "10.0.0.1/24\n10.0.0.2/24\n");
    String other = INSTANCE.replace("VI_1", "other").replace("51", "52");
    String text = INSTANCE.replace("10.0.0.1", "include vips.conf") + other;
    LoadResult before = read(text);
    assertThat(
            BrokenConfigReloadGuard.checkAccidentalRemoval(
                before, read(text), true, true, "reload"))
        .isNull();
    Files.delete(part);
    assertThat(
            BrokenConfigReloadGuard.checkAccidentalRemoval(
                before, read(text), true, true, "reload"))
        .asString()
        .contains("test.conf:5:", "vips.conf")
        .contains("virtual_ipaddress 10.0.0.1 of vrrp_instance VI_1 and 1 more would be gone")
        .contains("--force");
    assertThat(
            BrokenConfigReloadGuard.checkAccidentalRemoval(
                before, read(text), false, true, "reload"))
        .isNull();
    // The file never had any.
    assertThat(loss(text, text)).isNull();
  }

  /** The instance would stay MASTER, so that no other router takes the address either. */
  @Test
  void aTypoTakesNoInstanceItsAddresses() throws IOException {
    String typo = INSTANCE.replace("10.0.0.1", "10.0.0.300");
    assertThat(loss(INSTANCE, typo))
        .contains("test.conf:5:", "10.0.0.300", "virtual_ipaddress 10.0.0.1 of vrrp_instance VI_1");
    // As before, or on purpose.
    assertThat(loss(typo, typo)).isNull();
    assertThat(loss(INSTANCE, INSTANCE.replace("10.0.0.1\n", ""))).isNull();
  }

  @Test
  void aTypoTakesNoServiceAway() throws IOException {
    String running = INSTANCE + SERVICE;
    assertThat(loss(running, running.replace("real_server", "real_sever")))
        .contains("real_sever", "virtual_server 10.0.0.1:80/udp would be gone", "--force");
    assertThat(loss(running, running.replace("virtual_server", "virtual_serve")))
        .contains("virtual_serve", "would be gone");
    assertThat(loss(running, INSTANCE + "typo\n")).contains("typo", "would be gone");
  }

  private static final String WHOLE =
      """
      vrrp_script chk {
        script /bin/true
      }
      vrrp_instance VI_1 {
        interface eth0
        virtual_router_id 51
        unicast_peer {
          10.9.0.2
        }
        track_script {
          chk
        }
        track_interface {
          eth1
        }
        virtual_ipaddress {
          10.0.0.1
          10.0.0.9
        }
        notify_master /bin/true
      }
      virtual_server 10.0.0.1 80 {
        protocol TCP
        lb_kind DR
        sorry_server 10.0.0.4 80
        real_server 10.0.0.2 80 {
          TCP_CHECK {
            connect_timeout 3
          }
        }
        real_server 10.0.0.3 80 {
          MISC_CHECK {
            misc_path /bin/true
          }
        }
      }
      """;

  /** A typing error must not remove anything that runs. */
  @ParameterizedTest
  @CsvSource({
    "real_server 10.0.0.3, real_sever 10.0.0.3, real_server 10.0.0.3:80 of virtual_server",
    "TCP_CHECK, TPC_CHECK, TCP_CHECK of real_server 10.0.0.2:80 of virtual_server 10.0.0.1:80/tcp",
    "sorry_server, sorry_sever, sorry_server of virtual_server 10.0.0.1:80/tcp",
    "lb_kind DR, lb_kind DRR, lb_kind DR of virtual_server 10.0.0.1:80/tcp",
    "lb_kind DR, lb_kidn DR, lb_kind DR of virtual_server 10.0.0.1:80/tcp",
    "10.0.0.9, 10.0.0.999, virtual_ipaddress 10.0.0.9 of vrrp_instance VI_1",
    "10.9.0.2, 10.9.0.2222, unicast_peer 10.9.0.2 of vrrp_instance VI_1",
    "track_interface, track_interfaces, track_interface eth1 of vrrp_instance VI_1",
    "notify_master, notify_mastr, notify_master of vrrp_instance VI_1",
    "vrrp_instance, vrrp_instanc, vrrp_instance VI_1",
    "script /bin/true, script /certainly/not/there, track_script chk of vrrp_instance VI_1",
    "misc_path /bin/true, misc_path /certainly/not/there, MISC_CHECK of real_server 10.0.0.3:80",
    "notify_master /bin/true, notify_master /not/there, notify_master of vrrp_instance VI_1"
  })
  void anErrorTakesNothingAwayThatRuns(String good, String bad, String lost) throws IOException {
    assertThat(loss(WHOLE, WHOLE)).isNull();
    String faulty = WHOLE.replaceFirst(good, bad);
    assertThat(loss(WHOLE, faulty)).contains("test.conf:", lost, "would be gone", "--force");
    assertThat(loss(faulty, faulty)).isNull();
  }

  @ParameterizedTest
  @CsvSource({
    "proxy_protocol v2, proxy_protocol v3, proxy_protocol of virtual_server 10.0.0.1:80/tcp",
    "proxy_protocol v2, proxi_protocol v2, proxy_protocol of virtual_server 10.0.0.1:80/tcp",
    "lb_kind FNAT, lb_kind FNTA, lb_kind FNAT of virtual_server 10.0.0.1:80/tcp"
  })
  void serversThatExpectTheirClientsAddressGoOnGettingIt(String good, String bad, String lost)
      throws IOException {
    String full = WHOLE.replace("lb_kind DR", "lb_kind FNAT\nproxy_protocol v2");
    assertThat(loss(full, full.replace(good, bad))).contains(lost, "would be gone");
  }

  @ParameterizedTest
  @CsvSource({
    "'authentication {\nauth_type PASS\nauth_pass secret\n}', auth_pass, authentication",
    "'authentication {\nauth_type PASS\nauth_pass secret\n}', authentication, authentication",
    "version 3, version, version 3",
    "advert_int 2, advert_int, advert_int",
    "mcast_dst_ip 224.0.0.19, mcast_dst_ip, the multicast group 224.0.0.19"
  })
  void aTypingErrorDoesNotPartAnInstanceFromItsPeers(String lines, String keyword, String lost)
      throws IOException {
    String good = INSTANCE.replace("virtual_router_id", lines + "\nvirtual_router_id");
    assertThat(loss(good, good.replace(keyword, keyword.substring(1))))
        .contains(lost + " of vrrp_instance VI_1 would be gone");
    assertThat(loss(good, INSTANCE)).isNull();
  }

  @Test
  void aDeliberateRemovalIsAccepted() throws IOException {
    String less = WHOLE.replace("    10.0.0.9\n", "").replace("10.0.0.3 80", "10.0.0.5 80");
    assertThat(loss(WHOLE, less)).isNull();
    // An error that removes nothing does not prevent that.
    assertThat(loss(WHOLE, less.replace("protocol TCP", "protocol TCP\n  ops"))).isNull();
  }

  @Test
  void aKeyThatCannotBeReadIsRefusedWhereOneWas() throws IOException {
    Path pem = folder.resolve("client.pem");
    String ssl = "SSL {\n  certificate " + pem + "\n}\n";
    var machine = ConfigEnvironment.ofThisHost();
    LoadResult faulty = ConfigLoader.parse("x", ssl + SERVICE, machine);
    LoadResult none = ConfigLoader.parse("x", SERVICE, machine);
    assertThat(BrokenConfigReloadGuard.checkAccidentalRemoval(none, faulty, true, true, "reload"))
        .isNull();
    LoadResult good =
        new LoadResult(faulty.configuration(), List.of(), faulty.verdict(), faulty.positions());
    assertThat(BrokenConfigReloadGuard.checkAccidentalRemoval(good, faulty, true, true, "reload"))
        .asString()
        .contains("x:2:", "there is no file " + pem, "count as down");
    assertThat(BrokenConfigReloadGuard.checkAccidentalRemoval(faulty, faulty, true, true, "reload"))
        .isNull();
  }

  /** A service may be removed while the name server does not answer. */
  @Test
  void aTemporaryHostFaultRemovesNoService() throws IOException {
    String more =
        """
        global_defs {
          smtp_server mail.invalid
        }
        """;
    assertThat(loss(INSTANCE + SERVICE, INSTANCE + more)).isNull();
    String script = INSTANCE.replace("interface", "notify /certainly/not/there\n  interface");
    assertThat(loss(INSTANCE + SERVICE, script)).isNull();
  }

  /** The file's other changes must not wait for a service that has no servers for the moment. */
  @Test
  void aServiceMayLoseItsLastServer() throws IOException {
    String bare = SERVICE.replaceFirst("(?s)  real_server.*?  }\n", "");
    assertThat(loss(INSTANCE + SERVICE, INSTANCE + bare)).isNull();
  }

  @Test
  void anIncludedFileThatWasSavedEmptyTakesNoServiceAway() throws IOException {
    Path services = Files.writeString(folder.resolve("services.inc"), SERVICE);
    String text = INSTANCE + "include services.inc\n" + SERVICE.replace("10.0.0.1", "10.0.0.3");
    LoadResult before = read(text);
    Files.writeString(services, "");
    assertThat(
            BrokenConfigReloadGuard.checkAccidentalRemoval(
                before, read(text), true, true, "reload"))
        .asString()
        .contains("services.inc is empty", "virtual_server 10.0.0.1:80/udp would be gone");
    Files.writeString(services, "# none at the moment\n");
    assertThat(
            BrokenConfigReloadGuard.checkAccidentalRemoval(
                before, read(text), true, true, "reload"))
        .isNull();
  }

  @Test
  void aMistypedConnectionLogDoesNotEndTheLog() throws IOException {
    String logged = SERVICE.replace("80 {\n  real", "80 {\n  connection_log /var/log/web\n  real");
    LoadResult before = read(logged);
    assertThat(
            BrokenConfigReloadGuard.checkAccidentalRemoval(
                before, read(logged.replace("/var", "var")), true, true, "reload"))
        .asString()
        .contains("is not an absolute path", "connection_log of virtual_server");
    assertThat(
            BrokenConfigReloadGuard.checkAccidentalRemoval(
                before, read(SERVICE), true, true, "reload"))
        .isNull();
  }

  @ParameterizedTest
  @CsvSource({
    "max_new_connections, ten",
    "max_new_connections, 10/s",
    "max_new_connections, 0",
    "max_new_connections_per_client, ten",
    "max_new_connections_per_client, 10/s",
    "max_new_connections_per_client, 0",
    "max_new_connections_per_client, 100001"
  })
  void aMistypedLimitDoesNotEndTheLimit(String keyword, String typed) throws IOException {
    String limited = SERVICE.replace("80 {\n  real", "80 {\n  " + keyword + " %s\n  real");
    LoadResult before = read(limited.formatted("10"));
    assertThat(
            BrokenConfigReloadGuard.checkAccidentalRemoval(
                before, read(limited.formatted(typed)), true, true, "reload"))
        .asString()
        .contains(keyword + " of virtual_server");
    assertThat(
            BrokenConfigReloadGuard.checkAccidentalRemoval(
                before, read(SERVICE), true, true, "reload"))
        .isNull();
  }

  @Test
  void aLineThatIpvsCannotObeyDoesNotEndAService() {
    String denying = SERVICE.replace("80 {\n  real", "80 {\n  deny 10.9.0.0/16\n  real");
    LoadResult plain = ConfigLoader.parse("test.conf", SERVICE, ConfigEnvironment.ofThisHost());
    LoadResult next = ConfigLoader.parse("test.conf", denying, ConfigEnvironment.ofThisHost());
    assertThat(BrokenConfigReloadGuard.checkAccidentalRemoval(plain, next, true, true, "reload"))
        .isNull();
    assertThat(
            BrokenConfigReloadGuard.checkAccidentalRemoval(
                plain.forIpvs(), next.forIpvs(), true, true, "reload"))
        .asString()
        .contains("test.conf:1", "allow or deny", "'sluice reload --force'");
    assertThat(
            BrokenConfigReloadGuard.checkAccidentalRemoval(
                next.forIpvs(), next.forIpvs(), true, true, "reload"))
        .isNull();
  }
}
