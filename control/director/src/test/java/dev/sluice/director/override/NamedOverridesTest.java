package dev.sluice.director.override;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.ServiceAndServerNames;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Commands that say a name where they could say an address. */
class NamedOverridesTest {
  private static final Instant NOW = Instant.parse("2026-11-01T12:00:00Z");
  private static final String TEXT =
      """
      virtual_server 192.0.2.10 80 {
        name shop/web
        protocol TCP
        real_server 10.0.0.1 80 {
          name web1
        }
        real_server 10.0.0.2 80 {
          name web2
        }
      }
      virtual_server_group tls {
        192.0.2.10 443
        192.0.2.11 8443
      }
      virtual_server group tls {
        name secure
        protocol TCP
        lb_kind DR
        real_server 10.0.0.1 {
          name web1
        }
      }
      """;
  private static final ServicePlan FILE = plan(TEXT);

  private static ServicePlan plan(String text) {
    var read = ConfigLoader.parse("test", text, ConfigEnvironment.ofThisHost());
    return ServicePlan.of(read.configuration(), false, true);
  }

  private static RuntimeOverrides change(ServiceChange... changes) {
    return OverrideEditor.apply(
        RuntimeOverrides.NONE,
        List.of(changes),
        FILE.pools(),
        _ -> {
          throw new AssertionError();
        },
        NOW);
  }

  private static List<String> effect(ServiceChange... changes) {
    return OverrideFormatter.describeDifferences(
        FILE.pools(), change(changes).applyTo(FILE.pools(), NOW));
  }

  private static ServiceChange real(Operation operation, String real) {
    return ServiceChange.of(operation, null, real);
  }

  private static ServiceChange add(String real, String name) {
    return new ServiceChange(Operation.ADD, "shop/web", real, null, null, null, null, name);
  }

  @Test
  void aNameSelectsTheMachineInEveryService() {
    assertThat(effect(real(Operation.DRAIN, "web1")))
        .containsExactly(
            "web1 (10.0.0.1:80) of shop/web (192.0.2.10:80/tcp) gets no new connections",
            "web1 (10.0.0.1:443) of secure (192.0.2.10:443/tcp) gets no new connections");
    assertThat(effect(ServiceChange.of(Operation.DRAIN, "secure", "web1"))).hasSize(1);
  }

  @Test
  void whatIsStoredHasAddressesAndSurvivesARenaming() {
    RuntimeOverrides drained = change(real(Operation.DRAIN, "web2"));

    assertThat(drained.all()).isEqualTo(change(real(Operation.DRAIN, "10.0.0.2")).all());
    var renamed = plan(TEXT.replace("web2", "blue")).pools();
    assertThat(OverrideFormatter.describeDifferences(renamed, drained.applyTo(renamed, NOW)))
        .containsExactly(
            "blue (10.0.0.2:80) of shop/web (192.0.2.10:80/tcp) gets no new connections");
  }

  @Test
  void whatWasRemovedComesBackByItsName() {
    ServiceChange remove = real(Operation.REMOVE, "web2");

    assertThat(effect(remove)).hasSize(1);
    assertThat(effect(remove, real(Operation.RESET, "web2"))).isEmpty();
    assertThat(effect(remove, ServiceChange.of(Operation.ADD, "shop/web", "web2"))).isEmpty();
    assertThat(
            effect(
                ServiceChange.of(Operation.REMOVE, "secure", null),
                ServiceChange.of(Operation.RESET, "secure", null)))
        .isEmpty();
  }

  @Test
  void anAddedServerHasItsOwnNameAndKeepsIt() {
    ServiceChange add = add("10.0.0.3", "web3");

    assertThat(effect(ServiceChange.of(Operation.ADD, "shop/web", "10.0.0.3")))
        .singleElement()
        .asString()
        .startsWith("10.0.0.3:80 of");
    assertThat(effect(add, real(Operation.DRAIN, "web3"), real(Operation.UNDRAIN, "web3")))
        .singleElement()
        .asString()
        .startsWith("web3 (10.0.0.3:80) of");
    assertThat(effect(add, real(Operation.RESET, "web3"))).isEmpty();
    assertThatThrownBy(() -> change(add("10.0.0.3", "web1")))
        .hasMessageContaining("already has a server named web1");
    assertThatThrownBy(() -> change(add("10.0.0.3", "10.0.0.1")))
        .hasMessageContaining("must not look like");
  }

  @Test
  void everyEntryOfAGroupHasTheNames() {
    var names = new ServiceNameLookup(FILE);
    var second = new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.11"), 8443, Protocol.TCP);
    InetAddress server = InetAddress.ofLiteral("10.0.0.1");

    assertThat(names.of(second, new RealKey(server, 8443)))
        .isEqualTo(new ServiceAndServerNames("secure", "web1"));
    assertThat(names.services("secure")).hasSize(2).contains(second);
    assertThat(names.address("web1")).isEqualTo(server);
    assertThatThrownBy(() -> names.address("secure")).hasMessageContaining("has 2 addresses");
  }

  @Test
  void everyFormOfAnAddressSelectsItsServer() {
    var pools =
        plan("""
        virtual_server 2001:db8::10 80 {
          protocol TCP
          real_server 2001:db8::1 80 {
          }
          real_server 2001:db8::2 80 {
          }
        }
        """)
            .pools();
    for (String service : List.of("2001:db8::10", "[2001:db8::10]", "[2001:db8::10]:80")) {
      for (String real : List.of("2001:db8::1", "[2001:db8::1]", "[2001:db8::1]:80")) {
        assertThat(ServerSelection.of(pools, service, real))
            .as("%s of %s", real, service)
            .hasSize(1);
      }
    }
    assertThat(ServerSelection.of(pools, null, "[2001:db8::1]:81")).isEmpty();
    assertThat(ServerSelection.of(pools, "[", "]:")).isEmpty();
  }
}
