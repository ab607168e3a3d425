package dev.sluice.sim.plane;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.scheduler.HashSchedulerTable;
import dev.sluice.lvs.scheduler.Scheduler;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.lvs.scheduler.SchedulerServerOrder;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The scheduler of one service in the simulated data plane, which picks the real server for a new
 * connection. Round-robin and hashing schedulers choose exactly as the eBPF plane does. All other
 * schedulers are approximated by weighted least connections ({@code wlc}).
 */
final class ServerPicker {
  private static final int MAX_CACHED_TABLES = 2048;

  /**
   * A cache of Maglev tables that all runs share. Filling a table takes longer than most of a run,
   * and a filled table never changes.
   */
  private static final Map<List<SchedulerServerOrder.Server<RealKey>>, int[]> MAGLEV_TABLES =
      new ConcurrentHashMap<>();

  private static final Comparator<SchedulerServerOrder.Server<RealKey>> BY_ADDRESS =
      Comparator.comparing(
              (SchedulerServerOrder.Server<RealKey> s) -> s.key().address().getAddress(),
              Arrays::compareUnsigned)
          .thenComparingInt(s -> s.key().port());

  private final MemoryVirtualService service;
  private final Scheduling scheduling;
  private final SchedulerKind kind;
  private SchedulerServerOrder<RealKey> order;

  /**
   * The servers to which the values in {@code slots} refer. The slots are null until the next pick
   * needs them.
   */
  private List<SchedulerServerOrder.Server<RealKey>> hashed = List.of();

  private int @Nullable [] slots;

  ServerPicker(
      MemoryVirtualService service,
      Scheduling scheduling,
      List<SchedulerServerOrder.Server<RealKey>> servers) {
    this.service = service;
    this.scheduling = scheduling;
    kind = SchedulerKind.named(scheduling.name()).orElse(SchedulerKind.WLC);
    order = SchedulerServerOrder.of(kind, servers);
  }

  boolean hashes() {
    return kind.family() == SchedulerKind.Family.HASH;
  }

  List<SchedulerServerOrder.Server<RealKey>> servers() {
    return order.servers();
  }

  void add(RealKey key, int weight) {
    reorder(order.add(key, weight, 0));
  }

  void edit(RealKey key, int weight) {
    reorder(order.withWeight(key, weight));
  }

  void remove(RealKey key) {
    reorder(order.remove(key));
  }

  private void reorder(SchedulerServerOrder<RealKey> next) {
    order = next;
    slots = null;
  }

  /** Picks the server for a new connection. Returns null if no server can take it. */
  @Nullable MemoryRealServer pick(MemoryFlowKey flow, MemoryConnectionTable table) {
    return pick(flow, table, List.of());
  }

  /** Picks a server that is not in {@code except}. Returns null if there is none. */
  @Nullable MemoryRealServer pick(
      MemoryFlowKey flow, MemoryConnectionTable table, List<MemoryRealServer> except) {
    Predicate<MemoryRealServer> usable =
        server ->
            !except.contains(server)
                && server.takesClients(
                    server.real.upperThreshold() == 0 ? 0 : table.count(server, _ -> true));
    if (order.servers().stream().map(this::server).noneMatch(usable)) {
      return null;
    }
    return switch (kind.family()) {
      case ROTATION -> pickRoundRobin(usable);
      case HASH -> byHash(flow, usable, !except.isEmpty());
      case LOAD, RANDOM ->
          order.servers().stream()
              .map(this::server)
              .filter(usable)
              .min(
                  Comparator.comparingDouble(
                      s -> (double) table.count(s, ConnectionState::active) / s.real.weight()))
              .orElse(null);
    };
  }

  private @Nullable MemoryRealServer pickRoundRobin(Predicate<MemoryRealServer> usable) {
    while (order instanceof Scheduler<RealKey> scheduler) {
      Scheduler.Pick<RealKey> pick = scheduler.pick();
      order = pick.next();
      MemoryRealServer server = service.servers.get(pick.key());
      if (server == null || usable.test(server)) {
        return server;
      }
    }
    return null;
  }

  private @Nullable MemoryRealServer byHash(
      MemoryFlowKey flow, Predicate<MemoryRealServer> usable, boolean moves) {
    int[] table = slots();
    int first = slot(flow, 0);
    MemoryRealServer server = server(hashed.get(table[first]));
    if (usable.test(server)) {
      return server;
    }
    if (!moves
        && !scheduling.fallback()
        && kind != SchedulerKind.MAGLEV
        && server.real.exclusion() == ServiceTable.Exclusion.NONE) {
      return null;
    }
    for (int attempt = 0; attempt < table.length; attempt++) {
      server = server(hashed.get(table[slot(flow, (attempt + first) % table.length)]));
      if (usable.test(server)) {
        return server;
      }
    }
    return null;
  }

  /**
   * Returns whether the scheduler is {@code maglev} and its table maps the client to this server.
   */
  boolean isInTable(MemoryFlowKey flow, MemoryRealServer server) {
    return kind == SchedulerKind.MAGLEV
        && slots().length > 0
        && hashed.get(slots()[slot(flow, 0)]).key().equals(server.real.key());
  }

  /**
   * Returns the slot of the hash table for a flow. The {@code sh} and {@code dh} schedulers use the
   * kernel's multiplicative hash with the golden ratio constant.
   */
  private int slot(MemoryFlowKey flow, int offset) {
    int value = kind == SchedulerKind.DH ? fold(service.key.address()) : flow.folded();
    value += scheduling.port() ? flow.port() : 0;
    return kind == SchedulerKind.MH || kind == SchedulerKind.MAGLEV
        ? HashSchedulerTable.maglevSlot(value + offset)
        : (offset + ((value * 0x61c88647) >>> 24)) % HashSchedulerTable.SH_DH_SLOTS;
  }

  private int[] slots() {
    if (slots == null) {
      hashed = order.servers();
      if (kind == SchedulerKind.MAGLEV) {
        hashed = hashed.stream().filter(s -> s.weight() > 0).sorted(BY_ADDRESS).toList();
        if (MAGLEV_TABLES.size() > MAX_CACHED_TABLES) {
          MAGLEV_TABLES.clear();
        }
        slots =
            MAGLEV_TABLES.computeIfAbsent(
                hashed, s -> HashSchedulerTable.evenMaglev(s, ServerPicker::seed));
      } else if (kind == SchedulerKind.MH) {
        hashed =
            hashed.stream()
                .map(s -> new SchedulerServerOrder.Server<>(s.key(), server(s).lastWeight))
                .toList();
        slots = HashSchedulerTable.maglev(hashed, ServerPicker::seed);
      } else {
        slots =
            kind == SchedulerKind.SH
                ? HashSchedulerTable.sourceHash(hashed)
                : HashSchedulerTable.destinationHash(hashed);
      }
    }
    return slots;
  }

  private MemoryRealServer server(SchedulerServerOrder.Server<RealKey> listed) {
    return Objects.requireNonNull(service.servers.get(listed.key()));
  }

  private static int seed(RealKey server) {
    return fold(server.address()) + server.port();
  }

  private static int fold(InetAddress address) {
    int folded = 0;
    for (var words = ByteBuffer.wrap(address.getAddress()); words.hasRemaining(); ) {
      folded ^= words.getInt();
    }
    return folded;
  }
}
