package dev.sluice.lvs;

/**
 * Builds the shell commands that diagnostics suggest as fixes, in a form that survives a reboot.
 * The commands are only text for the operator, who can paste them into a root shell; this class
 * runs nothing.
 *
 * <p>Linux distributions store some settings in different places. For those, the command ends with
 * a shell comment that says what else to update, so callers must not append anything to it.
 */
public final class PersistentFixCommands {
  /**
   * The file that stores the sysctls. Its name sorts after the numbered files, so it overrides a
   * wrong value in one of them.
   */
  public static final String SYSCTL_FILE = "/etc/sysctl.d/zz-sluice.conf";

  /**
   * The command that restores the kernel's default ephemeral port range. Full NAT uses the local
   * ports outside that range.
   */
  public static final String DEFAULT_PORT_RANGE =
      sysctl("net.ipv4.ip_local_port_range='32768 60999'");

  private PersistentFixCommands() {}

  /**
   * Returns a command that sets {@code NAME=VALUE …} now and at boot. This works because {@code
   * sysctl -w} prints the assignments in the syntax of its configuration files.
   */
  public static String sysctl(String assignments) {
    return "sysctl -w " + assignments + " >> " + SYSCTL_FILE;
  }

  /** Returns a command that loads a kernel module now and at boot. */
  public static String module(String name) {
    return "modprobe " + name + " && echo " + name + " >> /etc/modules-load.d/sluice.conf";
  }

  /**
   * Appends a reminder to update the saved network configuration to a command that changes an
   * address, a route or a link.
   */
  public static String network(String command) {
    return command + " # and in the saved network configuration";
  }

  /** Appends a reminder to update the saved firewall rules to a command that changes a rule. */
  public static String firewall(String command) {
    return command + " # and in the saved firewall rules";
  }
}
