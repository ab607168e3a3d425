package dev.sluice.director.peer;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.MaglevSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The rules for exempting services from connection sync. If all directors have the same {@code
 * maglev} hash table, a director can forward a connection that it has never seen, because its table
 * selects the same server. All methods are pure functions.
 *
 * <p>Only VIPs that are announced to routers qualify; a VRRP pair synchronizes all connections.
 *
 * @param addresses the addresses that this director announces. The set is empty if {@code
 *     lvs_sync_daemon} is configured, or unless {@code sloppy_tcp} and {@code schedule_icmp} make
 *     the data plane forward packets and ICMP errors of unknown connections.
 */
public record MaglevSyncExemption(Set<InetAddress> addresses) {
  public static final MaglevSyncExemption NONE = new MaglevSyncExemption(Set.of());

  private static final List<LvsSetting> REQUIRED_SETTINGS =
      List.of(new LvsSetting("sloppy_tcp", 1), new LvsSetting("schedule_icmp", 1));

  public static MaglevSyncExemption of(Configuration configuration) {
    Announce announce = configuration.announce();
    return announce == null
            || configuration.global().lvs().syncDaemon() != null
            || !configuration.lvs().settings().containsAll(REQUIRED_SETTINGS)
        ? NONE
        : new MaglevSyncExemption(
            announce.addresses().stream()
                .map(Announce.Address::address)
                .collect(Collectors.toUnmodifiableSet()));
  }

  /**
   * Returns whether a service's connections must survive a failed check of their server ({@code
   * inhibit_on_failure}), which rules out the exemption. Directors detect the failure at different
   * times. If routers move a connection to a director that has already taken the server out of its
   * table, that director picks another server, and the connection breaks. This can happen before
   * the directors learn that their tables differ.
   *
   * <p>{@code lost_server graceful} accepts that risk, because otherwise no cluster would exempt
   * anything. The connections of a server that is finishing them are sent when the server leaves
   * the table.
   */
  public static boolean keepsConnectionsAfterFailure(VirtualServer service) {
    return service.realServers().stream().anyMatch(RealServer::inhibitOnFailure);
  }

  /**
   * Returns whether every packet of a {@code maglev} service reaches the table's server here, even
   * without a connection entry. That excludes SCTP, persistence, connection limits, the SYN proxy
   * and NAT.
   */
  boolean qualifies(ServiceTable.Service service) {
    return addresses.contains(service.key().address())
        && service.key().protocol() != Protocol.SCTP
        && service.persistence().timeoutSeconds() == 0
        && service.features().newConnections() == 0
        && service.features().newConnectionsPerClient() == 0
        && service.features().synProxy().equals(SynProxy.OFF)
        && service.reals().stream()
            .allMatch(real -> real.upperThreshold() == 0 && !real.method().translates());
  }

  /**
   * Returns the services that qualify here and at every peer, and have the same table everywhere.
   * The set is empty while any peer is disconnected, because that peer may come back with a
   * different table.
   */
  public static Set<VirtualServer.Key> exemptServices(
      List<MaglevDigest> localDigests, List<Peer> peers) {
    if (localDigests.isEmpty()) {
      return Set.of();
    }
    Map<String, MaglevDigest> candidates = new HashMap<>();
    localDigests.stream()
        // A table is sufficient if its director can serve the service's connections from the table
        // alone.
        .filter(d -> d.summary().sufficient())
        .forEach(d -> candidates.put(d.summary().service(), d));
    for (Peer peer : peers) {
      DirectorSummary summary = peer.summary();
      List<MaglevSummary> peerTables = summary == null ? null : summary.tables();
      if (peerTables == null) {
        return Set.of();
      }
      candidates
          .keySet()
          .retainAll(
              peerTables.stream()
                  .filter(table -> matchesLocal(table, candidates))
                  .map(MaglevSummary::service)
                  .collect(Collectors.toSet()));
    }
    return candidates.values().stream()
        .map(MaglevDigest::key)
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns why {@link #exemptServices} is empty, or null if it is not empty. */
  public static @Nullable String findBlocker(List<MaglevDigest> localDigests, List<Peer> peers) {
    if (!exemptServices(localDigests, peers).isEmpty()) {
      return null;
    }
    if (exemptServices(localDigests, List.of()).isEmpty()) {
      return "the settings of this director require connection sync";
    }
    for (Peer peer : peers) {
      String name = Addresses.text(peer.address());
      if (peer.summary() == null) {
        return name + " is not connected";
      }
      if (exemptServices(localDigests, List.of(peer)).isEmpty()) {
        return name + " has another maglev table, or settings that require connection sync";
      }
    }
    return "the directors have different maglev tables";
  }

  private static boolean matchesLocal(
      MaglevSummary peerTable, Map<String, MaglevDigest> localDigests) {
    MaglevDigest localDigest = localDigests.get(peerTable.service());
    return localDigest != null
        && peerTable.sufficient()
        && peerTable.tableDigest() == localDigest.summary().tableDigest();
  }
}
