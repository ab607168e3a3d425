package dev.sluice.diagnose.symptom;

import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.rollout.VipProbe.Result;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.diagnose.symptom.FailingServerProbe.Target;
import dev.sluice.linux.SyscallException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether real servers answer the packets of a service, by direct routing, through a tunnel
 * or by NAT. The daemon runs these probes on request, for example during a rollout; the calling
 * thread blocks meanwhile. Except for NAT, the test also works on a backup, and {@code realserver
 * --drop-refusals} lets the server's reset for this SYN pass.
 */
public final class VipAcceptanceProber {
  private static final System.Logger LOG = System.getLogger(VipAcceptanceProber.class.getName());

  private VipAcceptanceProber() {}

  /**
   * Sends the probes, and waits for up to a second for each address family and forwarding method.
   *
   * @param vips the addresses of all services, which no probe is sent from
   */
  public static VipProbe.Results send(List<VipProbe> probes, Set<InetAddress> vips) {
    Map<VipProbe, Target> asked = new HashMap<>();
    probes.forEach(probe -> asked.computeIfAbsent(probe, VipAcceptanceProber::parse));
    Set<InetAddress> routed =
        LinkFaultProbe.routers(
                asked.values().stream().map(Target::server).collect(Collectors.toSet()))
            .keySet();
    Map<VipProbe, Result> results = new HashMap<>();
    Map<VipProbe, Target> direct = new HashMap<>();
    Map<VipProbe, TunnelProbe.Target> tunnelled = new HashMap<>();
    Map<VipProbe, NatReturnProbe.Target> translated = new HashMap<>();
    asked.forEach((probe, a) -> {
      VipProbe.Way way = probe.way();
      if (way != null && way.method() != VipProbe.Method.NAT) {
        var service = new InetSocketAddress(a.vip(), a.port());
        tunnelled.put(probe, new TunnelProbe.Target(a.server(), tunnel(way), service));
      } else if (routed.contains(a.server())) {
        results.put(probe, Result.ROUTED);
      } else if (way == null) {
        direct.put(probe, a);
      } else {
        translated.put(probe, new NatReturnProbe.Target(a.server(), a.port(), clients(way, a)));
      }
    });
    Map<Target, ServerProbeResult> replies = FailingServerProbe.probe(direct.values(), vips, false);
    direct.forEach((probe, a) -> results.put(probe, result(replies.get(a))));
    try {
      if (!tunnelled.isEmpty()) {
        var answers = TunnelProbe.probe(Set.copyOf(tunnelled.values()), vips, 1);
        tunnelled.forEach((probe, a) -> {
          Result result = result(answers.get(a));
          results.put(
              probe,
              result == Result.SILENT && routed.contains(a.server()) ? Result.ROUTED : result);
        });
      }
      if (!translated.isEmpty()) {
        var answers = NatReturnProbe.probe(translated.values(), vips);
        translated.forEach(
            (probe, a) -> results.put(probe, answers.getOrDefault(a, Result.NOT_SENT)));
      }
    } catch (IOException | SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe servers: {0}", e.getMessage());
    }
    return new VipProbe.Results(
        probes.stream().map(probe -> results.getOrDefault(probe, Result.NOT_SENT)).toList());
  }

  private static Tunnel tunnel(VipProbe.Way way) {
    return new Tunnel(
        Tunnel.Type.valueOf(way.method().name()),
        way.port(),
        way.checksum() ? Tunnel.Checksum.CSUM : Tunnel.Checksum.NONE);
  }

  private static List<InetAddress> clients(VipProbe.Way way, Target target) {
    return way.clients().stream()
        .map(VipAcceptanceProber::address)
        .filter(Objects::nonNull)
        .filter(client -> client.getClass() == target.server().getClass())
        .toList();
  }

  /**
   * Returns the target of a probe, or null if an address is invalid or the two addresses have
   * different IP versions.
   */
  private static @Nullable Target parse(VipProbe probe) {
    InetAddress server = address(probe.server());
    InetAddress vip = address(probe.vip());
    return server != null && vip != null && server.getClass() == vip.getClass()
        ? new Target(server, probe.port(), vip, probe.port(), true)
        : null;
  }

  private static @Nullable InetAddress address(String literal) {
    try {
      return InetAddress.ofLiteral(literal);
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
