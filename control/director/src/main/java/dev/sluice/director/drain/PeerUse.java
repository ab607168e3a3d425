package dev.sluice.director.drain;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.cluster.Peers;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.ServerUse;
import dev.sluice.sync.ServerUse.Row;
import dev.sluice.sync.ServerUse.ServerId;
import dev.sluice.sync.SyncSnapshot;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What the peers report about their use of servers, by server. */
final class PeerUse {
  /** Without {@code connection_sync}. */
  static final PeerUse NONE = new PeerUse(Heard.NOTHING, _ -> true);

  private final Heard heard;
  private final List<Director> reporting = new ArrayList<>();
  private final Set<ServerId> asked = new LinkedHashSet<>();
  private final Map<RealKey, List<Row>> inOtherServices = new HashMap<>();

  /** A peer that reports. */
  record Director(String name, Map<ServerId, Row> rows) {
    @Nullable Row row(ServerId server) {
      return rows.get(server);
    }
  }

  /**
   * The part of the peers' state that matters here.
   *
   * @param reports by the peer's name and address
   * @param older peers of a version that does not report
   */
  record Heard(
      boolean shared,
      boolean catchingUp,
      Map<String, ServerUse> reports,
      List<String> unreachable,
      List<String> older) {
    static final Heard NOTHING = new Heard(false, false, Map.of(), List.of(), List.of());

    static Heard from(Peers peers) {
      Map<String, ServerUse> reports = new LinkedHashMap<>();
      var unreachable = new ArrayList<String>();
      var older = new ArrayList<String>();
      for (SyncSnapshot.Peer peer : peers.all()) {
        DirectorSummary summary = peer.summary();
        String address = Addresses.text(peer.address());
        if (summary != null && summary.use() != null) {
          reports.put(summary.name() + " (" + address + ")", summary.use());
        } else {
          (peer.taking().stage() == SyncSnapshot.Stage.APART ? unreachable : older).add(address);
        }
      }
      return new Heard(peers.runs(), peers.awaitsConnections(), reports, unreachable, older);
    }
  }

  /**
   * Indexes the reports.
   *
   * @param isHere whether this director has a service
   */
  PeerUse(Heard heard, Predicate<VirtualServer.Key> isHere) {
    this.heard = heard;
    heard
        .reports()
        .forEach((name, use) -> {
          Map<ServerId, Row> rows = new HashMap<>();
          for (Row row : use.rows()) {
            rows.put(row.id(), row);
            if (row.asks()) {
              asked.add(row.id());
            }
            if (row.serves()
                && row.admission() == ServerUse.Admission.OUT
                && !isHere.test(row.id().service())) {
              inOtherServices.computeIfAbsent(row.id().server(), _ -> new ArrayList<>()).add(row);
            }
          }
          reporting.add(new Director(name, rows));
        });
  }

  Heard heard() {
    return heard;
  }

  List<Director> reporting() {
    return reporting;
  }

  /** The servers on which peers want a report. */
  Set<ServerId> asked() {
    return asked;
  }

  /** The drains of a server in services that only peers have, as another site's address. */
  List<Row> inOtherServices(RealKey server) {
    return inOtherServices.getOrDefault(server, List.of());
  }

  /** The peers that serve a server's service, with their rows. */
  Map<String, Row> serving(ServerId server) {
    Map<String, Row> found = new LinkedHashMap<>();
    for (Director peer : reporting) {
      Row row = peer.row(server);
      if (row != null && row.serves()) {
        found.put(peer.name(), row);
      }
    }
    return found;
  }

  List<String> unreachable() {
    return heard.unreachable();
  }

  boolean isShared() {
    return heard.shared();
  }

  boolean isCatchingUp() {
    return heard.catchingUp();
  }
}
