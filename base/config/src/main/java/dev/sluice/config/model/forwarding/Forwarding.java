package dev.sluice.config.model.forwarding;

import dev.sluice.config.model.keyword.SetBy;

/**
 * How packets are forwarded to a real server: the forwarding method and its options.
 *
 * @param tunnel the encapsulation, used with the method TUN
 * @param fullNat the full NAT options, used with the method FULLNAT
 */
public record Forwarding(
    @SetBy("lb_kind") ForwardingMethod method, @SetBy("lb_kind") Tunnel tunnel, FullNat fullNat) {
  private static final Forwarding DR = new Forwarding(ForwardingMethod.DR, Tunnel.ipip());
  private static final Forwarding NAT = new Forwarding(ForwardingMethod.NAT, Tunnel.ipip());
  private static final Forwarding TUN = new Forwarding(ForwardingMethod.TUN, Tunnel.ipip());
  private static final Forwarding FULLNAT = new Forwarding(ForwardingMethod.FULLNAT, Tunnel.ipip());

  private Forwarding(ForwardingMethod method, Tunnel tunnel) {
    this(method, tunnel, FullNat.PLAIN);
  }

  /** Returns full NAT forwarding with the given options. */
  public static Forwarding by(FullNat fullNat) {
    return fullNat.equals(FullNat.PLAIN)
        ? FULLNAT
        : new Forwarding(ForwardingMethod.FULLNAT, Tunnel.ipip(), fullNat);
  }

  /** Returns the shared instance for a method with default options. */
  public static Forwarding by(ForwardingMethod method) {
    return switch (method) {
      case DR -> DR;
      case NAT -> NAT;
      case TUN -> TUN;
      case FULLNAT -> FULLNAT;
    };
  }

  /** Returns forwarding by a method with the given tunnel. */
  public static Forwarding by(ForwardingMethod method, Tunnel tunnel) {
    return tunnel.equals(Tunnel.ipip()) ? by(method) : new Forwarding(method, tunnel);
  }
}
