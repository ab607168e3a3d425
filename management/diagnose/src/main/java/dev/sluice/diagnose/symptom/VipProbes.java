package dev.sluice.diagnose.symptom;

import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.rollout.VipProbe.Result;
import dev.sluice.diagnose.symptom.ServerProbe.Asked;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Asks servers of direct routing whether they accept a VIP, before they get clients. It works on a
 * backup, and {@code realserver --drop-refusals} lets the refusal of this SYN pass.
 */
public final class VipProbes {
  private VipProbes() {}

  /**
   * Sends the probes, and waits for up to a second for each address family.
   *
   * @param vips the addresses of all services, which no probe is sent from
   */
  public static VipProbe.Results send(List<VipProbe> probes, Set<InetAddress> vips) {
    Map<VipProbe, Asked> asked = new LinkedHashMap<>();
    probes.forEach(probe -> asked.computeIfAbsent(probe, VipProbes::parse));
    Set<InetAddress> routed =
        LinkProbe.routers(asked.values().stream().map(Asked::server).collect(Collectors.toSet()))
            .keySet();
    Map<Asked, ProbeResult> replies =
        ServerProbe.at(
            asked.values().stream().filter(a -> !routed.contains(a.server())).toList(),
            vips,
            false);
    return new VipProbe.Results(
        probes.stream()
            .map(probe -> {
              Asked a = asked.get(probe);
              if (a == null) {
                return Result.NOT_SENT;
              }
              return routed.contains(a.server()) ? Result.ROUTED : result(replies.get(a));
            })
            .toList());
  }

  /** Null: no frame can carry it. */
  private static @Nullable Asked parse(VipProbe probe) {
    try {
      InetAddress server = InetAddress.ofLiteral(probe.server());
      InetAddress vip = InetAddress.ofLiteral(probe.vip());
      return server.getClass() == vip.getClass()
          ? new Asked(server, probe.port(), vip, probe.port(), true)
          : null;
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  private static Result result(@Nullable ProbeResult reply) {
    if (!(reply instanceof ProbeResult.Direct direct)) {
      return Result.NOT_SENT;
    }
    return switch (direct) {
      case ANSWERS, THROUGH_HERE -> Result.ACCEPTED;
      case SILENT -> Result.SILENT;
      case REFUSES, OWN_ADDRESS_ONLY -> Result.REFUSED;
    };
  }
}
