package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A daemon that has stopped leaves the machine as it found it. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class CleanStopTest {

  /** Prints all settings of the machine, without lifetimes and counters. */
  private static final String DUMP =
      """
      ip -d address | sed -E 's/_lft [0-9]+sec/_lft N/g'
      for family in -4 -6; do
        ip $family -d route show table all | sed -E 's/expires [0-9]+sec/expires N/' | sort
        ip $family rule
        ip $family neigh show proxy
      done
      ip maddr
      for device in $(ls /proc/self/net/dev_snmp6); do
        echo "$device:"
        tc qdisc show dev $device
        tc filter show dev $device ingress
        tc filter show dev $device egress
      done
      nft list ruleset
      sysctl -a --pattern '^net[.]' 2>/dev/null | grep -v '_count \\|stable_secret\\|random'
      """;

  private static final List<String> VIPS =
      List.of("10.94.0.100", "fd00:94::100", "10.94.1.100", "fd00:94:1::100");

  /** With a virtual MAC and without, each family: address, device, router ID, more lines. */
  private static String instance(String name, String vip, String device, int id, String more) {
    return """
    vrrp_instance %s {
      interface %s
      virtual_router_id %d
      version 3
      advert_int 0.3
      promote_secondaries
      %s
      virtual_ipaddress {
        %s
      }
    }
    """
        .formatted(name, device, id, more, vip + (vip.contains(":") ? "/64" : "/24"));
  }

  private static String service(String vip, int port, String kind, String server, String check) {
    return """
    virtual_server %s %d {
      lb_kind %s
      protocol TCP
      real_server %s %d {
        %s
      }
    }
    """
        .formatted(vip, port, kind, server, port, check);
  }

  private static String configuration() {
    var text = new StringBuilder();
    text.append(instance("plain4", VIPS.get(0), "eth0", 51, ""));
    text.append(instance("plain6", VIPS.get(1), "eth0", 52, ""));
    text.append(instance("mac4", VIPS.get(2), "eth1", 53, "use_vmac"));
    text.append(instance("mac6", VIPS.get(3), "eth1", 54, "use_vmac"));
    int port = 80;
    for (String kind : List.of("NAT", "DR", "TUN")) {
      text.append(service(VIPS.get(0), port, kind, "10.94.1.2", ""));
      text.append(service(VIPS.get(1), port++, kind, "fd00:94:1::2", ""));
    }
    // Servers on this machine, and a check that needs a right of the kernel's.
    text.append(service(VIPS.get(0), port, "NAT", "10.94.1.1", "PING_CHECK {\n    }"));
    text.append(service(VIPS.get(1), port, "NAT", "fd00:94:1::1", ""));
    return text.toString();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void afterAStop(boolean killedBefore, Lab lab) {
    Requirements.tool("nft", "nftables");
    LabHost host = lab.host("one");
    for (String net : List.of("0", "1")) {
      String device = "eth" + net;
      lab.segment("lan" + net).join(host, device, "10.94." + net + ".1/24");
      String six = "fd00:94:" + net + "::1/64";
      host.ip("-6", "address", "add", six, "dev", device, "nodad");
    }
    host.sysctl("net.ipv4.ip_forward", "1");
    host.sysctl("net.ipv6.conf.all.forwarding", "1");
    host.sysctl("net.ipv4.conf.all.rp_filter", "1");
    host.exec("nft", "add table inet ours { chain input { type filter hook input priority 0; }; }");
    Await.until(
        "own addresses", Lab.AWAIT_TIMEOUT, () -> !host.ip("address").contains("tentative"));
    List<String> before = dump(host);

    LabDirector director = LabDirector.sluice(host, Requirements.launcher(), configuration());
    serve(director);
    assertThat(difference(before, dump(host)))
        .contains("net.ipv4.conf.eth1.arp_ignore = 1", "net.ipv4.conf.lo.accept_local = 1");
    if (killedBefore) {
      director.process().kill();
      serve(director);
    }
    director.process().terminate(Lab.AWAIT_TIMEOUT);
    assertThat(director.process().exitStatus()).isZero();
    assertThat(difference(before, dump(host))).isEmpty();
  }

  private static void serve(LabDirector director) {
    director.start();
    Await.until(
        "every instance to be MASTER, and every service to be up",
        Lab.AWAIT_TIMEOUT,
        () -> {
          LenientJson status = director.query("status");
          List<LenientJson> services = status.get("services").items();
          return VIPS.stream().allMatch(director::holds)
              && status.get("vrrp").items().stream()
                  .allMatch(i -> i.get("state").text().equals("MASTER"))
              && services.size() == 8
              && services.stream().allMatch(s -> s.get("state").text().equals("up"));
        },
        () -> director.status().text() + director.process().log());
  }

  private static List<String> dump(LabHost host) {
    return host.exec("sh", "-c", DUMP).lines().toList();
  }

  /** Lines that are only in one of them: those that are gone with a minus sign. */
  private static List<String> difference(List<String> before, List<String> after) {
    var came = new ArrayList<>(after);
    var gone = new ArrayList<String>();
    for (String line : before) {
      if (!came.remove(line)) {
        gone.add("- " + line);
      }
    }
    came.addAll(gone);
    return came;
  }
}
