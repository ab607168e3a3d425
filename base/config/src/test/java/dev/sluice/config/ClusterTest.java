package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.diff.ConfigurationChanges;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The {@code cluster} block: who a machine is, and which defaults follow. */
final class ClusterTest {
  private static final String BLOCK =
      """
      cluster {
        director lb1 192.0.2.11
        director lb2 192.0.2.12
      }
      """;
  private static final String REST =
      """
      vrrp_instance web {
        virtual_router_id 51
        #instance
        virtual_ipaddress {
          192.0.2.10/24
        }
      }
      virtual_server 192.0.2.10 80 {
        lb_kind DR
        #service
        real_server 192.0.2.21 80 { }
      }
      #end
      """;
  private static final String FILE = BLOCK + REST;

  @TempDir Path folder;

  private static FakeEnvironment machine(String... addresses) {
    var machine = new FakeEnvironment().script("/etc/sluice/sync.key");
    machine.addresses.put("eth1", Stream.of(addresses).map(InetAddress::ofLiteral).toList());
    return machine;
  }

  private static LoadResult load(String text, String... addresses) {
    return ConfigLoader.parse("x", text, machine(addresses));
  }

  /** The lines of the expansion, which must mean the same as the file, and be as clean. */
  private static String expansion(String text, String address) {
    LoadResult loaded = load(text, address);
    assertThat(loaded.verdict()).as("%s", loaded.diagnostics()).isEqualTo(LoadVerdict.CLEAN);
    String expanded = ConfigFile.ofText("x", text).expand(machine(address));
    LoadResult again = load(expanded, address);
    assertThat(again.verdict()).as(expanded).isEqualTo(LoadVerdict.CLEAN);
    assertThat(ConfigurationChanges.allBetween(loaded.configuration(), again.configuration()))
        .containsExactly("cluster removed");
    return expanded.strip().replaceAll("\\s+", " ");
  }

  private static @Nullable String secondPath(String instanceLine, String rest) {
    String text =
        FILE.replace("10/24", "10/24 dev eth0")
            .replace("192.0.2.21", "198.51.100.21")
            .replace("#instance", instanceLine)
            .replace("#end", rest.replace(';', '\n'));
    return load(text, "192.0.2.12").configuration().vrrpInstances().getFirst().link().secondPath();
  }

  @Test
  void theNetworkOfTheServersIsNoCableBetweenTheDirectors() {
    String service = "virtual_server 192.0.2.10 443 {;lb_kind DR;real_server %s 443 { };};";
    assertThat(secondPath("", service.formatted("192.0.2.22"))).isNull();
    assertThat(secondPath("", service.formatted("192.0.2.11"))).as("a director").isEqualTo("eth0");
    assertThat(secondPath("", service.formatted("192.0.2.12"))).as("this one").isEqualTo("eth0");
  }

  @Test
  void onlyADefaultInterfaceWithoutAnyVipHasASecondPath() {
    String other = "vrrp_instance other {;virtual_router_id 52;%s;virtual_ipaddress {;%s;};};";
    String group = "vrrp_sync_group both {;group {;web;other;};};";
    assertThat(secondPath("", "")).isEqualTo("eth0");
    assertThat(secondPath("interface eth1", "")).isNull();
    assertThat(secondPath("use_vmac", "")).isNull();
    assertThat(secondPath("", other.formatted("", "10.0.0.1"))).isNull();
    assertThat(secondPath("", other.formatted("interface eth2", "10.0.0.1"))).isEqualTo("eth0");
    assertThat(secondPath("", other.formatted("interface eth2", "10.0.0.1") + group)).isNull();
    assertThat(secondPath("", other.formatted("", "10.0.0.1 dev eth2") + group)).isEqualTo("eth0");
    // Only a cluster has a second path, so the expansion can just mention it.
    assertThat(
            ConfigFile.ofText(
                    "x", FILE.replace("10/24", "10/24 dev eth0").replace("0.2.21", "0.3.21"))
                .expand(machine("192.0.2.12")))
        .contains("interface eth1", "second path on eth0");
  }

  @Test
  void anInstanceWithAVrfGetsNoInterface() {
    String text = FILE.replace("#instance", "vrf eth2").replace("10/24", "10/24 dev eth1");
    assertThat(expansion(text, "192.0.2.12"))
        .contains("vrf eth2", "unicast_src_ip 192.0.2.12")
        .doesNotContain("interface eth");
  }

  @Test
  void theShortFileStandsForTheLongOne() {
    assertThat(load(FILE, "192.0.2.12").diagnostics()).isEmpty();
    assertThat(expansion(FILE, "192.0.2.12"))
        .isEqualToIgnoringWhitespace(
            """
            vrrp_instance web {
              interface eth1  unicast_src_ip 192.0.2.12  unicast_peer { 192.0.2.11 }
              priority 140  version 3  advert_int 0.25  track_quorum on
              virtual_router_id 51  virtual_ipaddress { 192.0.2.10/24 }
            }
            virtual_server 192.0.2.10 80 {
              protocol TCP  lb_algo wlc  redispatch on  lost_server graceful
              delay_loop 2  connect_timeout 2  lb_kind DR
              real_server 192.0.2.21 80 { TCP_CHECK { half_open } }
            }
            connection_sync { key "/etc/sluice/sync.key"  peer 192.0.2.11  share_changes on }
            """);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          instance | priority 7                                     | priority 150
          instance | priority 255                                   | track_quorum
          instance | track_quorum off                               | track_quorum on
          instance | advert_int 2                                   | 0.25
          instance | advert_int 60                                  | version
          instance | version 2                                      | advert_int
          instance | authentication { auth_type PASS; auth_pass x } | version
          instance | interface eth2                                 | unicast
          instance | mcast_dst_ip 224.0.0.18                        | unicast
          instance | use_vmac                                       | unicast
          instance | strict_mode on                                 | unicast
          instance | unicast_peer { 10.0.0.2 }                      | unicast_src_ip
          service  | protocol UDP                                   | TCP
          service  | ops                                            | TCP
          service  | lvs_sched rr                                   | wlc
          service  | delay_loop 9                                   | delay_loop 2
          service  | auto_check off                                 | TCP_CHECK
          service  | lost_server drop                               | graceful
          service  | protocol UDP                                   | graceful
          end      | lvs_settings { expire_nodest_conn 1 }          | graceful
          end      | global_defs { vrrp_version 2 }                 | version 3
          end      | global_defs { vrrp_mcast_group4 224.0.0.99 }   | unicast
          end      | connection_sync { share_changes off }          | share_changes on
          end      | connection_sync { peer 10.0.0.2 }              | peer 192.0.2.12
          end      | connection_sync { key /other }                 | sync.key
          """)
  void anExplicitLineWins(String place, String line, String replacedDefault) {
    assertThat(expansion(FILE, "192.0.2.11")).contains(replacedDefault);
    assertThat(expansion(FILE.replace("#" + place, line.replace(';', '\n')), "192.0.2.11"))
        .doesNotContain(replacedDefault);
  }

  @Test
  void peerLinesThatOmitADirectorAreNamed() {
    String site = FILE + "connection_sync {\n  peer 198.51.100.1\n}\n";
    assertThat(omissions(load(site, "192.0.2.11")))
        .singleElement()
        .satisfies(d -> {
          assertThat(d.severity()).isEqualTo(Diagnostic.Severity.WARNING);
          assertThat(d.message()).endsWith("omit lb2 (192.0.2.12)");
          assertThat(d.remedy()).endsWith("peer 192.0.2.11, peer 192.0.2.12");
        });
    assertThat(omissions(load(site, "192.0.2.11", "198.51.100.2")))
        .extracting(Diagnostic::severity)
        .containsExactly(Diagnostic.Severity.INFO);
    assertThat(omissions(load(site.replace("198.51.100.1", "192.0.2.12"), "192.0.2.11"))).isEmpty();
    assertThat(
            ConfigurationChanges.between(
                load(FILE, "192.0.2.11").configuration(), load(site, "192.0.2.11").configuration()))
        .containsExactly(
            "connection_sync changed (peer 192.0.2.12 removed; peer 198.51.100.1 added)");
  }

  private static List<Diagnostic> omissions(LoadResult loaded) {
    return loaded.diagnostics().stream().filter(d -> d.code().equals("omitted-sync-peer")).toList();
  }

  @Test
  void serversWithACheckOrWithoutAPortGetNoTcpCheck() {
    for (String text :
        List.of(
            FILE.replace("{ }", "{ PING_CHECK { } }"),
            FILE.replace("192.0.2.10 80", "fwmark 1").replace(" 80", ""),
            FILE.replace(" 80", " 0").replace("#service", "persistence_timeout 9"))) {
      assertThat(expansion(text, "192.0.2.11")).doesNotContain("TCP_CHECK");
    }
  }

  @ParameterizedTest
  @CsvSource({"53, DNS_CHECK", "514, PING_CHECK { } and", "1812, require_reply"})
  void aUdpServiceGetsAnAdvisoryCheckAndTheNameOfABetterOne(String port, String better) {
    String text = FILE.replace(" 80", " " + port).replace("#service", "protocol UDP");
    assertThat(expansion(text, "192.0.2.11")).contains("UDP_CHECK { advisory }");
    assertThat(load(text, "192.0.2.11").diagnostics())
        .singleElement()
        .satisfies(d -> assertThat(d.code() + d.remedy()).contains("silent-death", better));
    assertThat(load(text.replace("{ }", "{ UDP_CHECK { } }"), "192.0.2.11").diagnostics())
        .singleElement()
        .satisfies(d -> assertThat(d.code()).isEqualTo("silent-death"));
    assertThat(load(text.replace("{ }", "{ PING_CHECK { } }"), "192.0.2.11").diagnostics())
        .isEmpty();
  }

  @Test
  void quicGetsTheAdviceToHashUnlessItsClientsKeepTheirServerAnyway() {
    String text =
        FILE.replace("{ }", "{ }\nreal_server 192.0.2.22 80 { }")
            .replace(" 80", " 443")
            .replace("{ }", "{ PING_CHECK { } }");
    assertThat(load(text.replace("#service", "protocol UDP"), "192.0.2.11").diagnostics())
        .singleElement()
        .satisfies(d -> {
          assertThat(d.code() + d.remedy()).contains("idle-udp-sessions", "lb_algo maglev");
          assertThat(d.severity()).hasToString("INFO");
        });
    for (String lines :
        List.of(
            "protocol TCP",
            "protocol UDP\nlb_algo maglev",
            "protocol UDP\npersistence_timeout 60")) {
      assertThat(load(text.replace("#service", lines), "192.0.2.11").diagnostics()).isEmpty();
    }
  }

  @Test
  void advertsAreUnicastOnlyInTheFamilyOfTheDirectors() {
    assertThat(expansion(FILE.replace("192.0.2.", "2001:db8::"), "2001:db8::11"))
        .contains("interface eth1", "unicast_peer { 2001:db8::12 }");
    assertThat(expansion(BLOCK + REST.replace("192.0.2.", "2001:db8::"), "192.0.2.11"))
        .contains("interface eth1")
        .doesNotContain("unicast");
  }

  @Test
  void aHostMustBeExactlyOneDirector() {
    assertRefused(load(FILE, "192.0.2.13"), LoadResult.NO_DIRECTOR);
    assertRefused(load(FILE, "192.0.2.11", "192.0.2.12"), "several-directors");
    assertRefused(
        ConfigLoader.parse("x", FILE, ConfigEnvironment.ofDirector("lb3")), "unknown-director");
  }

  @ParameterizedTest
  @CsvSource({
    "lb1 192.0.2.12",
    "lb2 192.0.2.11",
    "lb2 192.0.2.10",
    "lb2 2001:db8::12",
    "lb2",
    "lb2 192.0.2.12 x",
    "sluice 192.0.2.12"
  })
  void aFaultyDirectorIsNotJustLeftOut(String line) {
    assertRefused(load(FILE.replace("lb2 192.0.2.12", line), "192.0.2.11"), "cluster");
  }

  private static void assertRefused(LoadResult loaded, String code) {
    assertThat(loaded.verdict().startable()).isFalse();
    assertThat(loaded.losses()).extracting(Diagnostic::code).containsExactly(code);
  }

  @Test
  void conditionalLinesFollowTheDirectorsNameWhereverTheBlockIs() {
    String rest = REST.replace("#instance", "@lb2 priority 200\n@^lb2 priority 20");
    for (String text : List.of(BLOCK + rest, rest + BLOCK)) {
      assertThat(expansion(text, "192.0.2.12")).contains("priority 200 ");
      assertThat(expansion(text, "192.0.2.11")).contains("priority 20 ");
    }
    assertThat(load(FILE.replace("#instance", "@lb3 priority 9"), "192.0.2.11").losses())
        .extracting(Diagnostic::code)
        .containsExactly("unknown-director");
  }

  @Test
  void aVipOfAnotherNetworkNeedsItsDevice() {
    FakeEnvironment machine = machine("192.0.2.11");
    machine.addresses.put("eth2", List.of(InetAddress.ofLiteral("10.0.0.2")));
    assertThat(
            ConfigLoader.parse("x", FILE.replace("192.0.2.10", "10.0.0.1"), machine).diagnostics())
        .extracting(Diagnostic::remedy)
        .containsExactly("write 'dev eth2' after the address");
  }

  @Test
  void anUnchangedServiceGainsAndLosesTheDefaultsAtAReload() throws IOException {
    String rest =
        REST.replace("#service", "protocol TCP\nlb_algo rr").replace("#instance", "interface eth1");
    Path path = folder.resolve("sluice.conf");
    var file = new ConfigFile(path);
    for (String text :
        List.of(
            rest,
            BLOCK + rest,
            BLOCK + rest,
            BLOCK + rest + "lvs_settings { expire_nodest_conn 0 }",
            rest)) {
      Files.writeString(path, text);
      assertThat(file.read(machine("192.0.2.11")).configuration())
          .isEqualTo(load(text, "192.0.2.11").configuration());
    }
  }

  @Test
  void anyHostCanReadTheFileAsADirector() {
    LoadResult loaded = ConfigLoader.parse("x", FILE, ConfigEnvironment.ofDirector("lb2"));
    assertThat(loaded.diagnostics()).isEmpty();
    assertThat(loaded.configuration().directorName()).contains("lb2");
  }

  @ParameterizedTest
  @CsvSource({
    "true, '', true",
    "true, redispatch off, false",
    "true, protocol UDP, false",
    "true, lb_algo fo, false",
    "true, lb_algo ovf, true",
    "false, protocol TCP, false",
    "false, protocol TCP;redispatch, true",
    "false, protocol UDP;redispatch, false"
  })
  void redispatchIsTheDefaultOnlyForTcpInACluster(boolean cluster, String lines, boolean on) {
    LoadResult loaded =
        load((cluster ? FILE : REST).replace("#service", lines.replace(';', '\n')), "192.0.2.11");
    assertThat(loaded.configuration().virtualServers().getFirst().limits().redispatch())
        .isEqualTo(on);
    assertThat(loaded.onIpvs().stream().anyMatch(d -> d.message().contains("redispatch")))
        .isEqualTo(on);
  }
}
