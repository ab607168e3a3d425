package dev.sluice.cli.doctor;

import static dev.sluice.cli.doctor.HealthyHost.AT_BOOT;
import static dev.sluice.cli.doctor.HealthyHost.SERVICE;
import static dev.sluice.cli.doctor.HealthyHost.instance;
import static dev.sluice.cli.doctor.HealthyHost.load;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.cli.doctor.HostFacts.Device;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Ipv6DefaultRoutes;
import dev.sluice.linux.netlink.InterfaceAddress;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ForwardingCheckTest {
  private static final String NAT =
      """
      virtual_server 10.50.0.100 80 {
        lb_algo rr
        lb_kind NAT
        protocol TCP
        real_server 10.60.0.11 80 {
          TCP_CHECK {
          }
        }
      }
      """;

  @Test
  void natNeedsTheKernelToForward() {
    var machine = new HealthyHost().file(NAT);
    assertThat(machine.complaints())
        .contains(
            "FAIL ip_forward: net.ipv4.ip_forward is 0: the answers of the servers with NAT or full NAT of"
                + " 10.50.0.100:80/tcp are dropped -> sysctl -w"
                + " net.ipv4.ip_forward=1"
                + AT_BOOT);
    machine.sysctls.put("net.ipv4.ip_forward", "1");
    assertThat(machine.complaints()).noneMatch(c -> c.contains("forward"));
    // Services that ipvsadm made need it as well, without any file.
    machine.subject = null;
    machine.sysctls.put("net.ipv4.ip_forward", "0");
    assertThat(machine.complaints()).noneMatch(c -> c.contains("forward"));
    ForwardedService written = ForwardedService.of(load(NAT).configuration()).getFirst();
    machine.byHand =
        List.of(
            new ForwardedService("10.0.0.1:80/tcp", written.key(), true, true, written.servers()));
    assertThat(machine.complaints()).anyMatch(c -> c.contains("10.0.0.1:80/tcp are dropped"));
  }

  private static final String NAT6 =
      NAT.replace("10.50.0.100", "2001:db8:1::100").replace("10.60.0.11", "2001:db8:2::11");

  @Test
  void onlyIpvsNeedsTheGlobalSettingOfIpv6() {
    var machine = new HealthyHost().file(NAT6).address("eth1", "2001:db8:2::1", 64);
    machine.sysctls.put("net.ipv6.conf.all.forwarding", "0");
    machine.sysctls.put("net.ipv6.conf.eth1.forwarding", "1");
    assertThat(machine.complaints()).isEmpty();
    machine.plane = new DataPlaneCheck(true, null, null, List.of());
    assertThat(machine.complaints())
        .singleElement()
        .asString()
        .startsWith("FAIL ip_forward: net.ipv6.conf.all.forwarding is 0");
  }

  @Test
  void anInterfaceWithoutForwardingIsAWarningUnlessRoutesShowWhereRepliesArrive() {
    var machine = new HealthyHost().file(NAT);
    machine.sysctls.put("net.ipv4.ip_forward", "1");
    machine.sysctls.put("net.ipv4.conf.eth0.forwarding", "0");
    assertThat(machine.complaints())
        .singleElement()
        .asString()
        .startsWith("WARN ip_forward: eth0 has it switched off");
    assertThat(machine.address("eth1", "10.60.0.1", 24).complaints()).isEmpty();
  }

  @Test
  void serversThatAreNotKnownYetNeedForwardingToo() {
    var machine =
        new HealthyHost()
            .file(NAT.replace("real_server 10.60.0.11", "real_server dns web.example.com"));
    assertThat(machine.complaints()).anyMatch(c -> c.startsWith("FAIL ip_forward"));
  }

  @Test
  void eachEntryOfAGroupIsAService() {
    String group = "virtual_server_group g {\n10.50.0.100 80\n10.50.0.101 80\nfwmark 7\n}\n";
    var machine = new HealthyHost().file(group + NAT.replace("10.50.0.100 80", "group g"));
    machine.firewall =
        List.of("*filter", ":INPUT ACCEPT [0:0]", "-A INPUT -d 10.50.0.101/32 -p tcp -j DROP");
    assertThat(machine.complaints())
        .anyMatch(c -> c.startsWith("FAIL ip_forward") && c.contains("10.50.0.101:80/tcp"))
        .anyMatch(c -> c.startsWith("FAIL fwmark 7"))
        .anyMatch(c -> c.startsWith("WARN firewall") && c.contains("10.50.0.101:80/tcp"));
  }

  /** The kernel would remove it with the first setting alone, and learn no other. */
  @Test
  void aDefaultRouteFromRouterAdvertisementsIsKept() {
    var machine = new HealthyHost().file(NAT6);
    machine.sysctls.put("net.ipv6.conf.all.forwarding", "0");
    assertThat(machine.complaints())
        .anyMatch(c -> c.endsWith("-> sysctl -w net.ipv6.conf.all.forwarding=1" + AT_BOOT));
    machine.defaultRoutes = new Ipv6DefaultRoutes(true, List.of("eth0.7"));
    assertThat(machine.complaints())
        .anyMatch(c ->
            c.endsWith(
                "-> sysctl -w net.ipv6.conf.eth0/7.accept_ra=2 net.ipv6.conf.all.forwarding=1"
                    + AT_BOOT));
  }

  @Test
  void aDefaultRouteThatForwardingHasRemovedIsMissed() {
    var machine = new HealthyHost().file(NAT6);
    machine.devices =
        List.of(
            new Device("eth0", null, true, 1500, Set.of(), false),
            new Device("eth1", null, true, 1500, Set.of(), false));
    machine.sysctls.put("net.ipv6.conf.all.forwarding", "1");
    for (String device : List.of("eth0", "eth1")) {
      machine.sysctls.put("net.ipv6.conf." + device + ".forwarding", "1");
      machine.sysctls.put("net.ipv6.conf." + device + ".accept_ra", "1");
    }
    assertThat(machine.complaints()).noneMatch(c -> c.contains("accept_ra"));
    machine.defaultRoutes = new Ipv6DefaultRoutes(false, List.of());
    assertThat(machine.complaints())
        .anyMatch(c -> c.startsWith("WARN accept_ra: there is no default route for IPv6"));
    machine.addresses.add(
        new InterfaceAddress(2, InetAddress.ofLiteral("2001:db8:1::7"), 64, null, null, 0, 0, 0));
    assertThat(machine.complaints())
        .anyMatch(
            c -> c.endsWith("as on eth0 -> sysctl -w net.ipv6.conf.eth0.accept_ra=2" + AT_BOOT));
    // It forwards elsewhere, and is a host there.
    machine.sysctls.put("net.ipv6.conf.eth0.forwarding", "0");
    machine.sysctls.put("net.ipv6.conf.eth1.accept_ra", "2");
    assertThat(machine.complaints()).noneMatch(c -> c.contains("accept_ra"));
  }

  @Test
  void aMisspelledMethodIsReportedBeforeTheKernelIsChanged() {
    assertThat(new HealthyHost().file(NAT.replace("lb_kind NAT", "lb_kind RD")).complaints())
        .anyMatch(c ->
            c.startsWith("FAIL ip_forward")
                && c.endsWith(
                    "; or 'lb_kind DR', if that is intended: virtual_server 10.50.0.100:80/tcp has"
                        + " no lb_kind that is understood"));
  }

  /** With IPVS it is what makes servers answer that have another way out. */
  @Test
  void masqueradingDoesNotHideClients() {
    var machine = new HealthyHost().file(NAT);
    machine.sysctls.put("net.ipv4.ip_forward", "1");
    machine.address("eth0", "10.50.0.1", 24).address("eth1", "10.60.0.1", 24);
    machine.firewall =
        List.of("*nat", ":POSTROUTING ACCEPT [0:0]", "-A POSTROUTING -o eth1 -j MASQUERADE");
    assertThat(masquerade(machine))
        .singleElement()
        .asString()
        .startsWith("WARN masquerade: the firewall masquerades the clients")
        .contains(
            "'-A POSTROUTING -o eth1 -j MASQUERADE'",
            "-> write 'lb_kind FNAT'",
            "route through a VIP");
    machine.sysctls.put("net.ipv4.vs.conntrack", "1");
    assertThat(machine.complaints()).anyMatch(c -> c.startsWith("FAIL masquerade"));
    machine.firewall =
        List.of("*nat", ":POSTROUTING ACCEPT [0:0]", "-A POSTROUTING -o eth0 -j MASQUERADE");
    assertThat(masquerade(machine)).as("the servers' own way out").isEmpty();
  }

  /** The plane takes a virtual address on the device that leads to the server, if there is one. */
  @Test
  void aTakeoverEndsConnectionsFromAnAddressThatStays() {
    var machine = new HealthyHost();
    machine.sysctls.put("net.ipv4.ip_forward", "1");
    String file = instance(7, "192.0.2.10/24") + SERVICE.replace("DR", "FNAT");
    machine.file(file).address("eth1", "10.0.0.254", 24);
    assertThat(machine.complaints())
        .anyMatch(c ->
            c.startsWith("WARN full NAT: 10.0.0.1 is reached through eth1, which has no virtual"));
    machine.file(file + "announce {\n virtual_ipaddress {\n 192.0.2.10\n }\n}\n");
    assertThat(machine.complaints())
        .as("an announced service gains nothing from an address that moves")
        .noneMatch(c -> c.contains("which has no virtual"));
    machine.addresses.clear();
    machine.file(file).address("eth0", "10.0.0.254", 24);
    assertThat(machine.complaints()).noneMatch(c -> c.contains("full NAT"));
  }

  @Test
  void aWideRangeForProgramsLeavesFullNatFewPorts() {
    var machine = new HealthyHost();
    machine.sysctls.put("net.ipv4.ip_local_port_range", "1024\t65000");
    machine.file(SERVICE);
    assertThat(machine.complaints()).noneMatch(c -> c.contains("ip_local_port_range"));
    machine.file(SERVICE.replace("DR", "FNAT"));
    assertThat(machine.complaints())
        .anyMatch(
            c -> c.startsWith("WARN full NAT: net.ipv4.ip_local_port_range leaves full NAT 535"));
    String mixed =
        """
        virtual_server 192.0.2.10 80 {
          lb_kind NAT
          protocol TCP
          real_server 10.0.0.1 80 {
          }
          real_server 10.0.0.2 80 {
            lvs_method FNAT
          }
        }
        """;
    machine.file(mixed);
    assertThat(machine.complaints()).anyMatch(c -> c.contains("leaves full NAT 535"));
  }

  private static List<String> masquerade(HealthyHost machine) {
    return machine.complaints().stream().filter(c -> c.contains("masquerade")).toList();
  }

  @Test
  void theLinesThatReplaceTheFirewallsMarks() {
    String service =
        "virtual_server fwmark 7 {\n%s  lb_kind DR\n  real_server 10.0.0.1 80 {\n  }\n}\n";
    var machine = new HealthyHost().file(service.formatted(""));
    machine.firewall =
        List.of(
            "*mangle",
            ":PREROUTING ACCEPT [0:0]",
            "-A PREROUTING -d 192.0.2.7/32 -p tcp -m multiport --dports 80,443 -j MARK --set-xmark 0x7/0xffffffff",
            "-A PREROUTING -d 192.0.2.8/32 -j MARK --set-xmark 0x8/0xffffffff");
    assertThat(machine.complaints().stream().filter(c -> c.startsWith("FAIL fwmark 7")))
        .hasSize(2)
        .anyMatch(c ->
            c.endsWith(
                "-> in virtual_server fwmark 7: match destination 192.0.2.7 protocol tcp port 80"))
        .anyMatch(c -> c.endsWith(" port 443"));
    machine.file(service.formatted("  match destination 192.0.2.7\n"));
    assertThat(machine.complaints()).noneMatch(c -> c.startsWith("FAIL fwmark"));
    machine.subject = null;
    machine.byHand =
        List.of(
            new ForwardedService(
                "fwmark 8", VirtualServer.Key.ofMark(8, 4), false, true, List.of()));
    assertThat(machine.complaints())
        .singleElement()
        .asString()
        .endsWith("virtual_server fwmark 8 { match destination 192.0.2.8 … }");
  }
}
