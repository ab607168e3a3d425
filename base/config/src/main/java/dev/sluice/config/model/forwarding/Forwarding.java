package dev.sluice.config.model.forwarding;

import dev.sluice.config.model.keyword.SetBy;

/**
 * The way of packets to a real server.
 *
 * @param tunnel with method TUN
 * @param fullNat with method FULLNAT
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

  /** By full NAT. */
  public static Forwarding by(FullNat fullNat) {
    return fullNat.equals(FullNat.PLAIN)
        ? FULLNAT
        : new Forwarding(ForwardingMethod.FULLNAT, Tunnel.ipip(), fullNat);
  }

  /** By a method with its usual tunnel; one object for all servers. */
  public static Forwarding by(ForwardingMethod method) {
    return switch (method) {
      case DR -> DR;
      case NAT -> NAT;
      case TUN -> TUN;
      case FULLNAT -> FULLNAT;
    };
  }

  /** By a method with this tunnel. */
  public static Forwarding by(ForwardingMethod method, Tunnel tunnel) {
    return tunnel.equals(Tunnel.ipip()) ? by(method) : new Forwarding(method, tunnel);
  }
}
