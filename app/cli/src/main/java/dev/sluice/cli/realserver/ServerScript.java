package dev.sluice.cli.realserver;

import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Shell commands that prepare a server without sluice for direct routing, across reboots. */
public final class ServerScript {
  private static final String HIDE =
      "ExecStart=/bin/sh -ec 'cd /proc/sys/net/ipv4/conf/all; echo 1 >arp_ignore; echo 2 >arp_announce'\n";

  private ServerScript() {}

  /**
   * They can be pasted into root's shell, and repeated.
   *
   * @param silentPorts the ports whose refusals are dropped; null: that stays as it is
   */
  public static String of(InetAddress vip, @Nullable List<Integer> silentPorts) {
    return address(vip) + (silentPorts == null ? "" : refusals(new RefusalRule(vip, silentPorts)));
  }

  private static String unitName(InetAddress vip) {
    return "vip-" + Addresses.text(vip).replace(':', '-');
  }

  /** A unit of its own follows nftables.service, which flushes all rules, and leaves the VIP. */
  private static String refusals(RefusalRule rule) {
    String unit = unitName(rule.vip()) + "-refusals.service";
    if (rule.ports().isEmpty()) {
      return """
      if [ -e /etc/systemd/system/%1$s ]; then
        systemctl disable --now %1$s && rm /etc/systemd/system/%1$s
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
    systemctl enable %1$s && systemctl restart %1$s
    """
        .formatted(
            unit,
            Addresses.text(rule.vip()),
            rule.commands(),
            new RefusalRule(rule.vip(), List.of()).commands());
  }

  private static String address(InetAddress vip) {
    String address = Addresses.text(vip);
    boolean ipv4 = vip instanceof Inet4Address;
    // Without the default dependencies, as those and cloud-init's would be a cycle at boot.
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
    %3$sExecStart=ip address replace %2$s dev lo %4$s
    ExecStop=ip address delete %2$s dev lo
    [Install]
    WantedBy=multi-user.target
    END
    systemctl enable --now %1$s
    """
        .formatted(
            unitName(vip) + ".service",
            address + (ipv4 ? "/32" : "/128"),
            ipv4 ? HIDE : "",
            ipv4 ? "scope host" : "nodad preferred_lft 0");
  }
}
