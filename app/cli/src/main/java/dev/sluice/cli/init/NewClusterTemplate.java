package dev.sluice.cli.init;

import dev.sluice.cli.realserver.RealServerSetupScript;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The values that {@code sluice init} has collected for a new cluster. From them, this record
 * generates the configuration file and the instructions for the operator's remaining steps.
 *
 * @param servers the real servers; empty with a program, and for a VIP alone
 * @param program the program that serves the clients on the directors themselves, or null if none
 *     is tracked
 */
record NewClusterTemplate(
    List<Director> directors,
    Vip vip,
    List<Integer> ports,
    List<InetAddress> servers,
    @Nullable String program,
    Method method,
    int routerId,
    Path key) {
  record Director(String name, InetAddress address) {}

  record Vip(InetAddress address, int prefix) {}

  enum Method {
    DR,
    NAT,
    FNAT
  }

  /** Returns the file; {@code ipvs} says that the kernel has refused eBPF. */
  String configuration(boolean ipvs) {
    String address = Addresses.text(vip.address);
    var text = new StringBuilder();
    if (ipvs) {
      text.append("global_defs {\n  lvs_plane ipvs    # this kernel cannot forward with eBPF\n}\n");
      if (method == Method.DR && !otherServers().equals(servers)) {
        text.append("lvs_settings {\n  backup_only 1\n}\n");
      }
    }
    text.append("cluster {\n  key " + key + "\n");
    directors.forEach(
        d -> text.append("  director %s %s\n".formatted(d.name, Addresses.text(d.address))));
    text.append("}\n");
    if (program != null) {
      String numbers = ports.stream().map(String::valueOf).collect(Collectors.joining(" "));
      text.append("vrrp_track_program %s {\n  port %s\n}\n".formatted(program, numbers));
    }
    text.append(
        """
        vrrp_instance web {
          virtual_router_id %s
          virtual_ipaddress {
            %s/%s
          }
        """
            .formatted(routerId, address, vip.prefix));
    if (program != null) {
      return text + "  track_program {\n    " + program + "\n  }\n}\n";
    }
    text.append("}\n");
    if (servers.isEmpty()) {
      return text.toString();
    }
    for (int port : ports) {
      text.append("virtual_server %s %s {\n  lb_kind %s\n".formatted(address, port, method));
      servers.forEach(
          s -> text.append("  real_server %s %s { }\n".formatted(Addresses.text(s), port)));
      text.append("}\n");
    }
    return text.toString();
  }

  String remainingSteps(Path file, boolean ipvs, boolean sudo) {
    String name = file.toString();
    return """
    1. %s
    2. If the directors run a firewall, allow VRRP, connection sync and ssh between them:

    %s
    3. With sluice installed on every director, and ssh to them as root, or as you with sudo:

    %ssluice apply %s --all

    Then connect to the virtual address from a client: health checks cannot test that path.
    Make later changes with '%3$ssluice edit'.
    """
        .formatted(
            firstStep(ipvs),
            firewall(ipvs),
            sudo ? "sudo " : "",
            name.matches("[\\w./-]+") ? name : "'" + name.replace("'", "'\\''") + "'");
  }

  private String firstStep(boolean ipvs) {
    String numbers = list(ports.stream().map(String::valueOf));
    if (program != null) {
      return "On each director, start %s, and allow TCP port %s from the clients.\n"
          .formatted(program, numbers);
    }
    if (servers.isEmpty()) {
      return """
      The file has a VIP alone, as no servers and no program were named. The VIP moves
         only when a director or its link fails. To move it when your own check fails,
         add a vrrp_script above the instance, and name it there in track_script.
      """;
    }
    return """
    On each server (%s), start the service, and allow TCP port %s from
       the clients and the directors. %s\
    """
        .formatted(list(servers.stream().map(Addresses::text)), numbers, serverStep(ipvs));
  }

  /** Returns the servers that are not directors. */
  private List<InetAddress> otherServers() {
    return servers.stream()
        .filter(server -> directors.stream().noneMatch(d -> d.address().equals(server)))
        .toList();
  }

  private String serverStep(boolean ipvs) {
    if (ipvs && method == Method.DR) {
      // IPVS has no redispatch, so a dropped refusal would only make the client wait.
      return """
      Then paste this into a shell there. It survives a reboot,
         and is what 'sluice realserver script %s' prints:

      %s\
      """
          .formatted(
              Addresses.text(vip.address), RealServerSetupScript.of(List.of(vip.address), null));
    }
    List<InetAddress> others = otherServers();
    if (method != Method.DR || others.equals(servers)) {
      return serverStep("there");
    }
    String onDirectors =
        """
        The service must listen on all addresses.
           On a director it needs no other change: sluice puts the VIP on lo there. For
           maintenance, run 'sluice drain machine', and afterwards 'sluice undrain machine'.
        """;
    return others.isEmpty()
        ? onDirectors
        : onDirectors + "   " + serverStep("on " + list(others.stream().map(Addresses::text)));
  }

  private String serverStep(String where) {
    return switch (method) {
      case DR ->
          """
          Then paste this into a shell %s. It survives a reboot,
             and is what 'sluice realserver script %s --drop-refusals %s' prints:

          %s\
          """
              .formatted(
                  where,
                  Addresses.text(vip.address),
                  ports.stream().map(String::valueOf).collect(Collectors.joining(",")),
                  // The script includes --drop-refusals, because a cluster block enables redispatch
                  // (retrying a connection on another server).
                  RealServerSetupScript.of(List.of(vip.address), ports));
      case NAT ->
          """
          Their default route must lead through the master:
             add a gateway for them to virtual_ipaddress, as in '10.0.0.1/24 dev eth1'.
             Clients must be in another network than the servers.
          """;
      case FNAT ->
          """
          Full NAT needs no change to their network.
             Warning: the servers see every client at an address of the director, so they trust
             and limit all clients as one machine. Before you send clients, check what they allow
             their own network (DNS recursion, mail relaying, logins without a password), and
             their limits and bans per address. DR and NAT keep the client's address.
          """;
    };
  }

  private String firewall(boolean ipvs) {
    List<String> addresses = directors.stream().map(d -> Addresses.text(d.address)).toList();
    String rules =
        """
           nftables, in the input chain of /etc/nftables.conf (RHEL: /etc/sysconfig/nftables.conf):
             %1$s saddr { %2$s } meta l4proto 112 accept
             %1$s saddr { %2$s } tcp dport { 22, 8849 } accept
             %1$s saddr { %2$s } udp dport 8849 accept
           firewalld:
             firewall-cmd --permanent --add-protocol=vrrp
             firewall-cmd --permanent --add-port=8849/tcp --add-port=8849/udp && firewall-cmd --reload
           ufw, which before 0.36.2 cannot name VRRP, so this allows all traffic from the directors:
             for d in %3$s; do ufw allow from $d; done
        """
            .formatted(family(), list(addresses.stream()), String.join(" ", addresses));
    return ipvs ? rules + firewallForIpvs() : rules;
  }

  private String firewallForIpvs() {
    List<String> numbers = ports.stream().map(String::valueOf).toList();
    String rules =
        """
           With IPVS, the clients pass the firewall too, and connection sync passes lo. Add:
             nftables:  %1$s daddr %2$s tcp dport { %3$s } accept; iif lo accept
             firewalld: firewall-cmd --permanent --add-port=%4$s/tcp && firewall-cmd --reload
             ufw:       ufw allow proto tcp to %2$s port %5$s
        """
            .formatted(
                family(),
                Addresses.text(vip.address),
                list(numbers.stream()),
                String.join("/tcp --add-port=", numbers),
                String.join(",", numbers));
    String replies =
        """
           The servers' replies pass the forward chain. firewalld and ufw drop them unless the
           file has 'conntrack 1' in a block lvs_settings. For nftables, add to that chain:
             %s saddr { %s } tcp sport { %s } accept
        """
            .formatted(
                family(), list(servers.stream().map(Addresses::text)), list(numbers.stream()));
    return method == Method.NAT ? rules + replies : rules;
  }

  private String family() {
    return vip.address instanceof Inet4Address ? "ip" : "ip6";
  }

  private static String list(Stream<String> words) {
    return words.collect(Collectors.joining(", "));
  }
}
