package dev.sluice.lvs;

/**
 * Remedies that survive a reboot. Each can be pasted into a root shell. Where distributions store a
 * setting in different places, a shell comment says what is left to do, so it must end the remedy.
 */
public final class Permanent {
  /** Sorts after the numbered files, one of which may hold the wrong value. */
  public static final String SYSCTL_FILE = "/etc/sysctl.d/zz-sluice.conf";

  /** Gives full NAT the local ports that the kernel leaves by default. */
  public static final String DEFAULT_PORT_RANGE =
      sysctl("net.ipv4.ip_local_port_range='32768 60999'");

  private Permanent() {}

  /** Sets {@code NAME=VALUE …} now and at boot: sysctl prints them in the syntax of its files. */
  public static String sysctl(String assignments) {
    return "sysctl -w " + assignments + " >> " + SYSCTL_FILE;
  }

  /** Loads a kernel module now and at boot. */
  public static String module(String name) {
    return "modprobe " + name + " && echo " + name + " >> /etc/modules-load.d/sluice.conf";
  }

  /** For a command that changes an address, a route or a link. */
  public static String network(String command) {
    return command + " # and in the saved network configuration";
  }

  /** For a command that changes a firewall rule. */
  public static String firewall(String command) {
    return command + " # and in the saved firewall rules";
  }
}
