package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code vrf}, and the directories of iproute2. */
class RoutingKeywordsTest {
  private static LoadResult load(String text) {
    FakeEnvironment machine =
        new FakeEnvironment() {
          @Override
          public Optional<Integer> routeName(Iproute2Directories in, String kind, String name) {
            return ConfigEnvironment.ofThisHost("test").routeName(in, kind, name);
          }

          @Override
          public Optional<Integer> vrfTable(String name) {
            return name.equals("red") ? Optional.of(10) : Optional.empty();
          }
        };
    machine.interfaces.addAll(List.of("red", "blue"));
    return ConfigLoader.parse("test.conf", text, machine);
  }

  private static List<String> codes(LoadResult result) {
    return result.diagnostics().stream().map(Diagnostic::code).toList();
  }

  private static String instance(String name, String lines) {
    return """
    vrrp_instance %s {
      %s
      virtual_router_id 51
      priority 100
      unicast_src_ip 10.0.0.1
      unicast_peer {
        10.0.0.2
      }
      virtual_ipaddress {
        10.0.0.10%d/32 dev eth0
      }
    }
    """
        .formatted(name, lines, name.length());
  }

  private static void write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  @Test
  void twoVrfsMayHaveTheSameRouter() {
    LoadResult result = load(instance("A", "vrf red") + instance("BB", "vrf blue"));
    assertThat(codes(result)).isEmpty();
    assertThat(result.configuration().vrrpInstances())
        .extracting(instance -> instance.link().vrf())
        .containsExactly("red", "blue");
  }

  @Test
  void theInterfaceDecidesTheVrf() {
    for (String lines : List.of("interface eth0\nvrf pink", "vrf red\ninterface eth0")) {
      LoadResult result = load(instance("A", lines));
      assertThat(codes(result)).containsExactly("vrf-interface");
      assertThat(result.configuration().vrrpInstances().getFirst().link().vrf()).isNull();
    }
  }

  @Test
  void mistakesAreReported() {
    assertThat(load(instance("A", "vrf red").replace("10.0.0.2", "")).diagnostics())
        .extracting(Diagnostic::message)
        .anyMatch(text -> text.contains("vrf needs unicast_src_ip and unicast_peer"));
    assertThat(codes(load(instance("A", "vrf pink")))).contains("interfaces-missing");
    assertThat(codes(load(instance("A", "vrf lo")))).containsExactly("loopback");
    assertThat(codes(load(instance("A", "vrf red\nvrf blue")))).containsExactly("duplicate");
    assertThat(codes(load(instance("A", "vrf red").replace(" dev eth0", ""))))
        .containsExactly("vrf-interface");
  }

  @Test
  void aRouteGoesIntoTheTableOfItsVrfOrNowhere() {
    LoadResult result =
        load(
            """
            static_routes {
              10.1.0.0/16 dev eth0 vrf red
              10.2.0.0/16 dev eth0 vrf eth1
            }
            """);
    assertThat(codes(result)).containsExactly("no-such-interface");
    assertThat(result.configuration().statics().routes())
        .extracting(route -> route.identity().table())
        .containsExactly(10);
  }

  @Test
  void namesComeFromBothDirectories(@TempDir Path folder) throws IOException {
    write(folder.resolve("etc/rt_tables"), "# a comment\n101 both\n");
    write(folder.resolve("etc/rt_tables.d/more.conf"), "102 added\n");
    write(folder.resolve("etc/rt_tables.d/more.conf.old"), "103 old\n");
    write(folder.resolve("usr/rt_tables"), "201 both\n");
    write(folder.resolve("usr/rt_protos.d/more.conf"), "77 ours\n");
    write(folder.resolve("usr/rt_realms"), "5 east\n");
    write(folder.resolve("usr/group"), "6 uplinks\n");
    String global =
        "global_defs {\niproute_etc_dir %1$s/etc\niproute_usr_dir %1$s/usr\n}\n".formatted(folder);
    String routes =
        """
        static_routes {
          10.1.0.0/16 dev eth0 table both protocol ours realms east/9
        }
        static_rules {
          from 10.1.0.0/16 table added suppress_ifgroup uplinks preference 100
        }
        """;
    LoadResult result = load(global + routes);
    assertThat(codes(result)).isEmpty();
    RouteSpec route = result.configuration().statics().routes().getFirst();
    assertThat(route.identity().table()).isEqualTo(101);
    assertThat(route.protocol()).isEqualTo(77);
    assertThat(route.nextHops().getFirst().realms()).isEqualTo("5/9");
    RuleSpec rule = result.configuration().statics().rules().getFirst();
    assertThat(rule.action()).isEqualTo(new RuleSpec.Action.Table(102));
    assertThat(rule.suppression().interfaceGroup()).isEqualTo("6");

    assertThat(codes(load(global + routes.replace("both", "old"))))
        .containsExactly("unknown-value");
    assertThat(codes(load(routes + global))).contains("unknown-value", "iproute-order");
  }
}
