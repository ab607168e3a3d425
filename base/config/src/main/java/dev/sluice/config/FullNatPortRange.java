package dev.sluice.config;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import java.util.Locale;

/**
 * The source ports that full NAT may allocate on a local address: all ports from 1024 up, except
 * the kernel's ephemeral port range ({@code ip_local_port_range}), which local programs use.
 *
 * @param count the number of usable ports
 * @param gapFrom the first excluded port
 * @param gap the number of excluded ports
 */
public record FullNatPortRange(int count, int gapFrom, int gap) {
  public static final int FIRST = 1024;

  /** The sysctl that holds the kernel's ephemeral port range. */
  public static final String SYSCTL = "net.ipv4.ip_local_port_range";

  /** The advice that tells an operator how to restore {@link #DEFAULT}. */
  public static final String FIX =
      "sysctl -w " + SYSCTL + "='32768 60999', and the same in /etc/sysctl.d";

  /** The ports that are usable with the kernel's default ephemeral range. */
  public static final FullNatPortRange DEFAULT = without(32768, 60999);

  private static final int END = 65536;

  /** Returns all ports from 1024 up, except those from {@code first} to {@code last} inclusive. */
  public static FullNatPortRange without(int first, int last) {
    int from = Math.clamp(first, FIRST, END);
    int to = Math.clamp(last + 1L, from, END);
    return new FullNatPortRange(END - FIRST - (to - from), from, to - from);
  }

  /**
   * Returns the ports that are usable with this value of the sysctl, or {@link #DEFAULT} if the
   * value is not two numbers.
   */
  public static FullNatPortRange of(String sysctl) {
    String[] ends = sysctl.split("\\s+", -1);
    try {
      return ends.length == 2
          ? without(Integer.parseInt(ends[0]), Integer.parseInt(ends[1]))
          : DEFAULT;
    } catch (NumberFormatException e) {
      return DEFAULT;
    }
  }

  /** Returns the ports that are usable in the current network namespace. */
  public static FullNatPortRange ofThisNamespace() {
    try {
      return of(Sysctl.read(SYSCTL).orElse(""));
    } catch (SyscallException e) {
      return DEFAULT;
    }
  }

  /** Returns whether fewer than half of the default number of ports are usable. */
  public boolean isNarrow() {
    return 2 * count < DEFAULT.count;
  }

  /** Returns a message that names the sysctl and the number of usable ports. */
  public String describe() {
    return String.format(
        Locale.ROOT, "%s leaves full NAT %,d ports per local address and server", SYSCTL, count);
  }
}
