package dev.sluice.sync;

import java.net.InetAddress;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a director tells the others of itself: VRRP's backups say nothing.
 *
 * @param name its host name
 * @param handsOver it is about to give addresses to another director, or to take some: for as long
 *     as it says so, both share even connections of this moment
 * @param follows it does its part of that for another one
 * @param routers its VRRP instances
 * @param announced the addresses that it announces to routers, and not as a last resort
 * @param tables its services with {@code maglev}; null: it does not say, or has no table yet
 * @param site its own; null: it has none
 * @param orders what it knows of drained sites
 * @param health what it can serve; null: it is of a version that cannot tell
 * @param handover why it moves VRRP instances; null: it moves none, or does not say
 * @param use of drained servers; null: it is of a version that cannot tell
 * @param standing null: likewise
 * @param report its version, Trouble and services; null: it is of a version that cannot tell
 * @param changes those of {@code share_changes}; null: it is of a version without them
 */
public record DirectorSummary(
    String name,
    boolean handsOver,
    boolean follows,
    List<Router> routers,
    Set<InetAddress> announced,
    @Nullable List<Table> tables,
    @Nullable String site,
    SiteOrders orders,
    @Nullable ServiceHealth health,
    @Nullable HandoverNotice handover,
    @Nullable ServerUse use,
    @Nullable DrainStanding standing,
    @Nullable PeerReport report,
    @Nullable SharedChanges changes) {
  /** The most tables that are told of. */
  public static final int MOST_TABLES = 1 << 14;

  /** The most virtual addresses of an instance that are named. */
  public static final int MOST_ADDRESSES = 8;

  public DirectorSummary {
    routers = List.copyOf(routers);
    announced =
        announced.size() <= 1
            ? Set.copyOf(announced)
            : Collections.unmodifiableSet(new LinkedHashSet<>(announced));
    tables = tables == null ? null : List.copyOf(tables);
  }

  /** Of a director that moves no instances. */
  public DirectorSummary(
      String name,
      boolean handsOver,
      boolean follows,
      List<Router> routers,
      Set<InetAddress> announced,
      @Nullable List<Table> tables,
      @Nullable String site,
      SiteOrders orders,
      @Nullable ServiceHealth health) {
    this(
        name, handsOver, follows, routers, announced, tables, site, orders, health, null, null,
        null, null, null);
  }

  /** Of a director that does not report its health. */
  public DirectorSummary(
      String name,
      boolean handsOver,
      boolean follows,
      List<Router> routers,
      Set<InetAddress> announced,
      @Nullable List<Table> tables,
      @Nullable String site,
      SiteOrders orders) {
    this(name, handsOver, follows, routers, announced, tables, site, orders, null);
  }

  /** Of a director that has VRRP instances alone to tell of. */
  public DirectorSummary(String name, boolean handsOver, boolean follows, List<Router> routers) {
    this(name, handsOver, follows, routers, Set.of(), null, null, SiteOrders.NONE);
  }

  /**
   * Digests of what {@code maglev} chooses a service's servers by.
   *
   * @param service as {@code 192.0.2.10:80/tcp}
   * @param table of the servers that take clients, their weights and the flags: where this is
   *     equal, each client gets the same server
   * @param configured the same of all servers, as they are configured
   * @param living of the servers that take clients, without weights
   * @param count the number of these
   * @param checked whether its checks run: else it does not know which servers live
   * @param sufficient whether the director serves a connection by this table, without having heard
   *     of it
   */
  public record Table(
      String service,
      long table,
      long configured,
      long living,
      int count,
      boolean checked,
      boolean sufficient) {}

  /** The state of an instance. */
  public enum State {
    INIT,
    BACKUP,
    MASTER,
    FAULT
  }

  /**
   * An instance. Its name may be another one on each director.
   *
   * @param id virtual_router_id
   * @param priority the effective one
   * @param addresses the first of its virtual addresses, in the order of their bytes
   * @param fullPriority the one that it has while no tracker lowers it; 0: it does not say
   */
  public record Router(
      int id, State state, int priority, List<InetAddress> addresses, int fullPriority) {
    public Router {
      addresses = List.copyOf(addresses);
    }

    /** Of a version that does not say its full priority. */
    public Router(int id, State state, int priority, List<InetAddress> addresses) {
      this(id, state, priority, addresses, 0);
    }

    /** Whether another director's instance is the same virtual router. */
    public boolean isSame(Router other) {
      return id == other.id
          && (addresses.isEmpty()
              ? other.addresses.isEmpty()
              : addresses.stream().anyMatch(other.addresses::contains));
    }
  }
}
