package dev.sluice.diagnose.symptom;

import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.rollout.VipProbe.Result;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.diagnose.symptom.FailingServerProbe.Target;
import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.DataPlane;
import java.io.IOException;
import java.net.Inet4Address;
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
 * Tests whether real servers answer the packets of a service, by direct routing, through a tunnel,
 * by NAT or by full NAT. The daemon runs these probes on request, for example during a rollout; the
 * calling thread blocks meanwhile. With direct routing and tunnels, the test also works on a
 * backup, and {@code realserver --drop-refusals} lets the server's reset for this SYN pass.
 */
public final class VipAcceptanceProber {
  private static final System.Logger LOG = System.getLogger(VipAcceptanceProber.class.getName());

  private VipAcceptanceProber() {}

  /**
   * Sends the probes, and waits for up to a second for each address family and forwarding method.
   *
   * @param vips the addresses of all services, which no probe is sent from
   * @param fullNat the data plane's local addresses for each server with full NAT
   */
  public static VipProbe.Results send(
      List<VipProbe> probes, Set<InetAddress> vips, List<DataPlane.LocalPorts> fullNat) {
    Map<VipProbe, Target> asked = new HashMap<>();
    Map<VipProbe, FullNatProbe.Target> connected = new HashMap<>();
    for (VipProbe probe : probes) {
      if (probe.way() != null && Boolean.TRUE.equals(probe.way().full())) {
        connected.computeIfAbsent(probe, _ -> fullNatTarget(probe, fullNat));
      } else {
        asked.computeIfAbsent(probe, VipAcceptanceProber::parse);
      }
    }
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
      if (!connected.isEmpty()) {
        var answers = FullNatProbe.probe(List.copyOf(connected.values()));
        connected.forEach(
            (probe, a) -> results.put(probe, answers.getOrDefault(a, Result.NOT_SENT)));
      }
    } catch (IOException | SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe servers: {0}", e.getMessage());
    }
    return new VipProbe.Results(
        probes.stream().map(probe -> results.getOrDefault(probe, Result.NOT_SENT)).toList());
  }

  private static FullNatProbe.@Nullable Target fullNatTarget(
      VipProbe probe, List<DataPlane.LocalPorts> fullNat) {
    InetAddress server = address(probe.server());
    InetAddress vip = address(probe.vip());
    List<InetAddress> sources =
        fullNat.stream()
            .filter(
                one -> one.server().address().equals(server) && one.server().port() == probe.port())
            .flatMap(one -> one.sourceAddresses().entrySet().stream())
            .filter(
                of -> of.getKey().protocol() == Protocol.TCP && of.getKey().address().equals(vip))
            .flatMap(of -> of.getValue().stream())
            .distinct()
            .limit(VipProbe.MAX_CLIENTS)
            .toList();
    return sources.isEmpty()
        ? null
        : new FullNatProbe.Target(new InetSocketAddress(server, probe.port()), sources);
  }

  private static Tunnel tunnel(VipProbe.Way way) {
    return new Tunnel(
        Tunnel.Type.valueOf(way.method().name()),
        way.port(),
        way.checksum() ? Tunnel.Checksum.CSUM : Tunnel.Checksum.NONE);
  }

  private static List<InetAddress> clients(VipProbe.Way way, Target target) {
    // These networks are reserved for tests (RFC 2544 and 5180), so no real client sees the reply.
    String standIn = target.server() instanceof Inet4Address ? "198.18.0.1" : "2001:2::1";
    return (way.clients().isEmpty() ? List.of(standIn) : way.clients())
        .stream()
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
