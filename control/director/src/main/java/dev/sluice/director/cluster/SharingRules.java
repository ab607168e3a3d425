package dev.sluice.director.cluster;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.catalog.ServiceFlow;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Outbox;
import dev.sluice.director.port.ResetHold;
import dev.sluice.director.port.Sharing;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Decides which connections the peers get, and whether the plane may reset unknown ones. */
public final class SharingRules {
  private final AddressTable addresses;
  private final ServiceFlow services;
  private final PlaneLoader loader;
  private final Peers peers;
  private final Contest contest;
  private final MaglevTables tables;
  private final Outbox out;

  /** What {@link #elsewhere} was computed from. */
  private record Basis(long version, boolean runs, boolean changing, Set<InetAddress> lost) {}

  private @Nullable Basis basis;
  private Set<VirtualServer.Key> elsewhere = Set.of();

  /** The same with the services that have left, and whose connections are still sent. */
  private Set<VirtualServer.Key> unserved = Set.of();

  private long takeovers;
  private boolean follows;

  /** Connects the parts. */
  public SharingRules(
      AddressTable addresses,
      ServiceFlow services,
      PlaneLoader loader,
      Peers peers,
      Contest contest,
      MaglevTables tables,
      Outbox out) {
    this.addresses = addresses;
    this.services = services;
    this.loader = loader;
    this.peers = peers;
    this.contest = contest;
    this.tables = tables;
    this.out = out;
  }

  /**
   * While addresses change hands, every director shares even connections of this moment, of
   * addresses that have just gone as well, and none resets one that it does not know yet.
   *
   * @param handsOver whether this director has begun such a change
   * @param triesServers whether a new master has yet to find out which servers are up
   */
  public void reconcile(boolean handsOver, boolean triesServers) {
    follows = peers.anyHandsOver();
    boolean changing = handsOver || follows;
    var next = new Basis(services.version(), peers.runs(), changing, contest.lost());
    if (!next.equals(basis)) {
      basis = next;
      findElsewhere(changing);
    }
    out.set(
        new Effect.Share(
            new Sharing(elsewhere, takeovers, changing, tables.sufficient(), !loader.isWanted())));
    boolean armed = !peers.syncWait().isZero();
    boolean held = triesServers || (peers.runs() && (changing || contest.awaitsLoser()));
    out.set(new Effect.HoldResets(new ResetHold(held, armed, contest.count())));
  }

  private void findElsewhere(boolean changing) {
    Set<VirtualServer.Key> now = new HashSet<>();
    Set<VirtualServer.Key> away = new HashSet<>();
    if (peers.runs()) {
      services
          .inForce()
          .services()
          .forEach(service -> {
            VirtualServer.Key key = service.key();
            if (addresses.isElsewhere(key)) {
              away.add(key);
              boolean leaving =
                  !Collections.disjoint(contest.lost(), addresses.of(key))
                      || (changing && !elsewhere.contains(key));
              if (!leaving) {
                now.add(key);
              }
            }
          });
    }
    // A service may return while it still counts as leaving. Only a takeover passes on the
    // connections that another master has sent here meanwhile.
    takeovers += now.containsAll(elsewhere) && away.containsAll(unserved) ? 0 : 1;
    unserved = away;
    if (!now.equals(elsewhere)) {
      elsewhere = now;
    }
  }

  /** Whether this director does its part for a peer that hands addresses over. */
  public boolean follows() {
    return follows;
  }
}
