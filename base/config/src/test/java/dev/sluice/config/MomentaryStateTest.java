package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** What is away for the moment makes no file wrong that was right. */
class MomentaryStateTest {
  private static final String TEXT =
      """
      interface_up_down_delays {
        eth1 3
      }
      vrrp_instance a {
        interface eth0
        virtual_router_id 51
        priority 100
        track_interface {
          eth1
        }
        virtual_ipaddress {
          10.0.0.1/24 dev eth1
        }
      }
      """;

  private final FakeEnvironment machine = new FakeEnvironment();

  @Test
  void anInterfaceThatWasThereCountsWhileItIsAway() {
    ConfigFile file = ConfigFile.ofText("test.conf", TEXT);
    LoadResult before = file.read(machine);
    assertThat(before.verdict().startable()).isTrue();
    machine.interfaces.remove("eth1");
    LoadResult after = file.read(machine);
    assertThat(after.verdict()).isEqualTo(before.verdict());
    assertThat(after.configuration()).isEqualTo(before.configuration());
    // A daemon that starts now has nothing to lose, and says what is wrong.
    assertThat(ConfigFile.ofText("test.conf", TEXT).read(machine).verdict().startable()).isFalse();
  }

  @Test
  void aNameThatWasNeverThereIsWrong() {
    machine.interfaces.remove("eth1");
    ConfigFile file = ConfigFile.ofText("test.conf", TEXT);
    assertThat(file.read(machine).verdict().startable()).isFalse();
    assertThat(file.read(machine).verdict().startable()).isFalse();
  }

  @Test
  void anotherNamespaceHasInterfacesOfItsOwn() {
    ConfigFile file = ConfigFile.ofText("test.conf", TEXT);
    assertThat(file.read(machine).verdict().startable()).isTrue();
    machine.interfaces.remove("eth1");
    file.onNamespaceChanged();
    assertThat(file.read(machine).verdict().startable()).isFalse();
  }

  @Test
  void anUnresolvedMailServerIsResolvedAgain() {
    String text = "global_defs {\n  smtp_server mail.example.net 2525\n}\n";
    LoadResult loaded = ConfigFile.ofText("test.conf", text).read(machine);
    assertThat(loaded.diagnostics()).extracting(Diagnostic::code).contains("unknown-host");
    assertThat(loaded.configuration().global().mail().server().host())
        .isEqualTo("mail.example.net");
  }
}
