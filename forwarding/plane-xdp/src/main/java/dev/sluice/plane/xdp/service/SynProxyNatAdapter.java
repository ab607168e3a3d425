package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.lvs.ServiceTable.Real;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.stream.IntStream;

/**
 * Represents a NAT server behind a SYN proxy as a full-NAT server with placeholder local addresses.
 *
 * <p>The SYN proxy needs state for each connection, such as sequence number offsets, and only the
 * local-port records of full NAT have space for that. A proxied NAT connection therefore gets a
 * local port on a placeholder address. The address appears in no packet: address and port only
 * identify the record ({@code datapath/synproxy/synproxy_nat.h}). As a result, the code that copies
 * local ports to another plane or director copies the SYN proxy's state, too.
 */
public final class SynProxyNatAdapter {
  /** The number of placeholder addresses. Each provides 65,535 ports for one server. */
  private static final int PLACEHOLDER_ADDRESS_COUNT = 16;

  /**
   * The placeholders come from "this network" (RFC 1122) and from the discard prefix (RFC 6666),
   * which are never assigned to a host.
   */
  private static final FullNat IPV4_PLACEHOLDERS = placeholders("0.0.0.");

  private static final FullNat IPV6_PLACEHOLDERS = placeholders("100::");

  private SynProxyNatAdapter() {}

  private static FullNat placeholders(String addressPrefix) {
    return new FullNat(
        IntStream.rangeClosed(1, PLACEHOLDER_ADDRESS_COUNT)
            .mapToObj(last -> InetAddress.ofLiteral(addressPrefix + last))
            .toList(),
        FullNat.ClientAddress.HIDDEN);
  }

  /**
   * Returns a NAT server converted to full NAT with the placeholder addresses. A server with any
   * other forwarding method is returned unchanged.
   */
  public static Real asFullNat(Real real) {
    if (real.method() != ForwardingMethod.NAT) {
      return real;
    }
    return new Real(
        real.key(),
        real.weight(),
        ForwardingMethod.FULLNAT,
        real.upperThreshold(),
        real.lowerThreshold(),
        real.tunnel(),
        real.key().address() instanceof Inet4Address ? IPV4_PLACEHOLDERS : IPV6_PLACEHOLDERS,
        real.exclusion());
  }

  /** Returns whether the settings are the placeholders that {@link #asFullNat} assigns. */
  public static boolean isProxiedNat(FullNat fullNat) {
    return fullNat.localAddresses().size() == PLACEHOLDER_ADDRESS_COUNT
        && (fullNat.equals(IPV4_PLACEHOLDERS) || fullNat.equals(IPV6_PLACEHOLDERS));
  }
}
