package dev.sluice.cli.realserver;

import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Generates the shell commands that set up a real server for direct routing without installing
 * sluice there. They create systemd units that put the VIP on lo and hide it from ARP, at once and
 * at every boot. {@code sluice realserver script} and {@code sluice init} print them.
 */
public final class RealServerSetupScript {
  private static final String HIDE_FROM_ARP =
      "/bin/sh -ec 'cd /proc/sys/net/ipv4/conf/all; echo 1 >arp_ignore; echo 2 >arp_announce'";

  private RealServerSetupScript() {}

  /**
   * Returns the commands, which can be pasted into the shell of root or of a user with sudo. They
   * stop at the first failure, and a repetition repairs the setup without removing a VIP.
   *
   * @param silentPorts the ports whose TCP refusals are dropped, or null to leave that rule
   *     unchanged
   */
  public static String of(List<InetAddress> vips, @Nullable List<Integer> silentPorts) {
    var script = new StringBuilder("$([ \"$(id -u)\" = 0 ] || echo sudo) sh -e <<'SCRIPT'\n");
    vips.forEach(vip -> script.append(address(vip)));
    if (silentPorts != null) {
      vips.forEach(vip -> script.append(refusals(new TcpResetDropRule(vip, silentPorts))));
    }
    return script + "SCRIPT\n";
  }

  private static String unitName(InetAddress vip) {
    return "vip-" + Addresses.text(vip).replace(':', '-');
  }

  /**
   * Returns the commands for the {@link TcpResetDropRule}. It gets its own unit, which can restart
   * with nftables.service, which flushes all rules, without removing the VIP.
   */
  private static String refusals(TcpResetDropRule rule) {
    String unit = unitName(rule.vip()) + "-refusals.service";
    if (rule.ports().isEmpty()) {
      return """
      if [ -e /etc/systemd/system/%1$s ]; then
        systemctl disable --now %1$s; rm /etc/systemd/system/%1$s
      fi
      """
          .formatted(unit);
    }
    return """
    cat >/etc/systemd/system/%1$s <<'END'
    [Unit]
    Description=Drop refusals from %2$s, so that clients get another server
    After=nftables.service
    PartOf=nftables.service
    ReloadPropagatedFrom=nftables.service
    [Service]
    Type=oneshot
    RemainAfterExit=yes
    ExecStart=nft '%3$s'
    ExecReload=systemctl --no-block restart %1$s
    ExecStop=nft '%4$s'
    [Install]
    WantedBy=multi-user.target nftables.service
    END
    command -v nft >/dev/null || echo 'nft is missing: install the package nftables, and repeat this' >&2
    systemctl enable %1$s; systemctl restart %1$s
    """
        .formatted(
            unit,
            Addresses.text(rule.vip()),
            rule.commands(),
            new TcpResetDropRule(rule.vip(), List.of()).commands());
  }

  private static String address(InetAddress vip) {
    String address = Addresses.text(vip);
    boolean ipv4 = vip instanceof Inet4Address;
    List<String> start =
        ipv4
            ? List.of(HIDE_FROM_ARP, "ip address replace " + address + "/32 dev lo scope host")
            : List.of("ip address replace " + address + "/128 dev lo nodad preferred_lft 0");
    // The script runs these commands itself too, because systemd does not start an active unit
    // again, and a restart would remove a working VIP.
    // The unit disables the default dependencies, because together with those of cloud-init they
    // would form a cycle at boot.
    return """
    cat >/etc/systemd/system/%1$s <<'END'
    [Unit]
    Description=The virtual address %2$s on lo, hidden from the network
    DefaultDependencies=no
    After=local-fs.target systemd-sysctl.service
    Wants=network-pre.target
    Before=network-pre.target shutdown.target
    Conflicts=shutdown.target
    [Service]
    Type=oneshot
    RemainAfterExit=yes
    %3$s
    ExecStop=ip address delete %2$s dev lo
    [Install]
    WantedBy=multi-user.target
    END
    systemctl enable --now %1$s
    %4$s
    """
        .formatted(
            unitName(vip) + ".service",
            address + (ipv4 ? "/32" : "/128"),
            "ExecStart=" + String.join("\nExecStart=", start),
            String.join("\n", start));
  }
}
