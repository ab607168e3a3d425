package dev.sluice.daemon.vrrp;

import dev.sluice.config.model.Configuration;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.TcpSockets;
import dev.sluice.linux.netlink.TcpSockets.Connection;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.vrrp.ConnectionReset;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Counts and resets the TCP connections that end on this machine at the VIP of a tracked program.
 * They cannot follow the VIP, and a client that only receives would wait for its own timeout.
 */
public final class StrandedConnections implements ConnectionReset {
  /** The successor announces the VIP after its first advert. Clients must not retry before. */
  private static final long ANNOUNCEMENT_NANOS = 20_000_000L;

  /** A further pass finds the clients that connected during the one before. */
  private static final int MAX_PASSES = 3;

  private static final long AWAIT_MILLIS = 1_500;

  private final BiConsumer<String, String> warnings;
  private final ThreadPoolExecutor thread =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().name("connection-reset").daemon().factory());

  /** What the resets have found since the last {@link #count}. */
  private final Map<InetAddress, Long> lastBroken = new ConcurrentHashMap<>();

  private final PredatingConnections predating = new PredatingConnections(thread);
  private volatile ProgramAddresses addresses = ProgramAddresses.NONE;

  /**
   * The connections at some moment.
   *
   * @param byAddress their number at each VIP; empty if the kernel does not list its sockets
   * @param resettable whether the kernel can reset them
   */
  public record Count(Map<InetAddress, Long> byAddress, boolean resettable) {}

  /** {@code warnings} gets an instance's name and a line for the log. */
  StrandedConnections(BiConsumer<String, String> warnings) {
    this.warnings = warnings;
  }

  void configure(Configuration file) {
    ProgramAddresses next = addresses.next(file);
    // A thread that VRRP started would inherit its real-time priority.
    boolean first = !next.all().isEmpty() && thread.prestartCoreThread();
    predating.configure(addresses, file);
    addresses = next;
    if (first) {
      // This also loads the classes and the kernel's module before a failover needs them.
      thread.execute(() -> {
        if (!count().resettable()) {
          warnings.accept(
              "",
              "this kernel cannot reset connections (CONFIG_INET_DIAG_DESTROY): when the VIP of a"
                  + " tracked program moves, its downloads hang until the clients give up");
        }
      });
    }
  }

  /** Takes the table that the plane has just got. */
  public void onTable(ServiceTable table) {
    predating.onTable(table);
  }

  /** The VIPs of those of these instances that track a program. */
  public Set<InetAddress> addressesOf(List<String> instances) {
    return addresses.of(instances);
  }

  /** Counts the connections that would be stranded now. It reads the whole socket table. */
  public Count count() {
    lastBroken.clear();
    Set<InetAddress> vips = addresses.all();
    if (vips.isEmpty()) {
      return new Count(Map.of(), false);
    }
    try (TcpSockets sockets = TcpSockets.open()) {
      return new Count(tally(vips, find(sockets, vips)), sockets.canReset());
    } catch (SyscallException _) {
      return new Count(Map.of(), false);
    }
  }

  /** Waits for the resets that have begun, and updates an earlier count with what they found. */
  public Count afterResets(Count before) {
    CompletableFuture.runAsync(() -> {}, thread)
        .completeOnTimeout(null, AWAIT_MILLIS, TimeUnit.MILLISECONDS)
        .join();
    Map<InetAddress, Long> found = new HashMap<>(before.byAddress());
    found.putAll(lastBroken);
    return new Count(found, before.resettable());
  }

  @Override
  public boolean appliesTo(InetAddress address) {
    return addresses.all().contains(address) || predating.mayBeAt(address);
  }

  @Override
  public CompletableFuture<?> start(String instance, Set<InetAddress> vips) {
    var done = new CompletableFuture<Void>();
    long dueNanos = System.nanoTime() + ANNOUNCEMENT_NANOS;
    thread.execute(() -> {
      try (TcpSockets sockets = TcpSockets.open()) {
        while (System.nanoTime() - dueNanos < 0) {
          LockSupport.parkNanos(dueNanos - System.nanoTime());
        }
        reset(sockets, instance, vips, done);
      } catch (SyscallException e) {
        warnings.accept(instance, "the connections to " + text(vips) + " hang: " + e.getMessage());
      } finally {
        predating.forget(vips);
        done.complete(null);
      }
    });
    return done;
  }

  private void reset(
      TcpSockets sockets, String instance, Set<InetAddress> vips, CompletableFuture<?> done) {
    List<Connection> open = find(sockets, vips);
    Map<InetAddress, Long> broken = tally(vips, open);
    boolean resettable = sockets.canReset();
    long reset = 0;
    for (int pass = 1; resettable && !open.isEmpty() && !done.isDone(); pass++) {
      for (Connection connection : open) {
        if (!done.isDone() && sockets.reset(connection)) {
          reset++;
          if (pass > 1) {
            broken.merge(connection.localAddress(), 1L, Long::sum);
          }
        }
      }
      open = pass < MAX_PASSES ? find(sockets, vips) : List.of();
    }
    lastBroken.putAll(broken);
    if (reset > 0 || !open.isEmpty()) {
      warnings.accept(
          instance,
          "TCP connections to %s cannot move to another director: %,d reset%s"
              .formatted(
                  text(vips),
                  reset,
                  open.isEmpty() ? "" : ", %,d not reset".formatted(open.size())));
    }
  }

  private List<Connection> find(TcpSockets sockets, Set<InetAddress> vips) {
    ProgramAddresses now = addresses;
    Set<InetAddress> leaving = new HashSet<>(vips);
    leaving.retainAll(now.all());
    if (now.hasMarkedService()) {
      leaving.removeAll(loopbackAddresses());
    }
    List<Connection> unforwarded =
        sockets.connections(
            local -> leaving.contains(local.getAddress()) && !now.isForwarded(local));
    return Stream.concat(unforwarded.stream(), predating.find(sockets, vips).stream())
        .distinct()
        .toList();
  }

  /** A director that is a real server for direct routing has the VIP there. */
  private static List<InetAddress> loopbackAddresses() {
    try {
      NetworkInterface loopback = NetworkInterface.getByName("lo");
      return loopback == null ? List.of() : loopback.inetAddresses().toList();
    } catch (SocketException _) {
      return List.of();
    }
  }

  private static Map<InetAddress, Long> tally(Set<InetAddress> vips, List<Connection> open) {
    Map<InetAddress, Long> counts = new HashMap<>();
    vips.forEach(vip -> counts.put(vip, 0L));
    open.forEach(connection -> counts.merge(connection.localAddress(), 1L, Long::sum));
    return counts;
  }

  /** The addresses as a list for a message. */
  public static String text(Set<InetAddress> vips) {
    return vips.stream().map(Addresses::text).sorted().collect(Collectors.joining(", "));
  }

  /** To be called when VRRP has ended. */
  void close() {
    thread.shutdown();
  }
}
