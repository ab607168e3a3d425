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

/** Whether this machine's firewall lets VRRP's adverts pass, in and out. */
public final class AdvertsCheck {
  private static final String SUBJECT = "adverts";

  private AdvertsCheck() {}

  /**
   * Judges by the firewall's rules.
   *
   * @param report of the running daemon, which may know of a second master; null: none runs
   * @param configuration null: none was named
   * @param firewall {@link DroppingChain#read}
   */
  public static List<Finding> examine(
      @Nullable StatusReport report,
      @Nullable Configuration configuration,
      Function<Advert, @Nullable List<DroppingChain>> firewall) {
    if (configuration == null || configuration.vrrpInstances().isEmpty()) {
      return List.of();
    }
    // The value says whether copies replace these adverts, for all instances that have them.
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
    Set<Finding> found = new LinkedHashSet<>();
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
              Finding.fail(
                  SUBJECT,
                  chain.place()
                      + (advert.incoming()
                          ? " drops the other routers' adverts (IP protocol 112), so this router also"
                              + " becomes MASTER"
                          : " drops our adverts (IP protocol 112), so the other routers also become MASTER"),
                  DroppingChain.permanentRemedy(List.of(chain))));
        }
      }
      if (advert.unicast() && chains != null && chains.stream().anyMatch(c -> !c.certain())) {
        List<DroppingChain> atFirst = firewall.apply(advert.withoutAnswer());
        for (DroppingChain chain : atFirst == null ? List.<DroppingChain>of() : atFirst) {
          if (chain.certain() && !chains.contains(chain)) {
            found.add(copied ? replacedByCopies(chain) : establishedOnly(chain, advert));
          }
        }
      }
    }
    if (passes) {
      found.add(Finding.ok(SUBJECT, "this machine's firewall lets them pass"));
    }
    if (report != null) {
      found.addAll(missingCopies(report));
    }
    return new ArrayList<>(found);
  }

  /** Peers that are in sync over TCP but exchange no copies. Other peers have their own problem. */
  private static List<Finding> missingCopies(StatusReport report) {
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

  private static Finding missingCopies(String peer, int port) {
    return Finding.warn(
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

  private static Finding replacedByCopies(DroppingChain chain) {
    return Finding.warn(
        SUBJECT,
        chain.place()
            + " drops adverts (IP protocol 112), so failover depends on their copies on the sync"
            + " port",
        DroppingChain.permanentRemedy(List.of(chain)));
  }

  /** Such a firewall works while both routers send, which hides the missing rule. */
  private static Finding establishedOnly(DroppingChain chain, Advert advert) {
    return Finding.fail(
        SUBJECT,
        "the firewall ("
            + chain.place()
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
