package dev.sluice.diagnose.symptom;

import dev.sluice.config.model.NatGateways;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.director.plan.FirewallMarkRules;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Diagnosis;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The gateway that a NAT server needs if VRRP moves the VIP of its service. A director's own
 * address will not do, because the server would still reply there after a failover.
 *
 * @param vipInstance the name of the instance that has the VIP
 * @param address the VRRP address in the server's network, or null if there is none
 * @param looseInstance the name of the instance of that address if it can fail over without the
 *     VIP, and otherwise null
 * @param elsewhere the instance of that address if this director has the VIP without the address,
 *     and otherwise null
 */
public record ServerGateway(
    String vipInstance,
    @Nullable InetAddress address,
    @Nullable String looseInstance,
    VrrpStatus.@Nullable Instance elsewhere) {

  /** Reads the facts from the director. Returns null if VRRP does not move the VIP. */
  public static @Nullable ServerGateway of(
      DirectorView view, VirtualServer.Key service, InetAddress server) {
    return FirewallMarkRules.addressesOf(view.markRules(), service).stream()
        .flatMap(vip -> Stream.ofNullable(of(view.natGateways(), view.instances(), vip, server)))
        .findFirst()
        .orElse(null);
  }

  static @Nullable ServerGateway of(
      NatGateways gateways, List<VrrpStatus.Instance> states, InetAddress vip, InetAddress server) {
    String vipInstance = gateways.instanceOf(vip);
    if (vipInstance == null) {
      return null;
    }
    NatGateways.Gateway gateway = gateways.find(vipInstance, server);
    if (gateway == null) {
      return new ServerGateway(vipInstance, null, null, null);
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
    String loose = gateway.movesWithVip() ? null : gateway.instance();
    return new ServerGateway(vipInstance, gateway.address(), loose, elsewhere);
  }

  /** Returns what must precede a route via the gateway for it to survive a failover, or "". */
  String prerequisite() {
    if (address == null) {
      return "on all directors, add a free address of the servers' network (GATEWAY) to virtual_ipaddress of vrrp_instance %s, so that it moves with the VIP; then "
          .formatted(vipInstance);
    }
    return looseInstance == null
        ? ""
        : NatGateways.syncGroupRemedy(vipInstance, looseInstance) + "; then ";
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
