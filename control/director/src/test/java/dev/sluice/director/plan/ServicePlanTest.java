package dev.sluice.director.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.vrrp.PlaneDependency;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The services of a configuration: by address, by mark and by group. */
class ServicePlanTest {
  private static final Configuration CONFIGURATION =
      ConfigLoader.parse(
              "x",
              """
              lvs_settings {
                  connections 131072
              }
              vrrp_instance VI_1 {
                  interface eth0
                  virtual_router_id 51
                  virtual_ipaddress {
                      192.0.2.10
                  }
              }
              vrrp_instance VI_2 {
                  interface eth0
                  virtual_router_id 52
                  virtual_ipaddress {
                      192.0.2.99
                  }
              }
              vrrp_instance VI_3 {
                  interface eth0
                  virtual_router_id 53
                  virtual_ipaddress {
                      192.0.2.11
                  }
                  virtual_ipaddress_excluded {
                      192.0.2.98
                  }
              }
              vrrp_instance VI_4 {
                  interface eth0
                  virtual_router_id 54
                  version 3
                  virtual_ipaddress {
                      fe80::54
                      2001:db8::1
                  }
              }
              virtual_server 192.0.2.1 80 {
                  lb_algo mh
                  protocol TCP
                  real_server 10.0.0.1 80 {
                  }
              }
              virtual_server_group G {
                  192.0.2.10-11 80
              }
              virtual_server group G {
                  lb_algo rr
                  protocol TCP
                  real_server 10.0.0.1 80 {
                  }
                  real_server 10.0.0.2 80 {
                  }
              }
              virtual_server fwmark 7 {
                  lb_algo rr
                  protocol TCP
                  match destination 192.0.2.7
                  real_server 10.0.0.3 80 {
                  }
              }
              """,
              ConfigEnvironment.withEveryInterface("test"))
          .configuration();

  @Test
  void aLocalAddressMovesWithTheFullNatServicesOfItsOwnInstance() {
    String text =
        """
        vrrp_instance A {
            interface eth0
            virtual_router_id 51
            virtual_ipaddress {
                192.0.2.10
                10.0.0.1 dev eth1
            }
        }
        vrrp_instance B {
            interface eth0
            virtual_router_id 52
            virtual_ipaddress {
                10.0.0.2 dev eth1
            }
        }
        virtual_server 192.0.2.10 80 {
            lb_kind FNAT
            protocol TCP
            real_server 10.0.0.21 80 {
            }
        }
        """;
    Configuration file =
        ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("a")).configuration();
    VirtualServer.Key service = file.virtualServers().getFirst().key();
    assertThat(ServicePlan.of(file, true, true).plane().virtualAddresses())
        .filteredOn(vip -> vip.movesWith().contains(service))
        .extracting(vip -> vip.address().getHostAddress())
        .containsExactly("192.0.2.10", "10.0.0.1");
  }

  @Test
  void noLocalAddressMovesWithAnAnnouncedService() {
    String text =
        """
        vrrp_instance A {
            interface eth0
            virtual_router_id 51
            virtual_ipaddress {
                192.0.2.10
                192.0.2.11
            }
        }
        announce {
            virtual_ipaddress {
                192.0.2.10
            }
        }
        virtual_server 192.0.2.10 80 {
            lb_kind FNAT
            protocol TCP
            real_server 192.0.2.21 80 {
            }
        }
        virtual_server 192.0.2.11 80 {
            lb_kind FNAT
            protocol TCP
            real_server 192.0.2.21 80 {
            }
        }
        """;
    Configuration file =
        ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("a")).configuration();
    List<PlaneSpec.VirtualAddress> vips =
        ServicePlan.of(file, true, true).plane().virtualAddresses();
    assertThat(vips).extracting(PlaneSpec.VirtualAddress::announced).containsExactly(true, false);
    assertThat(vips.getLast().movesWith()).containsExactly(file.virtualServers().getLast().key());
  }

  @Test
  void aGroupIsOnePool() {
    ServicePlan plan = ServicePlan.of(CONFIGURATION, true, true);
    assertThat(plan.pools().keySet())
        .extracting(VirtualServer.Key::toString)
        .containsExactly("192.0.2.1:80/tcp", "fwmark 7", "192.0.2.10:80/tcp");
    assertThat(plan.rules()).hasSize(1);
    assertThat(plan.addresses())
        .extracting(InetAddress::getHostAddress)
        .containsExactlyInAnyOrder("192.0.2.1", "192.0.2.10", "192.0.2.11");
  }

  /** Each entry of the group needs room for its servers. */
  @Test
  void thePlaneReceivesTheRequiredCapacity() {
    PlaneSpec plane = ServicePlan.of(CONFIGURATION, true, true).plane();
    assertThat(plane.services()).isEqualTo(4);
    assertThat(plane.reals()).isEqualTo(1 + 2 * 2 + 1);
    assertThat(plane.slots()).isEqualTo(4093 + 2 * 32 + 16);
    assertThat(plane.settings()).hasSize(1);
    assertThat(plane.ipv6()).as("only an instance has IPv6 addresses").isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2001:db8::1 80 {\n real_server 192.0.2.2 80 {\n }",
        "192.0.2.1 80 {\n real_server 2001:db8::2 80 {\n }",
        "192.0.2.1 80 {\n sorry_server 2001:db8::2 80\n real_server 192.0.2.2 80 {\n }",
        "fwmark 7 {\n ip_family inet6\n real_server 192.0.2.2 80 {\n }",
        "group G {\n real_server 192.0.2.2 80 {\n }"
      })
  void anIpv6ServiceOrServerIsAnnouncedToThePlane(String service) {
    String text =
        "virtual_server_group G {\n 2001:db8::1 80\n}\nvirtual_server "
            + service
            + "\n lb_kind TUN\n protocol TCP\n}\n";
    Configuration of =
        ConfigLoader.parse("x", text, ConfigEnvironment.withEveryInterface("test")).configuration();
    assertThat(ServicePlan.of(of, true, true).plane().ipv6()).isTrue();
  }

  @Test
  void whatIsSwitchedOffIsLeftOut() {
    ServicePlan withoutServices = ServicePlan.of(CONFIGURATION, true, false);
    assertThat(withoutServices.pools()).isEmpty();
    assertThat(withoutServices.rules()).isEmpty();
    ServicePlan withoutVrrp = ServicePlan.of(CONFIGURATION, false, true);
    assertThat(withoutVrrp.pools()).hasSize(3);
    assertThat(needs(withoutVrrp)).isEmpty();
  }

  /** One with an address of its own has something to offer without a plane. */
  @Test
  void whoNeedsThePlaneAndForHowMuch() throws Exception {
    ServicePlan plan = ServicePlan.of(CONFIGURATION, true, true);
    assertThat(needs(plan))
        .containsExactlyInAnyOrderEntriesOf(
            Map.of("VI_1", PlaneDependency.ALL_ADDRESSES, "VI_3", PlaneDependency.SOME_ADDRESSES));
    // A link-local address is no such one.
    assertThat(plan.owners().planeNeeds(Set.of(InetAddress.getByName("2001:db8::1"))))
        .containsExactlyEntriesOf(Map.of("VI_4", PlaneDependency.ALL_ADDRESSES));
  }

  private static Map<String, PlaneDependency> needs(ServicePlan plan) {
    return plan.owners().planeNeeds(plan.addresses());
  }

  private static List<LvsSetting> settings(String text) {
    Configuration of =
        ConfigLoader.parse("x", text, ConfigEnvironment.ofThisHost()).configuration();
    return ServicePlan.of(of, true, true).plane().settings();
  }

  @Test
  void keepalivedsTimeoutsReachThePlane() {
    assertThat(settings("global_defs {\n lvs_timeouts tcp 60 udp 5\n}\n"))
        .containsExactly(new LvsSetting("timeout_tcp", 60), new LvsSetting("timeout_udp", 5));
  }

  @Test
  void theKernelRepeatsConnectionsUnlessTheFileSaysHow() {
    String daemon = "global_defs {\n lvs_sync_daemon lo\n}\n";
    assertThat(settings(daemon)).contains(new LvsSetting("sync_refresh_period", 10));
    assertThat(settings(daemon + "lvs_settings {\n sync_threshold 2 20\n}\n"))
        .containsExactly(new LvsSetting("sync_threshold", 2), new LvsSetting("sync_period", 20));
  }

  @Test
  void onlyOtherServersAreASmallChange() {
    ServicePlan plan = ServicePlan.of(CONFIGURATION, true, true);
    var pools = new LinkedHashMap<>(plan.pools());
    VirtualServer emptied = pools.firstEntry().getValue().with(List.of());
    pools.put(emptied.key(), emptied);
    assertThat(plan.withPools(pools).changedSince(plan)).containsExactly(emptied);
    assertThat(plan.changedSince(plan)).isEmpty();

    pools.putLast(emptied.key(), emptied);
    assertThat(plan.withPools(pools).changedSince(plan)).as("another order").isNull();
    pools.remove(emptied.key());
    assertThat(plan.withPools(pools).changedSince(plan)).as("a service less").isNull();
    assertThat(ServicePlan.of(CONFIGURATION, true, true).changedSince(plan))
        .as("a reload")
        .isNull();
  }
}
