package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.service.VirtualServerGroup;
import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.LosslessUtf8;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What people write around a value, where keepalived goes on with the value. */
final class AroundValuesTest {
  private static final String FILE =
      """
      global_defs {
        enable_script_security
        script_user root
        %s
      }
      vrrp_script check {
        script /usr/bin/true
        %s
      }
      vrrp_instance A {
        interface eth0
        virtual_router_id 7
        %s
        virtual_ipaddress {
          10.0.0.9
        }
        track_script {
          check
        }
      }
      bfd_instance B {
        neighbor_ip 10.0.0.8
        %s
      }
      virtual_server 10.0.0.9 80 {
        lb_algo rr
        lb_kind DR
        protocol TCP
        %s
        real_server 10.0.0.2 80 {
          %s
          TCP_CHECK {
            %s
          }
        }
      }
      """;

  private static final String[] PLACES = {
    "global", "script", "instance", "bfd", "service", "server", "check"
  };

  private static LoadResult load(String place, String line) {
    Object[] lines = new Object[PLACES.length];
    for (int i = 0; i < lines.length; i++) {
      lines[i] = PLACES[i].equals(place) ? line : "";
    }
    return parse(FILE.formatted(lines));
  }

  private static LoadResult parse(String text) {
    return ConfigLoader.parse("x", text, new FakeEnvironment().script("/usr/bin/true"));
  }

  @ParameterizedTest
  @CsvSource({
    "instance, unicast_peer { 10.0.0.2/24 }, unicast_peer { 10.0.0.2 }",
    "instance, mcast_src_ip 10.0.0.1/24, mcast_src_ip 10.0.0.1",
    "instance, advert_int +2, advert_int 2",
    "instance, 'advert_int \" 2\"', advert_int 2",
    "instance, mcast_dst_ip 224.0.0.99/32, mcast_dst_ip 224.0.0.99",
    "global, vrrp_mcast_group4 224.0.0.99/4, vrrp_mcast_group4 224.0.0.99",
    "bfd, source_ip 10.0.0.1/24, source_ip 10.0.0.1",
    "bfd, neighbor_ip 10.0.0.7/32, neighbor_ip 10.0.0.7",
    "service, sorry_server 10.0.0.3/32 80, sorry_server 10.0.0.3 80",
    "service, real_server 10.0.0.3/24 80 { }, real_server 10.0.0.3 80 { }",
    "check, connect_ip 10.0.0.3/24, connect_ip 10.0.0.3",
    "check, bindto 10.0.0.3/24, bindto 10.0.0.3",
    "server, DNS_CHECK { type a }, DNS_CHECK { type A }",
    "server, UDP_CHECK { payload 0a b 1 }, UDP_CHECK { payload 0a0b01 }",
    "service, delay_loop 86400, delay_loop 86400.0",
    "instance, garp_extra_if 60 all, garp_extra_if all 60"
  })
  void itMeansTheSameAndIsNoMistake(String place, String written, String meant) {
    LoadResult result = load(place, written);
    LoadResult clean = load(place, meant);
    assertThat(result.configuration()).isEqualTo(clean.configuration());
    assertThat(result.configuration()).isNotEqualTo(load(place, "").configuration());
    assertThat(result.verdict()).isEqualTo(clean.verdict());
  }

  /** keepalived reports these and serves on. Its microseconds for "5s" are not copied. */
  @ParameterizedTest
  @CsvSource({
    "server, weight 50;, weight 50",
    "instance, advert_int 3s, advert_int 1",
    "instance, 'version 3\nversion 2', version 3",
    "server, weight 50.0, weight 50",
    "service, real_server 10.0.0.3 80; { }, real_server 10.0.0.3 80 { }",
    "service, delay_loop 5s, delay_loop 5",
    "service, 'quorum 1,', quorum 1",
    "service, lb_kind DR fast, lb_kind DR",
    "service, lb_kind TUN type gue, lb_kind TUN",
    "service, weight 0, weight 1",
    "check, 'connect_timeout 3 ;', connect_timeout 3",
    "script, interval 2sec, interval 2",
    "script, weight -300, weight -253",
    "script, weight 300, weight 253",
    "global, dynamic_interfaces on, dynamic_interfaces",
    "global, lvs_sync_daemon eth0 A 5, lvs_sync_daemon eth0 A id 5",
    "instance, priority 1OO, priority 100",
    "instance, priority 150;, priority 100",
    "instance, state MASTER priority 0, state MASTER"
  })
  void itIsReportedAndTheValueCounts(String place, String written, String meant) {
    LoadResult result = load(place, written);
    assertThat(result.configuration()).isEqualTo(load(place, meant).configuration());
    assertThat(result.verdict().startable()).isTrue();
  }

  /** Without any priority, state MASTER is the owner, who takes the address from everybody. */
  @ParameterizedTest
  @ValueSource(strings = {"1OO", "0", "256", "100;", "high"})
  void aPriorityThatCannotBeReadIsTheDefault(String priority) {
    LoadResult result = load("instance", "state MASTER\npriority " + priority);
    assertThat(instance(result).election().priority()).isEqualTo(100);
    assertThat(result.verdict()).isEqualTo(new LoadVerdict(5, true));
  }

  private static VrrpInstance instance(LoadResult of) {
    return of.configuration().vrrpInstances().getFirst();
  }

  @Test
  void aMisspeltWeightIsNoFault() {
    LoadResult result = load("instance", "track_interface {\neth1 wieght -20\n}");
    assertThat(instance(result).tracking().interfaces()).isEmpty();
    assertThat(result.verdict().exitStatus()).isEqualTo(5);
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.1-3 80, 3, false",
    "10.0.0.1-10.0.0.3 80, 3, false",
    "10.0.0.254-10.0.1.1 80, 4, false",
    "10.0.0.1-10.0.0.1 80, 1, false",
    "10.0.0.4/30 80, 4, false",
    "10.0.0.5/32 80, 1, false",
    "2001:db8::1-a 80, 10, false",
    "2001:db8::ffff-2001:db8::1:1 80, 3, false",
    "10.0.0.5/24 80, 0, true",
    "10.0.0.5-3 80, 0, true",
    "10.0.0.5-10.0.0.3 80, 0, true",
    "0.0.0.0/0 80, 0, true"
  })
  void rangesOfGroups(String line, int services, boolean told) {
    LoadResult result = parse("virtual_server_group web {\n10.0.9.9 443\n" + line + "\n}\n");
    VirtualServerGroup group = result.configuration().lvs().groups().getFirst();
    assertThat(group.keys(Protocol.TCP, 4)).hasSize(1 + services);
    assertThat(result.verdict().exitStatus()).isEqualTo(told ? 5 : 0);
  }

  @Test
  void oneNameForTwoDevicesIsTheFirstOnes() {
    String instance =
        """
        vrrp_instance %s {
          interface %s
          use_vmac vrrp
          virtual_router_id 7
          virtual_ipaddress {
            10.0.0.9
          }
        }
        """;
    Configuration read =
        parse(instance.formatted("A", "eth0") + instance.formatted("B", "eth1")).configuration();
    assertThat(read.vrrpInstances())
        .extracting(i -> i.link().vmac() == null ? "none" : i.link().vmac().name())
        .containsExactly("vrrp", null);
  }

  @Test
  void notifyDeletedNeedsNoCommand() {
    LoadResult result = load("instance", "notify_deleted");
    assertThat(instance(result).notification().scripts().tellsDeleted()).isTrue();
    assertThat(result.verdict()).isEqualTo(LoadVerdict.CLEAN);
  }

  @Test
  void anAbsentInterfaceThatMayComeIsNoMistake() {
    String instance =
        """
        vrrp_instance A {
          interface wg0
          virtual_router_id 7
          virtual_ipaddress {
            10.0.0.9
          }
        }
        """;
    assertThat(parse("global_defs {\ndynamic_interfaces\n}\n" + instance).verdict())
        .isEqualTo(LoadVerdict.CLEAN);
    assertThat(parse(instance).verdict().startable()).isFalse();
  }

  /** A comment goes away, and the backslash behind it stays. */
  @Test
  void commentsInsideADefinition() {
    LoadResult result =
        parse(
            """
            $BLOCK= \\
              virtual_server 10.0.0.9 80 { \\
                # the usual \\
                lb_algo rr  # round robin \\
                lb_kind DR
            $BLOCK
              protocol TCP
              real_server 10.0.0.2 80 {
              }
            }
            """);
    assertThat(result.configuration().virtualServers())
        .extracting(s -> s.scheduling().scheduler())
        .containsExactly("rr");
    assertThat(result.verdict()).isEqualTo(LoadVerdict.CLEAN);
  }

  /** {@code $_HASH} makes a comment of a line, so that one definition switches many. */
  @ParameterizedTest
  @CsvSource({"$_HASH, 0", "'', 1"})
  void aDefinitionSwitchesLines(String value, int servers) {
    LoadResult result =
        parse(
            """
            $EXTRA=%s
            $EXTRA virtual_server 10.0.0.9 80 {
            $EXTRA   lb_algo rr
            $EXTRA   lb_kind DR
            $EXTRA   protocol TCP
            $EXTRA   real_server 10.0.0.2 80 {
            $EXTRA   }
            $EXTRA }
            """
                .formatted(value));
    assertThat(result.configuration().virtualServers()).hasSize(servers);
    assertThat(result.verdict()).isEqualTo(LoadVerdict.CLEAN);
  }

  @TempDir Path directory;

  /**
   * Two routers compare the bytes of the password: one may have another encoding, or run
   * keepalived.
   */
  @ParameterizedTest
  @CsvSource({"ISO-8859-1, süd12", "windows-1252, 5€", "UTF-8, süd12", "ISO-8859-1, aäöüÄÖÜß9"})
  void theBytesOfAPasswordStay(String charset, String password) throws IOException {
    Charset encoding = Charset.forName(charset);
    byte[] file =
        FILE.formatted(
                "",
                "",
                "authentication {\nauth_type PASS\nauth_pass " + password + "\n}",
                "",
                "",
                "",
                "")
            .getBytes(encoding);
    byte[] remark = "# Büro\n".getBytes(StandardCharsets.ISO_8859_1);
    Path path = directory.resolve("a.conf");
    Files.write(path, remark);
    Files.write(path, file, java.nio.file.StandardOpenOption.APPEND);
    LoadResult result = ConfigLoader.load(path, new FakeEnvironment().script("/usr/bin/true"));
    byte[] expected = password.getBytes(encoding);
    assertThat(instance(result).adverts().authentication())
        .isInstanceOfSatisfying(
            Authentication.Pass.class,
            pass ->
                assertThat(LosslessUtf8.bytes(pass.password()))
                    .isEqualTo(java.util.Arrays.copyOf(expected, Math.min(8, expected.length))));
  }

  /** keepalived refuses adverts with another number of addresses than its own file has. */
  @Test
  void aRepeatedAddressIsHeldOnce() {
    LoadResult result =
        parse(
            FILE.formatted("", "", "", "", "", "", "")
                .replace("10.0.0.9\n", "10.0.0.9\n10.0.0.9 label eth0:1\n"));
    assertThat(instance(result).held().addresses()).hasSize(1);
    assertThat(instance(result).held().repeated()).hasSize(1);
    assertThat(result.verdict()).isEqualTo(LoadVerdict.CLEAN);
  }

  /** keepalived leaves the address out, and refuses adverts that name it. */
  @ParameterizedTest
  @ValueSource(strings = {"label", "dev", "brd 10.0.0.255.", "label eth0:abcdefghijklmnop"})
  void anAddressWithAFaultyOptionIsHeldAndNotAdvertised(String option) {
    LoadResult result =
        parse(
            FILE.formatted("", "", "", "", "", "", "")
                .replace("10.0.0.9\n", "10.0.0.9\n10.0.0.10 " + option + "\n"));
    assertThat(instance(result).held().addresses()).hasSize(1);
    assertThat(instance(result).held().excludedAddresses()).hasSize(1);
  }

  @Test
  void theFirstAddressOfARangeCounts() {
    LoadResult result =
        parse(FILE.formatted("", "", "", "", "", "", "").replace("10.0.0.9 80", "10.0.0.9-12 80"));
    VirtualServer service = result.configuration().virtualServers().getFirst();
    assertThat(service.key()).hasToString("10.0.0.9:80/tcp");
    assertThat(result.diagnostics()).extracting(Diagnostic::code).contains("range");
  }
}
