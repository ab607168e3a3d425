package dev.sluice.sim.plane;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.scheduler.Scheduler;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.lvs.scheduler.ServerOrder;
import dev.sluice.lvs.scheduler.SlotTable;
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
 * A service's scheduler. Those that take turns or hash choose as the eBPF plane does; all others
 * choose as {@code wlc}.
 */
final class ServerPicker {
  private static final int MOST_CACHED = 2048;

  /** Filling a table takes longer than most of a run. They never change, so runs share them. */
  private static final Map<List<ServerOrder.Server<RealKey>>, int[]> MAGLEV_TABLES =
      new ConcurrentHashMap<>();

  private static final Comparator<ServerOrder.Server<RealKey>> BY_ADDRESS =
      Comparator.comparing(
              (ServerOrder.Server<RealKey> s) -> s.key().address().getAddress(),
              Arrays::compareUnsigned)
          .thenComparingInt(s -> s.key().port());

  private final Service service;
  private final Scheduling scheduling;
  private final SchedulerKind kind;
  private ServerOrder<RealKey> order;

  /** The servers that the slots number, and the slots; null until the next pick needs them. */
  private List<ServerOrder.Server<RealKey>> hashed = List.of();

  private int @Nullable [] slots;

  ServerPicker(Service service, Scheduling scheduling, List<ServerOrder.Server<RealKey>> servers) {
    this.service = service;
    this.scheduling = scheduling;
    kind = SchedulerKind.named(scheduling.name()).orElse(SchedulerKind.WLC);
    order = ServerOrder.of(kind, servers);
  }

  boolean hashes() {
    return kind.family() == SchedulerKind.Family.HASH;
  }

  List<ServerOrder.Server<RealKey>> servers() {
    return order.servers();
  }

  void add(RealKey key, int weight) {
    reorder(order.add(key, weight, 0));
  }

  void edit(RealKey key, int weight) {
    reorder(order.edit(key, weight));
  }

  void remove(RealKey key) {
    reorder(order.remove(key));
  }

  private void reorder(ServerOrder<RealKey> next) {
    order = next;
    slots = null;
  }

  /** The server of a new connection; null: none takes it. */
  @Nullable Server pick(Flow flow, ConnectionTable table) {
    return pick(flow, table, List.of());
  }

  /** The same, but none of these. */
  @Nullable Server pick(Flow flow, ConnectionTable table, List<Server> except) {
    Predicate<Server> usable =
        server ->
            !except.contains(server)
                && server.takesClients(
                    server.real.upperThreshold() == 0 ? 0 : table.count(server, _ -> true));
    if (order.servers().stream().map(this::server).noneMatch(usable)) {
      return null;
    }
    return switch (kind.family()) {
      case TURN -> inTurn(usable);
      case HASH -> byHash(flow, usable, !except.isEmpty());
      case LEAST, DRAW ->
          order.servers().stream()
              .map(this::server)
              .filter(usable)
              .min(
                  Comparator.comparingDouble(
                      s -> (double) table.count(s, ConnectionState::active) / s.real.weight()))
              .orElse(null);
    };
  }

  private @Nullable Server inTurn(Predicate<Server> usable) {
    while (order instanceof Scheduler<RealKey> scheduler) {
      Scheduler.Pick<RealKey> pick = scheduler.pick();
      order = pick.next();
      Server server = service.servers.get(pick.key());
      if (server == null || usable.test(server)) {
        return server;
      }
    }
    return null;
  }

  private @Nullable Server byHash(Flow flow, Predicate<Server> usable, boolean moves) {
    int[] table = slots();
    int first = slot(flow, 0);
    Server server = server(hashed.get(table[first]));
    if (usable.test(server)) {
      return server;
    }
    if (!moves
        && !scheduling.fallback()
        && kind != SchedulerKind.MAGLEV
        && server.real.lost() == ServiceTable.Lost.NO) {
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

  /** Whether a {@code maglev} table has this server for the client. */
  boolean isInTable(Flow flow, Server server) {
    return kind == SchedulerKind.MAGLEV
        && slots().length > 0
        && hashed.get(slots()[slot(flow, 0)]).key().equals(server.real.key());
  }

  private int slot(Flow flow, int offset) {
    int value = kind == SchedulerKind.DH ? fold(service.key.address()) : flow.folded();
    value += scheduling.port() ? flow.port() : 0;
    return kind == SchedulerKind.MH || kind == SchedulerKind.MAGLEV
        ? SlotTable.maglevSlot(value + offset)
        : (offset + ((value * 0x61c88647) >>> 24)) % SlotTable.SMALL;
  }

  private int[] slots() {
    if (slots == null) {
      hashed = order.servers();
      if (kind == SchedulerKind.MAGLEV) {
        hashed = hashed.stream().filter(s -> s.weight() > 0).sorted(BY_ADDRESS).toList();
        if (MAGLEV_TABLES.size() > MOST_CACHED) {
          MAGLEV_TABLES.clear();
        }
        slots =
            MAGLEV_TABLES.computeIfAbsent(hashed, s -> SlotTable.evenMaglev(s, ServerPicker::seed));
      } else if (kind == SchedulerKind.MH) {
        hashed =
            hashed.stream()
                .map(s -> new ServerOrder.Server<>(s.key(), server(s).lastWeight))
                .toList();
        slots = SlotTable.maglev(hashed, ServerPicker::seed);
      } else {
        slots =
            kind == SchedulerKind.SH
                ? SlotTable.sourceHash(hashed)
                : SlotTable.destinationHash(hashed);
      }
    }
    return slots;
  }

  private Server server(ServerOrder.Server<RealKey> listed) {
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
