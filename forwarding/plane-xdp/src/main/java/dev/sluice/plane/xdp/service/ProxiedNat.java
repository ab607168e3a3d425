package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.lvs.ServiceTable.Real;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.stream.IntStream;

/**
 * NAT behind a SYN proxy. To the tables it is full NAT from addresses that are in no packet: their
 * ports only name the place where the SYN proxy keeps what it knows of a connection ({@code
 * datapath/synproxy/synproxy_nat.h}). So all that carries full NAT's ports to another plane carries
 * these.
 */
public final class ProxiedNat {
  /** Each has 65,535 ports for a server. */
  private static final int ADDRESSES = 16;

  /** No machine has one of "this network" (RFC 1122) or of the discard prefix (RFC 6666). */
  private static final FullNat IPV4 = unseen("0.0.0.");

  private static final FullNat IPV6 = unseen("100::");

  private ProxiedNat() {}

  private static FullNat unseen(String beginning) {
    return new FullNat(
        IntStream.rangeClosed(1, ADDRESSES)
            .mapToObj(last -> InetAddress.ofLiteral(beginning + last))
            .toList(),
        FullNat.ClientAddress.HIDDEN);
  }

  /** The server as the tables have it behind a SYN proxy. */
  public static Real of(Real real) {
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
        real.key().address() instanceof Inet4Address ? IPV4 : IPV6,
        real.lost());
  }

  /** Whether {@link #of} has made this. */
  public static boolean is(FullNat fullNat) {
    return fullNat.localAddresses().size() == ADDRESSES
        && (fullNat.equals(IPV4) || fullNat.equals(IPV6));
  }
}
