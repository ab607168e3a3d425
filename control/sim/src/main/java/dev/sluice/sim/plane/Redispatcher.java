package dev.sluice.sim.plane;

import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.ServiceTable.Lost;
import dev.sluice.lvs.scheduler.SchedulerKind;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code redispatch}: moves handshakes that fail, and reports their servers. */
final class Redispatcher {
  private static final int MOST_TRIES = 3;
  private static final int SUSPICIOUS = 2;
  private static final long REPEATED_NANOS = 250_000_000;

  private final ConnectionTable table;
  private final Consumer<Entry> onPacket;
  Consumer<PlaneEvent> listener = _ -> {};

  Redispatcher(ConnectionTable table, Consumer<Entry> onPacket) {
    this.table = table;
    this.onPacket = onPacket;
  }

  /** A SYN has gone to the entry's server, after these others. */
  void onSyn(Entry entry, List<Server> before) {
    entry.tried = Stream.concat(before.stream(), Stream.of(entry.server)).toList();
    if (!before.isEmpty() && before.getLast() != entry.server) {
      listener.accept(
          new PlaneEvent.Redispatched(entry.server.service.key, before.getLast().real.key(), 1));
    }
    if (++entry.server.unanswered >= SUSPICIOUS) {
      report(entry.server);
    }
  }

  /** The verdict on a repeated SYN that leaves a server which is still in use; null: it stays. */
  @Nullable Verdict onRepeatedSyn(Entry entry, long now) {
    Server server = entry.server;
    boolean moves =
        server.real.method().translates()
            && !server.removed
            && server.real.lost() == Lost.NO
            && !isPersistent(entry)
            && !prefersServer(server.service)
            && now - entry.seen >= REPEATED_NANOS;
    return moves ? move(entry, now) : null;
  }

  /** The verdict on a server's reset of a SYN. */
  Verdict onRefusal(Entry entry, long now) {
    report(entry.server);
    if (isPersistent(entry) && entry.tried.size() < MOST_TRIES) {
      return new Verdict.Dropped();
    }
    boolean waits =
        entry.server.service.applied.features().mayRecover()
            && entry.server.real.lost() == Lost.NO
            && entry.tried.size() == 1;
    return Objects.requireNonNullElse(
        move(entry, now), waits ? new Verdict.Dropped() : new Verdict.Reset());
  }

  private @Nullable Verdict move(Entry entry, long now) {
    Server next =
        entry.tried.isEmpty() || entry.tried.size() >= MOST_TRIES
            ? null
            : entry.server.service.picker().pick(entry.flow, table, entry.tried);
    if (next == null) {
      return null;
    }
    Entry moved = table.put(entry.flow, next, entry.state, now);
    next.opened++;
    next.packets++;
    onSyn(moved, entry.tried);
    onPacket.accept(moved);
    return new Verdict.Forwarded(next.real.key());
  }

  private static boolean isPersistent(Entry entry) {
    return entry.server.service.applied.persistence().timeoutSeconds() > 0;
  }

  private static boolean prefersServer(Service service) {
    return SchedulerKind.named(service.applied.scheduler())
        .filter(SchedulerKind::prefersServer)
        .isPresent();
  }

  private void report(Server server) {
    listener.accept(new PlaneEvent.HandshakesFailed(server.service.key, server.real.key()));
  }
}
