package dev.sluice.diagnose.symptom;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.model.NatGateways;
import dev.sluice.director.DirectorView;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Diagnosis;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The gateway that a NAT server needs if VRRP moves the VIP of its service. A director's own
 * address will not do, because the server would still reply there after a failover.
 *
 * @param vipInstance the name of the instance that has the VIP
 * @param address the VRRP address in the server's network, or null if there is none
 * @param elsewhere the instance of that address if this director has the VIP without the address,
 *     and otherwise null
 */
public record ServerGateway(
    String vipInstance, @Nullable InetAddress address, VrrpStatus.@Nullable Instance elsewhere) {

  /** Reads the facts from the director. Returns null if VRRP does not move the VIP. */
  public static @Nullable ServerGateway of(DirectorView view, InetAddress vip, InetAddress server) {
    var gateways =
        new NatGateways(view.configuration(), ConfigEnvironment.ofThisHost().hostNetworks());
    return of(gateways, view.instances(), vip, server);
  }

  static @Nullable ServerGateway of(
      NatGateways gateways, List<VrrpStatus.Instance> states, InetAddress vip, InetAddress server) {
    String vipInstance = gateways.instanceOf(vip);
    if (vipInstance == null) {
      return null;
    }
    NatGateways.Gateway gateway = gateways.find(vipInstance, server);
    if (gateway == null) {
      return new ServerGateway(vipInstance, null, null);
    }
    boolean hasVip =
        states.stream()
            .anyMatch(i -> i.name().equals(vipInstance) && i.state() == VrrpState.MASTER);
    VrrpStatus.Instance elsewhere =
        states.stream()
            .filter(i -> i.name().equals(gateway.instance()) && i.state() != VrrpState.MASTER)
            .filter(_ -> hasVip && !gateway.movesWithVip())
            .findFirst()
            .orElse(null);
    return new ServerGateway(vipInstance, gateway.address(), elsewhere);
  }

  /** Returns where the gateway address is and how to fix that, or null if it is not elsewhere. */
  public @Nullable Diagnosis separation() {
    if (address == null || elsewhere == null) {
      return null;
    }
    InetAddress master = elsewhere.state() == VrrpState.BACKUP ? elsewhere.master() : null;
    return new Diagnosis(
        "the servers reply to their gateway %s, which is %s: instance %s is %s here, while %s is MASTER"
            .formatted(
                Addresses.text(address),
                master == null
                    ? "not on this director"
                    : "on the other director " + Addresses.text(master),
                elsewhere.name(),
                elsewhere.state(),
                vipInstance),
        Advice.of(
            "%s; then run '{sluice reload}' on each",
            NatGateways.syncGroupRemedy(vipInstance, elsewhere.name())));
  }
}
