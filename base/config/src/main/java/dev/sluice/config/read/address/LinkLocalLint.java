package dev.sluice.config.read.address;

import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Machines that are named by an IPv6 link-local address. Every link has such addresses, and the
 * language has no word for the link that is meant; IPVS refuses them as real servers (the kernel's
 * function ip_vs_new_dest).
 */
public final class LinkLocalLint {
  private LinkLocalLint() {}

  /**
   * Says so.
   *
   * @param what the word before the address: {@code real_server}
   */
  public static void lint(
      Diagnostics diagnostics, @Nullable TextSpan at, String what, InetAddress address) {
    if (address instanceof Inet6Address && address.isLinkLocalAddress()) {
      diagnostics.lint(
          at,
          "link-local",
          what + " " + Addresses.text(address) + " is a link-local address",
          "it is unreachable: a link-local address does not identify its link",
          "write an address of that machine that 'ip -6 address show scope global' shows there");
    }
  }
}
