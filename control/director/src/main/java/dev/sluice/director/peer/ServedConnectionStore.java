package dev.sluice.director.peer;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * A view of the data plane's {@link ConnectionStore} from which connection sync reads the
 * connections that it sends to the peers. It hides the connections of services that another
 * director serves, because the local entries for them are copies from that director, or are older
 * than its entries.
 *
 * <p>When this director takes over a service, {@link #table} returns a new ID, which makes all
 * peers request all connections again. The view is immutable and is created by {@code SyncScope};
 * the threading rules of the wrapped store apply.
 */
public final class ServedConnectionStore implements ConnectionStore {
  private final ConnectionStore delegate;
  private final Set<VirtualServer.Key> excludedServices;
  private final Set<VirtualServer.Key> followedServices;
  private final long takeovers;
  private final boolean handoverActive;
  private final boolean shared;
  private final Set<VirtualServer.Key> exemptServices;

  /**
   * Wraps the data plane's connections.
   *
   * @param excludedServices the services that another director serves
   * @param followedServices the services for which a peer's entries replace this director's
   * @param takeovers the number of times that this director has taken over services
   * @param handoverActive whether VIPs are moving between directors, in which case half-open
   *     connections are sent, too
   * @param shared see {@link ConnectionStore#setShared}
   * @param exemptServices the services whose connections may be withheld because the peers' {@code
   *     maglev} tables choose the same server, as in {@link ConnectionStore#scan(Set)}; ignored
   *     during a handover
   */
  public ServedConnectionStore(
      ConnectionStore delegate,
      Set<VirtualServer.Key> excludedServices,
      Set<VirtualServer.Key> followedServices,
      long takeovers,
      boolean handoverActive,
      boolean shared,
      Set<VirtualServer.Key> exemptServices) {
    this.delegate = delegate;
    this.excludedServices = excludedServices;
    this.followedServices = followedServices;
    this.takeovers = takeovers;
    this.handoverActive = handoverActive;
    this.shared = shared;
    this.exemptServices = exemptServices;
  }

  @Override
  public long table() {
    return delegate.table() + takeovers;
  }

  @Override
  public long capacity() {
    return delegate.capacity();
  }

  @Override
  public int lastEviction() {
    return delegate.lastEviction();
  }

  @Override
  public long contentsId() {
    return delegate.contentsId();
  }

  @Override
  public long stampClock() {
    return delegate.stampClock();
  }

  @Override
  public void advanceStampClock(long reading) {
    delegate.advanceStampClock(reading);
  }

  @Override
  public void tick() {
    delegate.setShared(shared);
    delegate.tick();
  }

  @Override
  public long scan() {
    return handoverActive
        ? delegate.scanForHandover(excludedServices)
        : delegate.scan(exemptServices, excludedServices);
  }

  @Override
  public long scanAgeNanos() {
    return delegate.scanAgeNanos();
  }

  @Override
  public boolean isQuiet() {
    return !handoverActive && delegate.isQuiet();
  }

  @Override
  public Page readChanges(long after, long from) {
    Page page = delegate.readChanges(after, from);
    return excludedServices.isEmpty()
        ? page
        : new Page(withoutExcluded(page.connections()), page.next());
  }

  private List<SyncedConnection> withoutExcluded(List<SyncedConnection> all) {
    return all.isEmpty()
        ? all
        : all.stream().filter(c -> !excludedServices.contains(c.server().service())).toList();
  }

  @Override
  public List<SyncedConnection> halfOpen() {
    return withoutExcluded(delegate.halfOpen());
  }

  @Override
  public boolean isInHandover() {
    return handoverActive;
  }

  @Override
  public List<SyncedConnection.Server> removedServers(long after) {
    List<SyncedConnection.Server> all = delegate.removedServers(after);
    return all.isEmpty()
        ? all
        : all.stream().filter(s -> !excludedServices.contains(s.service())).toList();
  }

  @Override
  public List<SyncedConnection> admit(
      List<SyncedConnection> connections, Predicate<SyncedConnection> ofOtherSite) {
    return delegate.admit(connections, ofOtherSite);
  }

  @Override
  public InsertResult insert(List<SyncedConnection> connections) {
    return delegate.insert(connections, followedServices);
  }

  @Override
  public List<SyncedConnection> insertSyncRecords(
      List<SyncedConnection> handshakes, LongSupplier waitedNanos) {
    return delegate.insertSyncRecords(handshakes, waitedNanos, followedServices);
  }
}
