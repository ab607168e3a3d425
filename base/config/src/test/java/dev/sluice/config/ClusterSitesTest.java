package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.diff.ConfigurationChanges;
import dev.sluice.config.model.Configuration;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A {@code cluster} block with sites: who elects with whom, and which defaults follow. */
final class ClusterSitesTest {
  private static final String N1 = "10.1.0.11";
  private static final String S2 = "10.2.0.12";
  private static final String BLOCK =
      """
      cluster {
        director n1 10.1.0.11 site north
        director n2 10.1.0.12 site north
        director s1 10.2.0.11 site south
        director s2 10.2.0.12 site south
      }
      """;
  private static final String SERVERS =
      """
        #service
        real_server 10.1.0.21 80 { }
        real_server 10.2.0.21 80 {
          #server
        }
      }
      #end
      """;
  private static final String DNS =
      BLOCK
          + """
          vrrp_instance web {
            virtual_router_id 51
            #instance
            virtual_ipaddress {
              @north 10.1.0.10/24
              @south 10.2.0.10/24
            }
          }
          @north $VIP=10.1.0.10
          @south $VIP=10.2.0.10
          virtual_server $VIP 80 {
            lb_kind DR
          """
          + SERVERS;
  private static final String ANYCAST =
      BLOCK
          + """
          announce {
            virtual_ipaddress {
              198.51.100.10
            }
          }
          virtual_server 198.51.100.10 80 {
          """
          + SERVERS;
  private static final String ONE_ELECTION =
      BLOCK.replaceAll(" site .*", "")
          + """
          vrrp_instance web {
            virtual_router_id 51
            #instance
            virtual_ipaddress {
              10.1.0.10/24
            }
          }
          #end
          """;

  @TempDir Path folder;

  private static FakeEnvironment machine(String address) {
    var machine = new FakeEnvironment().script("/etc/sluice/sync.key").script("/bin/move");
    machine.addresses.put("eth1", List.of(InetAddress.ofLiteral(address)));
    return machine;
  }

  private static LoadResult load(String text, String address) {
    return ConfigLoader.parse("x", text, machine(address));
  }

  private static LoadResult asDirector(String text, String name) {
    return ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector(name));
  }

  private static List<String> codes(LoadResult loaded) {
    return loaded.diagnostics().stream().map(Diagnostic::code).toList();
  }

  private static String with(String text, String place, String lines) {
    return text.replace("#" + place, lines.replace(';', '\n'));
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

  @ParameterizedTest
  @CsvSource({"n1, 10.1.0.11", "n2, 10.1.0.12", "s1, 10.2.0.11", "s2, 10.2.0.12"})
  void bothKindsOfFailoverNeedNoRemarkAndAreReadAlikeElsewhere(String name, String address) {
    for (String text : List.of(DNS, ANYCAST)) {
      LoadResult here = load(text, address);
      LoadResult elsewhere = asDirector(text, name);
      assertThat(here.diagnostics()).isEmpty();
      assertThat(elsewhere.diagnostics()).isEmpty();
      assertThat(elsewhere.configuration().site()).isEqualTo(here.configuration().site());
      assertThat(elsewhere.configuration().virtualServers())
          .isEqualTo(here.configuration().virtualServers());
    }
  }

  @Test
  void directorsElectWithinTheirSiteAndSyncWithAll() {
    assertThat(expansion(DNS, S2))
        .isEqualToIgnoringWhitespace(
            """
            vrrp_instance web {
              interface eth1  unicast_src_ip 10.2.0.12  unicast_peer { 10.2.0.11 }
              priority 140  version 3  advert_int 0.25  track_quorum on
              virtual_router_id 51  virtual_ipaddress { 10.2.0.10/24 }
            }
            virtual_server 10.2.0.10 80 {
              protocol TCP  lb_algo wlc  redispatch on  lost_server graceful
              delay_loop 2  connect_timeout 2  lb_kind DR
              real_server 10.1.0.21 80 { lvs_method FNAT  TCP_CHECK { half_open } }
              real_server 10.2.0.21 80 { TCP_CHECK { half_open } }
            }
            connection_sync {
              key "/etc/sluice/sync.key"  peer 10.1.0.11  peer 10.1.0.12  peer 10.2.0.11
              share_changes on
            }
            site south { network 10.2.0.0/16 }
            """);
  }

  @Test
  void anAnnouncedVipCanMoveBetweenDirectorsAndSites() {
    assertThat(expansion(ANYCAST, N1))
        .contains(
            "lb_algo maglev lb_kind DR",
            "real_server 10.1.0.21 80 { TCP_CHECK",
            "real_server 10.2.0.21 80 { lvs_method TUN",
            "lvs_settings { sloppy_tcp 1 schedule_icmp 1 }");
    assertThat(expansion(with(ANYCAST, "end", "global_defs { lvs_plane ipvs }"), N1))
        .contains("lb_algo mh mh-fallback");
  }

  @ParameterizedTest
  @CsvSource({
    "group g {, virtual_server_group g { 198.51.100.8-12 80 }, maglev",
    "group g {;lb_kind DR, virtual_server_group g { 198.51.100.11-12 80 }, wlc",
    "fwmark 1 {;match destination 198.51.100.0/24, '', maglev",
    "198.51.100.11 80 {;lb_kind DR, '', wlc"
  })
  void onlyTheServicesOfAnnouncedVipsGetMaglev(String head, String group, String scheduler) {
    String text = ANYCAST.replace(".21 80", ".21").replace("198.51.100.10 80 {", "#head");
    assertThat(expansion(with(with(text, "head", head), "end", group), N1))
        .contains("lb_algo " + scheduler);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          service | lb_algo rr                          | maglev
          service | lb_kind FNAT                        | lvs_method
          server  | lvs_method DR                       | TUN
          server  | @north lvs_method TUN type gre      | TUN TCP_CHECK
          end     | lvs_settings { sloppy_tcp 0 }       | sloppy_tcp 1
          end     | site north { network 10.0.0.0/8 }   | /16
          """)
  void anExplicitLineWins(String place, String line, String replacedDefault) {
    assertThat(expansion(ANYCAST, N1)).contains(replacedDefault);
    assertThat(expansion(with(ANYCAST, place, line), N1)).doesNotContain(replacedDefault);
  }

  @ParameterizedTest
  @CsvSource({
    "lb_kind NAT, '', FULLNAT",
    "lb_kind TUN, '', TUN",
    "protocol SCTP, '', TUN",
    "'', global_defs { lvs_plane ipvs }, TUN",
    "lb_kind NAT, global_defs { lvs_plane ipvs }, NAT"
  })
  void aServerOfAnotherSiteGetsAMethodThatCrossesRouters(String line, String end, String method) {
    String text = with(with(DNS, "service", line + ";sorry_server 10.2.0.99 80"), "end", end);
    var service = load(text, N1).configuration().virtualServers().getFirst();
    assertThat(service.realServers().getLast().forwarding().method()).hasToString(method);
    assertThat(Objects.requireNonNull(service.pool().sorryServer()).forwarding().method())
        .hasToString(method);
    assertThat(expansion(text, N1)).contains("sorry_server 10.2.0.99");
  }

  @ParameterizedTest
  @CsvSource({
    "10.1.0., 10.2.0., '', [10.1.0.0/16], ''",
    "10.0.1., 10.0.2., '', [10.0.1.0/24], ''",
    "10.1.0., 10.2.0., site south { network 10.2.0.0/16 10.1.9.0/24 }, [10.1.0.0/24], ''",
    "2001:db8:1::, 2001:db8:2::, '', [2001:db8:1::/48], ''",
    "2001:db8:0:1::, 2001:db8:0:2::, '', [2001:db8:0:1::/64], ''",
    "10.0.0., 10.0.0.1, '', [], server-without-site",
    "10.0.0., 10.0.0.1, site north { network 10.0.0.0/26 }, [10.0.0.0/26], ''"
  })
  void aSitesNetworkFollowsFromItsDirectors(
      String north, String south, String end, String networks, String code) {
    String text =
        with(ANYCAST, "end", end)
            .replace("10.1.0.", north)
            .replace("10.2.0.1", south + "1")
            .replace("10.2.0.2", south + "2");
    LoadResult loaded =
        asDirector(north.contains(":") ? text.replace("198.51.100.", "2001:db8:f::") : text, "n1");
    assertThat(Objects.requireNonNull(loaded.configuration().site()).tiers().networks())
        .hasToString(networks);
    assertThat(String.join(" ", codes(loaded))).isEqualTo(code);
  }

  @Test
  void aServerInNoSitesNetworkIsNamedAndKeepsItsMethod() {
    String text = DNS.replace("10.2.0.21", "192.168.0.21");
    assertThat(load(text, N1).diagnostics())
        .singleElement()
        .satisfies(d -> assertThat(d.message()).contains("192.168.0.21 is in site north"));
    assertThat(expansion(text, N1)).doesNotContain("lvs_method");
    String placed = with(text, "end", "site north { network 10.1.0.0/24 }");
    assertThat(codes(load(placed, N1))).isEmpty();
    assertThat(expansion(placed, N1)).contains("lvs_method FNAT");
  }

  @Test
  void theOnlySiteOwnsAllServers() {
    String text = ANYCAST.replace("south", "north");
    assertThat(codes(load(text, N1))).isEmpty();
    assertThat(expansion(text, N1)).contains("maglev", "site north { }").doesNotContain("TUN");
  }

  @Test
  void eachSiteMayHaveItsBlockAboveOrBelowTheCluster() {
    String sites = "site north {\nborrow_below 50%\n}\nsite south\n{\nbackup\n}\n";
    for (String text : List.of(sites + ANYCAST, ANYCAST + sites)) {
      assertThat(expansion(text, N1))
          .contains("site north { network 10.1.0.0/16 borrow_below 50% }")
          .doesNotContain("south", "backup");
      assertThat(expansion(text, S2)).contains("site south { network 10.2.0.0/16 backup }");
    }
    assertThat(codes(load(ANYCAST + "site west { }", N1))).containsExactly("unknown-site");
    assertThat(codes(load(ANYCAST + sites + "site south { }", N1)))
        .containsExactly("duplicate-name");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "@south real_server 10.2.0.99 80 { weight 7 }",
        "@south real_server 10.2.0.99 80 {;weight 7;TCP_CHECK {;};}",
        "@^north real_server 10.2.0.99 80 {;weight 7;}",
        "@south real_server 10.2.0.99 80;;{;weight 7;}",
        "@south real_server 10.2.0.99 80 {;@south weight 7;@south }",
        "@south real_server 10.2.0.99 80 {;weight 7 # };snmp_name \"}\";}",
        "@south $A=10.2.0.99;@south real_server ${A} 80;{;$W=7;weight ${W};}",
        "@south real_server 10.2.0.99 80 {;weight 7;@s1 PING_CHECK {;@^s1 TCP_CHECK {;};}",
        "@south real_server 10.2.0.99 80 {;weight 7;@north TCP_CHECK {;};}",
        "@south real_server 10.2.0.99 80 {;weight 7;} delay_loop 2",
        "@south ~SEQ(i, 99, 99) real_server 10.2.0.$i 80 { weight 7 }"
      })
  void aSitesPrefixCoversAWholeBlock(String lines) {
    String text = with(DNS, "service", lines);
    for (String file : List.of(text, text.replace(BLOCK, "") + BLOCK)) {
      assertThat(load(file, N1).configuration()).isEqualTo(load(DNS, N1).configuration());
      assertThat(codes(load(file, N1))).isEmpty();
      assertThat(expansion(file, S2)).contains("real_server 10.2.0.99 80 {", "weight 7");
    }
  }

  @Test
  void aSitesPrefixSparesTheBraceOfTheSurroundingBlock() {
    String text = DNS.replace("80 { }", "80 { @south weight 7 }");
    assertThat(expansion(text, N1)).isEqualTo(expansion(DNS, N1));
    assertThat(expansion(text, S2)).contains("weight 7");
  }

  @Test
  void twoFirstLinesForOneBlockAreAnErrorAtEachSite() {
    String text =
        DNS.replace(
            "virtual_server $VIP 80 {",
            "@north virtual_server 10.1.0.10 80 {\n@south virtual_server 10.2.0.10 80 {");
    assertThat(codes(load(text, N1))).contains("missing-close-brace");
    assertThat(codes(load(text, S2))).contains("missing-close-brace");
  }

  @Test
  void aDirectorsPrefixStillCoversOneLine() {
    String text =
        DNS.replace(
            "virtual_server $VIP 80 {",
            "@n1 virtual_server $VIP 80 {\n@^n1 virtual_server $VIP 80 {");
    assertThat(expansion(text, N1)).isEqualTo(expansion(DNS, N1));
    assertThat(expansion(text, S2)).isEqualTo(expansion(DNS, S2));
  }

  @Test
  void aClusterWithoutSitesGetsNoneOfTheirDefaults() {
    String plain = with(ANYCAST.replaceAll(" site .*", ""), "service", "lb_kind DR");
    assertThat(expansion(plain + "site north { network 10.1.0.0/16 }", N1))
        .contains("lb_algo wlc")
        .doesNotContain("lvs_method", "lvs_settings");
    assertThat(load(plain, N1).configuration().site()).isNull();
    assertThat(codes(load(plain + "site north { }\nsite south { }", N1)))
        .containsExactly("second-site");
    assertThat(codes(load(plain + "site north { }\n@north instance x", N1)))
        .containsExactly("unknown-director");
    assertThat(expansion(ONE_ELECTION, S2))
        .contains("unicast_peer { 10.1.0.11 10.1.0.12 10.2.0.11 } priority 120");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "s2 10.2.0.12",
        "s2 10.2.0.12 site",
        "s2 10.2.0.12 south",
        "s2 10.2.0.12 site south east",
        "s2 10.2.0.12 site n1",
        "s2 10.2.0.12 site s2",
        "s2 10.2.0.12 site sluice",
        "s2 10.2.0.12 site a/b",
        "north 10.2.0.12 site south",
        "s2 10.1.0.10 site south"
      })
  void aFaultySiteIsRefused(String line) {
    LoadResult loaded = load(DNS.replace("s2 10.2.0.12 site south", line), N1);
    assertThat(loaded.verdict().startable()).isFalse();
    assertThat(loaded.losses()).extracting(Diagnostic::code).containsExactly("cluster");
  }

  @Test
  void aVipWithoutItsSitesPrefixIsNamed() {
    String text = DNS.replace("@north 10.1.0.10/24", "10.1.0.10/24");
    assertThat(codes(load(text, N1))).isEmpty();
    assertThat(load(text, S2).diagnostics())
        .singleElement()
        .satisfies(d -> assertThat(d.remedy()).endsWith("@north 10.1.0.10/24"));
  }

  @Test
  void aMistypedSiteIsAnError() {
    assertThat(load(with(DNS, "instance", "@nort nopreempt"), N1).losses())
        .singleElement()
        .satisfies(d -> assertThat(d.remedy()).endsWith("s2, north, south"));
  }

  @Test
  void anUnchangedServiceFollowsTheSitesAtAReload() throws IOException {
    String sites = with(ANYCAST, "service", "lb_kind DR");
    Path path = folder.resolve("sluice.conf");
    var file = new ConfigFile(path);
    for (String text :
        List.of(
            sites.replaceAll(" site .*", "") + "site north { network 10.1.0.0/16 }\n",
            sites,
            sites.replace("    198.51.100.10\n", "    198.51.100.11\n"),
            sites,
            sites.replace("10.2.0.1", "10.3.0.1"),
            sites.replace("10.2.0.1", "10.3.0.1"))) {
      Files.writeString(path, text);
      LoadResult reloaded = file.read(machine(N1));
      Configuration fresh = load(text, N1).configuration();
      assertThat(reloaded.configuration()).isEqualTo(fresh);
      assertThat(codes(reloaded)).isEqualTo(codes(load(text, N1)));
    }
  }

  @Test
  void anElectionAcrossNetworksIsNamedOnEachDirectorAndElsewhere() {
    for (String text :
        List.of(
            ONE_ELECTION,
            ONE_ELECTION.replace("/24", ""),
            ONE_ELECTION.replace("10.2.0.", "10.1.1."),
            with(ONE_ELECTION, "instance", "mcast_dst_ip 224.0.0.18"))) {
      for (LoadResult loaded : List.of(load(text, N1), asDirector(text, "n1"))) {
        assertThat(loaded.verdict()).isEqualTo(LoadVerdict.CLEAN);
        assertThat(codes(loaded)).containsExactly("election-across-networks");
        assertThat(loaded.diagnostics().getFirst().message())
            .contains("s1", "s2")
            .doesNotContain("n2");
      }
      assertThat(codes(asDirector(text, "s2"))).containsExactly("election-across-networks");
    }
    assertThat(codes(load(DNS.replace("10.2.0.11 site south", "10.2.0.11 site north"), N1)))
        .contains("election-across-networks");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          instance | notify_master /bin/move
          instance | interface eth2
          instance | unicast_peer { 10.1.0.12 }
          instance | virtual_routes { 10.9.0.0/24 dev eth1 }
          end      | announce { virtual_ipaddress { 10.1.0.10 } }
          end      | floating_address 10.1.0.10 {;provider command;command /bin/move;}
          """)
  void somethingMayExplainAnElectionAcrossNetworks(String place, String lines) {
    LoadResult loaded = load(with(ONE_ELECTION, place, lines), N1);
    assertThat(loaded.configuration().vrrpInstances()).hasSize(1);
    assertThat(codes(loaded)).doesNotContain("election-across-networks");
  }

  @Test
  void aMisspelledSiteIsNamed() {
    String text = ANYCAST.replace("10.2.0.12 site south", "10.2.0.12 site suoth");
    assertThat(load(text, N1).diagnostics())
        .singleElement()
        .satisfies(d ->
            assertThat(d.message())
                .startsWith("s1 of site south and s2 of site suoth share the network 10.2.0.0/24"));
  }
}
