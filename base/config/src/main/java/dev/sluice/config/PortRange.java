package dev.sluice.config;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import java.util.Locale;

/**
 * The ports of a local address that full NAT may use: from 1024 on, and not those that the kernel
 * gives to programs here.
 *
 * @param count how many there are
 * @param gapFrom the first one that is left out
 * @param gap how many are
 */
public record PortRange(int count, int gapFrom, int gap) {
  public static final int FIRST = 1024;

  /** The ports of programs. */
  public static final String SYSCTL = "net.ipv4.ip_local_port_range";

  /** How to get {@link #DEFAULT} back. */
  public static final String FIX =
      "sysctl -w " + SYSCTL + "='32768 60999', and the same in /etc/sysctl.d";

  /** What the kernel's default leaves. */
  public static final PortRange DEFAULT = without(32768, 60999);

  private static final int END = 65536;

  /** All but those from one to another. */
  public static PortRange without(int first, int last) {
    int from = Math.clamp(first, FIRST, END);
    int to = Math.clamp(last + 1L, from, END);
    return new PortRange(END - FIRST - (to - from), from, to - from);
  }

  /** What this value of the sysctl leaves; the default if it is not two numbers. */
  public static PortRange of(String sysctl) {
    String[] ends = sysctl.split("\\s+", -1);
    try {
      return ends.length == 2
          ? without(Integer.parseInt(ends[0]), Integer.parseInt(ends[1]))
          : DEFAULT;
    } catch (NumberFormatException e) {
      return DEFAULT;
    }
  }

  /** What this network namespace leaves. */
  public static PortRange here() {
    try {
      return of(Sysctl.read(SYSCTL).orElse(""));
    } catch (SyscallException e) {
      return DEFAULT;
    }
  }

  /** Whether there are fewer than half as many as by default. */
  public boolean isNarrow() {
    return 2 * count < DEFAULT.count;
  }

  /** Names the sysctl and what it leaves. */
  public String describe() {
    return String.format(
        Locale.ROOT, "%s leaves full NAT %,d ports per local address and server", SYSCTL, count);
  }
}
