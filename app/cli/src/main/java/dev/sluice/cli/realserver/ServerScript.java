package dev.sluice.cli.realserver;

import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;

/** Shell commands that prepare a server without sluice for direct routing, across reboots. */
public final class ServerScript {
  private static final String HIDE =
      "ExecStart=/bin/sh -ec 'cd /proc/sys/net/ipv4/conf/all; echo 1 >arp_ignore; echo 2 >arp_announce'\n";

  private ServerScript() {}

  /** They can be pasted into root's shell, and repeated. */
  public static String of(InetAddress vip) {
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
            "vip-" + address.replace(':', '-') + ".service",
            address + (ipv4 ? "/32" : "/128"),
            ipv4 ? HIDE : "",
            ipv4 ? "scope host" : "nodad preferred_lft 0");
  }
}
