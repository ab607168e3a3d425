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
import dev.sluice.sync.DirectorSummary.Table;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Where directors need not hear of a connection, as their {@code maglev} tables lead to its server
 * (docs/development/behavior.md#which-connections-are-synchronized). Pure.
 *
 * @param addresses those that this director announces, if it takes packets and ICMP errors of
 *     connections that it does not know. A pair shares all connections.
 */
public record SufficientTables(Set<InetAddress> addresses) {
  public static final SufficientTables NONE = new SufficientTables(Set.of());

  private static final List<LvsSetting> NEEDED =
      List.of(new LvsSetting("sloppy_tcp", 1), new LvsSetting("schedule_icmp", 1));

  public static SufficientTables of(Configuration configuration) {
    Announce announce = configuration.announce();
    return announce == null
            || configuration.global().lvs().syncDaemon() != null
            || !configuration.lvs().settings().containsAll(NEEDED)
        ? NONE
        : new SufficientTables(
            announce.addresses().stream()
                .map(Announce.Address::address)
                .collect(Collectors.toUnmodifiableSet()));
  }

  /**
   * Whether connections are to outlast their server's failed check. Directors learn of that at
   * different moments, and routers may move a connection before a different table is heard of.
   *
   * <p>{@code lost_server graceful} accepts that risk, or no cluster would skip anything. A
   * finishing server's connections are sent when it leaves the table.
   */
  public static boolean outlastChecks(VirtualServer service) {
    return service.realServers().stream().anyMatch(RealServer::inhibitOnFailure);
  }

  /** Whether every packet of a service with {@code maglev} gets to the table's server here. */
  boolean include(ServiceTable.Service service) {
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
   * The services whose table is sufficient, and the same, here and at every peer. None while a peer
   * is away: it may come back with another one.
   */
  public static Set<VirtualServer.Key> everywhere(List<TableDigest> ours, List<Peer> peers) {
    if (ours.isEmpty()) {
      return Set.of();
    }
    Map<String, TableDigest> left = new HashMap<>();
    ours.stream().filter(d -> d.told().sufficient()).forEach(d -> left.put(d.told().service(), d));
    for (Peer peer : peers) {
      DirectorSummary summary = peer.summary();
      List<Table> theirs = summary == null ? null : summary.tables();
      if (theirs == null) {
        return Set.of();
      }
      left.keySet()
          .retainAll(
              theirs.stream()
                  .filter(table -> isLike(table, left))
                  .map(Table::service)
                  .collect(Collectors.toSet()));
    }
    return left.values().stream().map(TableDigest::key).collect(Collectors.toUnmodifiableSet());
  }

  /** Why {@link #everywhere} is empty; null: it is not. */
  public static @Nullable String hindrance(List<TableDigest> ours, List<Peer> peers) {
    if (!everywhere(ours, peers).isEmpty()) {
      return null;
    }
    if (everywhere(ours, List.of()).isEmpty()) {
      return "the settings of this director require connection sync";
    }
    for (Peer peer : peers) {
      String name = Addresses.text(peer.address());
      if (peer.summary() == null) {
        return name + " is not connected";
      }
      if (everywhere(ours, List.of(peer)).isEmpty()) {
        return name + " has another maglev table, or settings that require connection sync";
      }
    }
    return "the directors have different maglev tables";
  }

  private static boolean isLike(Table theirs, Map<String, TableDigest> ours) {
    TableDigest own = ours.get(theirs.service());
    return own != null && theirs.sufficient() && theirs.table() == own.told().table();
  }
}
