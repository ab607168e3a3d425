package dev.sluice.plane.xdp.transfer;

import dev.sluice.lvs.connection.SharedConnection.Server;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Remembers at which look servers were found removed. Of one thread but for {@link #mayBeMore}. */
final class RemovedServers {
  private static final int MOST = 1_000;

  private final Deque<Removal> found = new ArrayDeque<>();
  private final AtomicBoolean changed = new AtomicBoolean();

  /** By their numbers, as of the last look. */
  private BitSet gone = new BitSet();

  /** The names of the last look. The servers of a removed service have none in later ones. */
  private IntFunction<@Nullable Server> formerNames = _ -> null;

  private record Removal(long look, Server server) {}

  /** The services have changed. */
  void mayBeMore() {
    changed.set(true);
  }

  /**
   * Notes which servers were removed since the look before.
   *
   * @param limit above their numbers
   * @param current gives a snapshot of the servers' names by number; null: a server has none
   */
  void look(
      long look,
      int limit,
      IntPredicate isRemoved,
      Supplier<IntFunction<@Nullable Server>> current) {
    if (!changed.getAndSet(false)) {
      return;
    }
    IntFunction<@Nullable Server> names = current.get();
    var now = new BitSet();
    for (int real = 1; real < limit; real++) {
      if (isRemoved.test(real)) {
        now.set(real);
        Server server = gone.get(real) ? null : nameOf(real, names);
        if (server != null) {
          found.add(new Removal(look, server));
        }
      }
    }
    gone = now;
    formerNames = names;
    while (found.size() > MOST) {
      found.removeFirst();
    }
  }

  private @Nullable Server nameOf(int real, IntFunction<@Nullable Server> names) {
    Server server = names.apply(real);
    return server != null ? server : formerNames.apply(real);
  }

  /** Servers found removed after a look; after 0 none. */
  List<Server> after(long look) {
    return look == 0
        ? List.of()
        : found.stream().filter(r -> r.look() > look).map(Removal::server).toList();
  }
}
