package dev.sluice.cli.doctor;

import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.SymptomKind;
import dev.sluice.api.status.SyncState;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.diagnose.firewall.DroppingChain.Advert;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The check of {@code sluice doctor} for whether this host's firewall lets VRRP adverts pass in
 * both directions. Dropped adverts cause two masters.
 *
 * <p>sluice can also send copies of its adverts over UDP, on the port of connection sync. While the
 * copies arrive, a rule that drops IP protocol 112 is only a warning. Missing copies are a warning
 * too.
 */
public final class AdvertFirewallCheck {
  private static final String SUBJECT = "adverts";

  private AdvertFirewallCheck() {}

  /**
   * Evaluates the firewall's rules for the adverts of each instance.
   *
   * @param report the status of the running daemon, which may know of a second master, or null if
   *     no daemon runs
   * @param configuration the configuration, or null if none was named
   * @param firewall returns the chains that drop an advert, as {@link DroppingChain#ofAdverts} does
   */
  public static List<DoctorFinding> examine(
      @Nullable StatusReport report,
      @Nullable Configuration configuration,
      Function<Advert, @Nullable List<DroppingChain>> firewall) {
    if (configuration == null || configuration.vrrpInstances().isEmpty()) {
      return List.of();
    }
    // Each kind of advert maps to whether all instances that use it also exchange working UDP
    // copies.
    Map<Advert, Boolean> adverts = new LinkedHashMap<>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      List<UnicastPeer> peers = instance.transport().unicastPeers();
      boolean copied = report != null && hasWorkingCopies(report, instance);
      for (int i = 0; i < Math.max(1, peers.size()); i++) {
        InetAddress peer = peers.isEmpty() ? null : peers.get(i).address();
        adverts.merge(advert(instance, peer, true), copied, Boolean::logicalAnd);
        adverts.merge(advert(instance, peer, false), copied, Boolean::logicalAnd);
      }
    }
    Set<DoctorFinding> found = new LinkedHashSet<>();
    boolean passes =
        report == null
            || report.signs().stream().noneMatch(s -> s.kind() == SymptomKind.ADDRESS_TAKEN);
    for (Advert advert : adverts.keySet()) {
      boolean copied = adverts.getOrDefault(advert, false);
      List<DroppingChain> chains = firewall.apply(advert);
      passes &= chains != null && chains.isEmpty();
      for (DroppingChain chain : chains == null ? List.<DroppingChain>of() : chains) {
        if (chain.certain() && copied) {
          found.add(replacedByCopies(chain));
        } else if (chain.certain()) {
          found.add(
              DoctorFinding.fail(
                  SUBJECT,
                  chain.location()
                      + (advert.incoming()
                          ? " drops the other routers' adverts (IP protocol 112), so this router also"
                              + " becomes MASTER"
                          : " drops our adverts (IP protocol 112), so the other routers also become MASTER"),
                  DroppingChain.permanentRemedy(List.of(chain))));
        }
      }
      // A rule that only perhaps drops the advert may depend on conntrack. Test again with an
      // advert that belongs to no established flow.
      if (advert.unicast() && chains != null && chains.stream().anyMatch(c -> !c.certain())) {
        List<DroppingChain> chainsForNewFlow = firewall.apply(advert.withoutAnswer());
        for (DroppingChain chain :
            chainsForNewFlow == null ? List.<DroppingChain>of() : chainsForNewFlow) {
          if (chain.certain() && !chains.contains(chain)) {
            found.add(copied ? replacedByCopies(chain) : establishedOnly(chain, advert));
          }
        }
      }
    }
    if (passes) {
      found.add(DoctorFinding.ok(SUBJECT, "this machine's firewall lets them pass"));
    }
    if (report != null) {
      found.addAll(missingCopies(report));
    }
    return new ArrayList<>(found);
  }

  /**
   * Returns a warning for each peer that is in sync over TCP but sends no copies of its adverts.
   * Peers that are not in sync are skipped, because they are reported as a problem of their own.
   */
  private static List<DoctorFinding> missingCopies(StatusReport report) {
    Set<String> inSync =
        report.peers().stream()
            .filter(peer -> peer.state() != null && peer.state().sync() == SyncState.IN_SYNC)
            .map(StatusReport.Peer::address)
            .collect(Collectors.toSet());
    return report.vrrp().stream()
        .flatMap(instance -> Stream.ofNullable(instance.copies()))
        .filter(copies -> copies.unavailable() == null)
        .flatMap(copies ->
            copies.silent().stream()
                .filter(inSync::contains)
                .map(peer -> missingCopies(peer, copies.port())))
        .toList();
  }

  private static DoctorFinding missingCopies(String peer, int port) {
    return DoctorFinding.warn(
        SUBJECT,
        "no copies of adverts arrive from %s on UDP port %d, so a filter for IP protocol 112 would cause a second master"
            .formatted(peer, port),
        "allow UDP port %d in the saved firewall rules of both directors; if %s runs an older version, upgrade it"
            .formatted(port, peer));
  }

  private static boolean hasWorkingCopies(StatusReport report, VrrpInstance instance) {
    return report.vrrp().stream()
        .filter(running -> running.name().equals(instance.name()))
        .flatMap(running -> Stream.ofNullable(running.copies()))
        .anyMatch(copies ->
            copies.silent().isEmpty()
                && copies.answering().size()
                    >= Math.max(1, instance.transport().unicastPeers().size()));
  }

  private static DoctorFinding replacedByCopies(DroppingChain chain) {
    return DoctorFinding.warn(
        SUBJECT,
        chain.location()
            + " drops adverts (IP protocol 112), so failover depends on their copies on the sync"
            + " port",
        DroppingChain.permanentRemedy(List.of(chain)));
  }

  /**
   * Reports a firewall that accepts adverts only as established traffic. Such a firewall works
   * while both routers send, which hides the missing rule.
   */
  private static DoctorFinding establishedOnly(DroppingChain chain, Advert advert) {
    return DoctorFinding.fail(
        SUBJECT,
        "the firewall ("
            + chain.location()
            + ") accepts adverts (IP protocol 112) only as established traffic: "
            + (advert.incoming()
                ? "as BACKUP this router receives no adverts, so it also becomes MASTER"
                : "as MASTER this router's adverts are dropped, so the others also become MASTER"),
        DroppingChain.permanentRemedy(List.of(chain)));
  }

  private static Advert advert(
      VrrpInstance instance, @Nullable InetAddress peer, boolean incoming) {
    VrrpInstance.Transport transport = instance.transport();
    boolean ipv6 = transport.ipv6() || !(transport.multicastGroup() instanceof Inet4Address);
    InetAddress own = instance.unicast() ? transport.unicastSource() : transport.multicastSource();
    return new Advert(
        incoming,
        ipv6,
        instance.unicast(),
        instance.interfaceName(),
        incoming ? peer : own,
        !instance.unicast() ? null : incoming ? own : peer);
  }
}
