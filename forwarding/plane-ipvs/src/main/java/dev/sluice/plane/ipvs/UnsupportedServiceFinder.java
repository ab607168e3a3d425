package dev.sluice.plane.ipvs;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.KernelVersion;
import dev.sluice.lvs.DataPlane.Unsupported;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.Service;
import dev.sluice.lvs.scheduler.SchedulerKind;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the services that the kernel's IPVS would refuse, would not forward, or would forward
 * wrongly, such as those with full NAT or access lists. {@link IpvsPlane} reports them as
 * unsupported, each with a reason and a fix.
 *
 * <p>A service that would only lose a refinement is forwarded without it. Examples are its own
 * timeouts, {@code lost_server}, a rate limit and {@code match}. The configuration reader warns
 * about those.
 */
final class UnsupportedServiceFinder {
  private UnsupportedServiceFinder() {}

  /**
   * Returns why IPVS cannot forward the service, or empty if it can.
   *
   * @param missing the {@link #modules} that the kernel could not load
   */
  static Optional<Unsupported> findUnsupported(
      Service s, KernelVersion kernel, Set<String> missing) {
    VirtualServer.Key key = s.key();
    boolean persistent = s.persistence().timeoutSeconds() > 0;
    String engine = s.features().engine();
    if (SchedulerKind.named(s.scheduler()).isEmpty()) {
      return unsupported(s, "there is no scheduler " + s.scheduler(), "another lb_algo");
    }
    if (s.scheduler().equals(SchedulerKind.MAGLEV.label())) {
      return unsupported(s, "IPVS has no scheduler maglev", "lb_algo mh with mh-fallback");
    }
    if (!s.features().access().allowsEverybody()) {
      return unsupported(
          s, "IPVS has no access lists", "rules of nftables instead of allow and deny");
    }
    if (engine != null && !engine.equals("sip")) {
      return unsupported(s, "there is no persistence engine " + engine, "sip, or none");
    }
    if (engine != null && (!persistent || (key.mark() == 0 && key.protocol() != Protocol.UDP))) {
      return unsupported(
          s,
          "SIP persistence works only with UDP, and needs a timeout",
          "protocol UDP and persistence_timeout SECONDS");
    }
    if (key.mark() == 0 && key.port() == 0 && !persistent) {
      return unsupported(
          s, "a service of all ports needs persistence", "persistence_timeout SECONDS");
    }
    if (!missing.isEmpty() && missing.contains(modules(KernelService.of(s)))) {
      return unsupported(
          s,
          "this kernel cannot load " + modules(KernelService.of(s)),
          moduleRemedy(s.scheduler()));
    }
    for (Real real : s.reals()) {
      Optional<Unsupported> problem = findUnsupported(s, real, kernel);
      if (problem.isPresent()) {
        return problem;
      }
    }
    return Optional.empty();
  }

  private static Optional<Unsupported> findUnsupported(Service s, Real real, KernelVersion kernel) {
    if (real.method() == ForwardingMethod.FULLNAT) {
      return unsupported(s, "IPVS has no lb_kind FNAT", "lb_kind NAT with masquerading");
    }
    boolean tunnel = real.method() == ForwardingMethod.TUN;
    if (tunnel && real.tunnel().type() != Tunnel.Type.IPIP && !kernel.atLeast(5, 3)) {
      // Older kernels accept the request, but send IPIP.
      return unsupported(
          s, "GUE and GRE need the IPVS of Linux 5.3, not " + kernel, "TUN type ipip");
    }
    if (!tunnel && Addresses.family(real.key().address()) != Addresses.family(s.key().address())) {
      return unsupported(
          s,
          "the server " + real.key() + " is of another address family than the service",
          "lb_kind TUN, or a server of the same family");
    }
    return Optional.empty();
  }

  /**
   * Returns the name of the kernel module that a service needs. With a persistence engine it names
   * both modules, because the kernel does not say which one is missing.
   */
  static String modules(KernelService s) {
    return "ip_vs_" + s.scheduler() + (s.engine() == null ? "" : " or ip_vs_pe_" + s.engine());
  }

  /** Says what to do about a scheduler whose module the kernel cannot load. */
  static String moduleRemedy(String scheduler) {
    return "use another lb_algo, or install the module%s and reload; a container needs it loaded on its host"
        .formatted(scheduler.equals("mh") ? " (RHEL 8 has it in kernel-modules-extra)" : "");
  }

  private static Optional<Unsupported> unsupported(Service s, String reason, String remedy) {
    return Optional.of(new Unsupported(s.key(), reason, remedy));
  }
}
