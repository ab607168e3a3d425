package dev.sluice.director.peer;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import java.util.List;
import java.util.Set;

/**
 * A plane's connections without those of services that another director serves: the knowledge about
 * them here comes from that director, or is older. When an address comes into force here, the table
 * gets another number, so that all peers ask for everything again.
 */
public final class ServedConnections implements ConnectionStore {
  private final ConnectionStore of;
  private final Set<VirtualServer.Key> elsewhere;
  private final long takeovers;
  private final boolean changing;
  private final Set<VirtualServer.Key> byTable;

  /**
   * Wraps a plane's connections.
   *
   * @param elsewhere services that another director serves
   * @param takeovers the number of times that services came into force here
   * @param changing whether addresses change hands, so that connections count that only begin
   * @param byTable as for {@link ConnectionStore#look(Set)}, unless addresses change hands
   */
  public ServedConnections(
      ConnectionStore of,
      Set<VirtualServer.Key> elsewhere,
      long takeovers,
      boolean changing,
      Set<VirtualServer.Key> byTable) {
    this.of = of;
    this.elsewhere = elsewhere;
    this.takeovers = takeovers;
    this.changing = changing;
    this.byTable = changing ? Set.of() : byTable;
  }

  @Override
  public long table() {
    return of.table() + takeovers;
  }

  @Override
  public long slots() {
    return of.slots();
  }

  @Override
  public int lastEviction() {
    return of.lastEviction();
  }

  @Override
  public long holding() {
    return of.holding();
  }

  @Override
  public long look() {
    return of.look(byTable, elsewhere);
  }

  @Override
  public boolean isQuiet() {
    return !changing && of.isQuiet();
  }

  @Override
  public Page changed(long after, long from) {
    Page page = of.changed(after, from);
    return elsewhere.isEmpty() ? page : new Page(ours(page.connections()), page.next());
  }

  private List<SharedConnection> ours(List<SharedConnection> all) {
    return all.isEmpty()
        ? all
        : all.stream().filter(c -> !elsewhere.contains(c.server().service())).toList();
  }

  @Override
  public List<SharedConnection> halfOpen() {
    return changing ? ours(of.ownHalfOpen()) : List.of();
  }

  @Override
  public List<SharedConnection.Server> removed(long after) {
    List<SharedConnection.Server> all = of.removed(after);
    return all.isEmpty()
        ? all
        : all.stream().filter(s -> !elsewhere.contains(s.service())).toList();
  }

  @Override
  public Entered enter(List<SharedConnection> connections) {
    return of.enter(connections, elsewhere);
  }

  @Override
  public List<SharedConnection> enterRecords(List<SharedConnection> handshakes) {
    return of.enterRecords(handshakes, elsewhere);
  }
}
