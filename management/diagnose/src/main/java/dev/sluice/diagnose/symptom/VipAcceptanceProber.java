package dev.sluice.diagnose.symptom;

import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.rollout.VipProbe.Result;
import dev.sluice.diagnose.symptom.FailingServerProbe.Target;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether real servers with direct routing accept a VIP, before they get clients. The daemon
 * runs these probes on request, for example during a rollout, and {@link FailingServerProbe} sends
 * the SYNs; the calling thread blocks meanwhile. The test also works on a backup, and {@code
 * realserver --drop-refusals} lets the server's reset for this SYN pass.
 */
public final class VipAcceptanceProber {
  private VipAcceptanceProber() {}

  /**
   * Sends the probes, and waits for up to a second for each address family.
   *
   * @param vips the addresses of all services, which no probe is sent from
   */
  public static VipProbe.Results send(List<VipProbe> probes, Set<InetAddress> vips) {
    Map<VipProbe, Target> asked = new LinkedHashMap<>();
    probes.forEach(probe -> asked.computeIfAbsent(probe, VipAcceptanceProber::parse));
    Set<InetAddress> routed =
        LinkFaultProbe.routers(
                asked.values().stream().map(Target::server).collect(Collectors.toSet()))
            .keySet();
    Map<Target, ServerProbeResult> replies =
        FailingServerProbe.probe(
            asked.values().stream().filter(a -> !routed.contains(a.server())).toList(),
            vips,
            false);
    return new VipProbe.Results(
        probes.stream()
            .map(probe -> {
              Target a = asked.get(probe);
              if (a == null) {
                return Result.NOT_SENT;
              }
              return routed.contains(a.server()) ? Result.ROUTED : result(replies.get(a));
            })
            .toList());
  }

  /**
   * Returns the target of a probe, or null if an address is invalid or the two addresses have
   * different IP versions.
   */
  private static @Nullable Target parse(VipProbe probe) {
    try {
      InetAddress server = InetAddress.ofLiteral(probe.server());
      InetAddress vip = InetAddress.ofLiteral(probe.vip());
      return server.getClass() == vip.getClass()
          ? new Target(server, probe.port(), vip, probe.port(), true)
          : null;
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  private static Result result(@Nullable ServerProbeResult reply) {
    if (!(reply instanceof ServerProbeResult.Direct direct)) {
      return Result.NOT_SENT;
    }
    return switch (direct) {
      case ANSWERS, THROUGH_HERE -> Result.ACCEPTED;
      case SILENT -> Result.SILENT;
      case REFUSES, OWN_ADDRESS_ONLY -> Result.REFUSED;
    };
  }
}
