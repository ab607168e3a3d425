package dev.sluice.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Assumptions;

/**
 * keepalived or sluice with a real kernel's IPVS, on machines that have none: Debian's
 * user-mode-linux is a kernel that runs as a program. It sees the files of this machine and cannot
 * change them; its only device, vec0, is bridged to the host's eth0.
 */
final class IpvsGuest {
  private static final Path MODULES = Path.of("/usr/lib/uml/modules");

  /** The number of ports at which connections are synchronized, each at one of them. */
  private static final int SYNC_PORTS = 4;

  private IpvsGuest() {}

  /** Skips the test where the guest cannot run. */
  static void need() {
    Requirements.tool("linux.uml", "user-mode-linux");
    Requirements.tool("modprobe", "kmod");
    Requirements.tool("ipvsadm", "ipvsadm");
    Requirements.tool("keepalived", "keepalived");
    Assumptions.assumeTrue(
        Files.isDirectory(MODULES), () -> "needs user-mode-linux with modules in " + MODULES);
  }

  /**
   * Starts it, and keepalived in it. Its log has {@code known N} each second: how many established
   * connections its IPVS has.
   *
   * @param host has joined a segment with an eth0 of its own, whose address the guest gets
   */
  static LabProcess start(LabHost host, String address, String configuration) {
    String keepalived = "keepalived -n -l -D -p /run/k.pid -r /run/v.pid -c /run/c.pid";
    return start(host, address, configuration, keepalived, "256M");
  }

  /** The same with sluice, whose predecessor forwarded by XDP. */
  static LabProcess startSluice(LabHost host, String address, String configuration) {
    String sluice =
        "mkdir -p /run/sluice/state && echo xdp >/run/sluice/state/plane && '%s' run --plane ipvs"
                .formatted(Requirements.launcher())
            + " --runtime-dir /run/sluice";
    return start(host, address, configuration, sluice, "1024M");
  }

  private static LabProcess start(
      LabHost host, String address, String configuration, String daemon, String memory) {
    host.ip("address", "flush", "dev", "eth0");
    host.ip("link", "add", "bridge", "type", "bridge", "forward_delay", "0", "mcast_snooping", "0");
    host.ip("tuntap", "add", "dev", "guest", "mode", "tap");
    for (String device : List.of("eth0", "guest")) {
      host.ip("link", "set", device, "master", "bridge", "up");
    }
    host.ip("link", "set", "bridge", "up");
    Path folder = host.lab().folder(host.name());
    Path file = folder.resolve("keepalived.conf");
    Path init = folder.resolve("init");
    try {
      Files.writeString(file, configuration);
      Files.writeString(init, init(address, daemon, file));
      if (!init.toFile().setExecutable(true)) {
        throw new IOException("cannot make it executable");
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + init, e);
    }
    return host.start(
        "guest",
        List.of(
            "linux.uml",
            "mem=" + memory,
            "rootfstype=hostfs",
            "rootflags=/",
            "ro",
            "init=" + init,
            "vec0:transport=tap,ifname=guest,depth=128,gro=1",
            "con=null",
            "con0=null,fd:1"));
  }

  private static String init(String address, String daemon, Path configuration) {
    return """
    #!/bin/bash
    export PATH=/usr/sbin:/usr/bin:/sbin:/bin
    mount -t proc proc /proc
    mount -t sysfs sys /sys
    mount -t tmpfs tmpfs /run
    mkdir -p /run/modules/lib
    ln -s %s /run/modules/lib/modules
    modprobe -d /run/modules -a ip_vs ip_vs_rr
    echo %d > /proc/sys/net/ipv4/vs/sync_ports
    ip link set lo up
    ip address add %s dev vec0
    ip link set vec0 up
    echo 1 > /proc/sys/net/ipv4/ip_forward
    %s -f %s &
    while sleep 1; do
      echo "known $(ipvsadm -Lnc | grep -c ESTABLISHED)"
    done
    """
        .formatted(MODULES, SYNC_PORTS, address, daemon, configuration);
  }
}
