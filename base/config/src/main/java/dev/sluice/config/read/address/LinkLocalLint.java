package dev.sluice.config.read.address;

import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Warns if a real server, a peer or a check target is given by an IPv6 link-local address. Every
 * link has such addresses, and the configuration language cannot say which link is meant. IPVS
 * refuses them as real servers (see the kernel's function ip_vs_new_dest).
 */
public final class LinkLocalLint {
  private LinkLocalLint() {}

  /**
   * Reports a warning if the address is an IPv6 link-local address.
   *
   * @param what the keyword before the address, such as {@code real_server}
   */
  public static void lint(
      DiagnosticCollector diagnostics, @Nullable TextSpan at, String what, InetAddress address) {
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
