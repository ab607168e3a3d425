package dev.sluice.config.diff;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigLoader;
import dev.sluice.config.FakeEnvironment;
import dev.sluice.config.KeywordDocs;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ConfigurationChangesTest {
  /** Components that cannot differ between two versions of a block, or name their lines. */
  private static final Set<String> IDENTITY =
      Set.of(
          "VirtualServer.address",
          "VirtualServer.port",
          "VirtualServer.mark",
          "VrrpInstance.name",
          "VrrpSyncGroup.name",
          "RealServer.address",
          "RealServer.admin", // no file has it
          "RealServer.lastResort", // no file has it
          "RealServer.port",
          "RealServer.checkers",
          "Scheduling.flags",
          "Greeting.application");

  private static final String FILE =
      """
      vrrp_instance VI_1 {
        interface eth0
        virtual_router_id 51
        virtual_ipaddress {
          10.0.0.1
        }
      }
      virtual_server 10.0.0.1 80 {
        protocol TCP
        real_server 10.0.0.2 80 {
          HTTP_GET {
            url {
              path /
              regex "^ok$"
            }
          }
        }
      }
      virtual_server fwmark 7 {
        real_server 10.0.0.2 80 {
        }
      }
      """;

  private static Configuration read(String text) {
    return ConfigLoader.parse("test.conf", text, new FakeEnvironment().script("/bin/true"))
        .configuration();
  }

  @Test
  void theSameFileChangesNothing() {
    assertThat(ConfigurationChanges.between(read(FILE), read("# a remark\n" + FILE))).isEmpty();
  }

  @Test
  void movedBlocksAreSaidToHaveMoved() {
    String other = "virtual_server 10.0.0.3 80 {\n real_server 10.0.0.2 80 {\n }\n}\n";
    assertThat(ConfigurationChanges.between(read(FILE + other), read(other + FILE)))
        .containsExactly("the order of blocks changed");
  }

  @Test
  void blocksAreNamedAsTheyAreWritten() {
    String next =
        FILE.replace("VI_1", "VI_2")
            .replace("path /", "path /health")
            .replace("fwmark 7", "fwmark 8");
    assertThat(ConfigurationChanges.between(read(FILE), read(next)))
        .containsExactly(
            "vrrp_instance VI_1 is called VI_2",
            "virtual_server fwmark 7 removed",
            "virtual_server 10.0.0.1:80/tcp changed"
                + " (real_server 10.0.0.2:80 url / removed; real_server 10.0.0.2:80 url /health"
                + " added)",
            "virtual_server fwmark 8 added");
  }

  /** A line that is written once and applies to all servers is reported once. */
  @Test
  void theLinesOfAServiceAreNamed() {
    String real = "real_server 10.0.0.%d 80 {\n weight 1\n TCP_CHECK {\n }\n }\n";
    String before =
        "virtual_server 10.0.0.1 80 {\n protocol TCP\n delay_loop 6\n lb_algo rr\n"
            + real.formatted(2)
            + real.formatted(3)
            + "}\n";
    String after =
        before
            .replace("delay_loop 6", "delay_loop 3")
            .replace("rr", "wrr\n quorum_up /bin/true")
            .replaceFirst("weight 1", "weight 5")
            .replaceFirst("}\n$", real.formatted(4) + "}\n");
    assertThat(ConfigurationChanges.between(read(before), read(after)))
        .containsExactly(
            "virtual_server 10.0.0.1:80/tcp changed (lb_algo wrr instead of rr; quorum_up added;"
                + " real_server 10.0.0.2:80 weight 5 instead of 1; delay_loop 3 instead of 6 in 2"
                + " places; 1 more)");
  }

  @Test
  void theLinesOfASiteAreNotThoseOfItsServices() {
    String site = "site north {\n network 10.0.0.0/24\n borrow_below 1\n quorum 1\n}\n";
    Configuration north = read(site + FILE);
    assertThat(ConfigurationChanges.between(read(FILE), north)).containsExactly("site north added");
    assertThat(
            ConfigurationChanges.between(
                north, read(site.replace("quorum 1", "quorum 50%") + FILE)))
        .containsExactly("site north changed (quorum changed)");
    assertThat(ConfigurationChanges.lost(north, read(FILE), false, true))
        .containsExactly("site north");
    assertThat(
            ConfigurationChanges.lost(
                north, read(site.replace("network 10.0.0.0/24", "") + FILE), false, true))
        .containsExactly("network of site north");
  }

  @Test
  void noPasswordIsShown() {
    String pass = " authentication {\n auth_type PASS\n auth_pass geheim\n }\n}\nvirtual_server 10";
    String before = FILE.replaceFirst("(?s)}\nvirtual_server 10", pass);
    assertThat(ConfigurationChanges.between(read(before), read(before.replace("geheim", "secret"))))
        .containsExactly("vrrp_instance VI_1 changed (authentication changed)");
  }

  /** Every difference is named by a word that is in the manual and in the file. */
  @Test
  void theWordsAreThoseOfTheFile() {
    Set<String> keywords = new HashSet<>();
    KeywordDocs.all().forEach(entry -> keywords.add(entry.keyword()));
    List<Class<?>> types = new ArrayList<>(List.of(Checker.class.getPermittedSubclasses()));
    types.addAll(
        List.of(VirtualServer.class, VrrpInstance.class, VrrpSyncGroup.class, RealServer.class));
    types.add(Checker.Url.class);
    Set<String> unknown = new TreeSet<>();
    for (int i = 0; i < types.size(); i++) {
      Class<?> type = types.get(i);
      for (RecordComponent component : type.getRecordComponents()) {
        String name = type.getSimpleName() + "." + component.getName();
        if (BlockComparison.isGroup(component.getType())) {
          types.add(component.getType());
        } else if (!IDENTITY.contains(name)
            && !keywords.contains(BlockComparison.keyword(component, type != RealServer.class))) {
          unknown.add(name);
        }
      }
    }
    assertThat(unknown).isEmpty();
  }

  @Test
  void everyKindOfBlockIsNamed() {
    String before =
        FILE
            + """
            vrrp_track_process web {
              process nginx
            }
            track_file load {
              file /run/load
            }
            static_ipaddress {
              10.0.0.7 dev eth0
            }
            """;
    String next =
        before
                .replace("process nginx", "process haproxy")
                .replace("/run/load", "/run/weight")
                .replace("10.0.0.7", "10.0.0.8")
            + """
            lvs_settings {
              sloppy_tcp 1
            }
            """;
    assertThat(ConfigurationChanges.between(read(before), read(next)))
        .containsExactly(
            "vrrp_track_process web changed",
            "track_file load changed",
            "static_ipaddress changed (10.0.0.7 removed; 10.0.0.8 added)",
            "lvs_settings added");
  }
}
