package dev.sluice.plane.ipvs;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.KernelVersion;
import dev.sluice.lvs.Plane.Unsupported;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.Service;
import dev.sluice.lvs.scheduler.SchedulerKind;
import java.util.Optional;
import java.util.Set;

/**
 * Names the services that the kernel's IPVS would refuse, not forward, or forward wrongly. One that
 * only lacks a refinement (its own timeouts, {@code lost_server}, a limit, {@code match}) is
 * carried without it: the reader of the configuration names these.
 */
final class IpvsLimits {
  private static final String OR_XDP = ", or the eBPF plane";

  private IpvsLimits() {}

  /**
   * Empty: IPVS carries it.
   *
   * @param missing {@link #modules} that the kernel did not find
   */
  static Optional<Unsupported> of(Service s, KernelVersion kernel, Set<String> missing) {
    VirtualServer.Key key = s.key();
    boolean persistent = s.persistence().timeoutSeconds() > 0;
    String engine = s.features().engine();
    if (SchedulerKind.named(s.scheduler()).isEmpty()) {
      return no(s, "there is no scheduler " + s.scheduler(), "another lb_algo");
    }
    if (s.scheduler().equals(SchedulerKind.MAGLEV.label())) {
      return no(s, "IPVS has no scheduler maglev", "lb_algo mh with mh-fallback" + OR_XDP);
    }
    if (!s.features().access().everybody()) {
      return no(
          s, "IPVS has no access lists", "rules of nftables instead of allow and deny" + OR_XDP);
    }
    if (engine != null && !engine.equals("sip")) {
      return no(s, "there is no persistence engine " + engine, "sip, or none");
    }
    if (engine != null && (!persistent || (key.mark() == 0 && key.protocol() != Protocol.UDP))) {
      return no(
          s,
          "SIP persistence works only with UDP, and needs a timeout",
          "protocol UDP and persistence_timeout SECONDS");
    }
    if (key.mark() == 0 && key.port() == 0 && !persistent) {
      return no(s, "a service of all ports needs persistence", "persistence_timeout SECONDS");
    }
    if (!missing.isEmpty() && missing.contains(modules(KernelService.of(s)))) {
      return no(
          s,
          "this kernel cannot load " + modules(KernelService.of(s)),
          "another lb_algo, or 'modprobe' and a reload; list the module in /etc/modules-load.d");
    }
    for (Real real : s.reals()) {
      Optional<Unsupported> beyond = of(s, real, kernel);
      if (beyond.isPresent()) {
        return beyond;
      }
    }
    return Optional.empty();
  }

  private static Optional<Unsupported> of(Service s, Real real, KernelVersion kernel) {
    if (real.method() == ForwardingMethod.FULLNAT) {
      return no(s, "IPVS has no lb_kind FNAT", "lb_kind NAT with masquerading" + OR_XDP);
    }
    boolean tunnel = real.method() == ForwardingMethod.TUN;
    if (tunnel && real.tunnel().type() != Tunnel.Type.IPIP && !kernel.atLeast(5, 3)) {
      // Older ones take the request, and send IPIP.
      return no(s, "GUE and GRE need the IPVS of Linux 5.3, not " + kernel, "TUN type ipip");
    }
    if (!tunnel && Addresses.family(real.key().address()) != Addresses.family(s.key().address())) {
      return no(
          s,
          "the server " + real.key() + " is of another address family than the service",
          "lb_kind TUN, or a server of the same family");
    }
    return Optional.empty();
  }

  /** The modules of a service; the kernel does not say which of two it lacks. */
  static String modules(KernelService s) {
    return "ip_vs_" + s.scheduler() + (s.engine() == null ? "" : " or ip_vs_pe_" + s.engine());
  }

  private static Optional<Unsupported> no(Service s, String reason, String remedy) {
    return Optional.of(new Unsupported(s.key(), reason, remedy));
  }
}
