package dev.sluice.daemon.vrrp;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.TcpSocketDiag;
import dev.sluice.linux.netlink.TcpSocketDiag.Connection;
import dev.sluice.linux.process.SocketOwner;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.vrrp.ConnectionResetter;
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
 * Resets the TCP connections of a tracked program when its VIP moves to another director. A tracked
 * program ({@code vrrp_track_program}) is one that runs on this host and that VRRP monitors, such
 * as a proxy.
 *
 * <p>These connections are <em>stranded</em>: they end in a local socket, so they cannot follow the
 * VIP. Without a reset, a client that is only receiving would hang until its own timeout. {@link
 * TrackedProgramVips} and {@link PreexistingConnections} determine which connections are affected.
 *
 * <p>VRRP's thread calls {@link #start} before it removes a VIP, and the resets run on a dedicated
 * thread. The core thread passes in configurations and tables. Commands that move VIPs call {@link
 * #count} and {@link #afterResets} on their own threads, to report how many connections break.
 */
public final class StrandedConnectionResetter implements ConnectionResetter {
  /**
   * The delay before the first reset. The next master sends gratuitous ARP after its first advert,
   * and clients must not reconnect before that.
   */
  private static final long GARP_WAIT_NANOS = 20_000_000L;

  /**
   * The maximum number of passes over the socket table. Each further pass finds the clients that
   * connected during the previous one.
   */
  private static final int MAX_PASSES = 3;

  private static final long RESET_TIMEOUT_MILLIS = 1_500;

  private final BiConsumer<String, String> warnings;
  private final ThreadPoolExecutor executor =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().name("connection-reset").daemon().factory(),
          // The director can still apply a service table after VRRP has stopped.
          new ThreadPoolExecutor.DiscardPolicy());

  /**
   * The number of connections that resets have found on each VIP since the last call of {@link
   * #count}.
   */
  private final Map<InetAddress, Long> foundByResets = new ConcurrentHashMap<>();

  private final PreexistingConnections preexisting = new PreexistingConnections(executor);
  private volatile TrackedProgramVips addresses = TrackedProgramVips.NONE;

  /** The TCP ports at which the programs of each instance are checked. */
  private volatile Map<String, List<Integer>> programPorts = Map.of();

  /**
   * A count of the connections that a move would break, or has broken.
   *
   * @param byAddress the number of connections on each VIP; empty if the kernel does not list its
   *     sockets
   * @param resettable whether the kernel can reset connections
   * @param hidden the VIPs of programs whose sockets are not in this network namespace, so that the
   *     number of their connections is unknown
   */
  public record Count(
      Map<InetAddress, Long> byAddress, boolean resettable, Set<InetAddress> hidden) {
    /** Creates a count for programs whose sockets are all visible. */
    public Count(Map<InetAddress, Long> byAddress, boolean resettable) {
      this(byAddress, resettable, Set.of());
    }
  }

  /**
   * Creates the object without starting its thread.
   *
   * @param warnings receives an instance's name and a message for the log
   */
  StrandedConnectionResetter(BiConsumer<String, String> warnings) {
    this.warnings = warnings;
  }

  void configure(Configuration configuration) {
    TrackedProgramVips next = addresses.next(configuration);
    // Start the thread here, because a thread that VRRP started would inherit VRRP's real-time
    // priority.
    boolean first = !next.all().isEmpty() && executor.prestartCoreThread();
    preexisting.configure(addresses, configuration);
    addresses = next;
    programPorts = portsByInstance(configuration);
    if (first) {
      // This check also loads the classes and the kernel module before a failover needs them.
      executor.execute(() -> {
        if (!count().resettable()) {
          warnings.accept(
              "",
              "this kernel cannot reset connections (CONFIG_INET_DIAG_DESTROY): when the VIP of a"
                  + " tracked program moves, its downloads hang until the clients give up");
        }
      });
    }
  }

  /** Handles a service table that the plane has just received. */
  public void onTable(ServiceTable table) {
    preexisting.onTable(table);
  }

  /** Returns the VIPs of those of the given instances that track a program. */
  public Set<InetAddress> addressesOf(List<String> instances) {
    return addresses.vipsOf(instances);
  }

  /**
   * Counts the connections that would be stranded if their VIPs moved now. Reads the kernel's whole
   * socket table.
   */
  public Count count() {
    foundByResets.clear();
    Set<InetAddress> vips = addresses.all();
    if (vips.isEmpty()) {
      return new Count(Map.of(), false);
    }
    try (TcpSocketDiag sockets = TcpSocketDiag.open()) {
      return new Count(
          countByVip(vips, find(sockets, vips)), sockets.canReset(), hiddenVips(sockets));
    } catch (SyscallException _) {
      return new Count(Map.of(), false);
    }
  }

  private static Map<String, List<Integer>> portsByInstance(Configuration configuration) {
    Map<String, List<Integer>> ports = new HashMap<>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      ports.put(
          instance.name(),
          configuration.trackers().programs().stream()
              .filter(program ->
                  configuration.programsOf(instance).stream()
                      .anyMatch(tracked -> tracked.name().equals(program.name())))
              .flatMap(program -> program.checks().stream())
              .flatMap(check -> Stream.ofNullable(check.tcpTarget()))
              .map(Checker.Connection::port)
              .toList());
    }
    return ports;
  }

  private Set<InetAddress> hiddenVips(TcpSocketDiag sockets) {
    Map<Integer, Boolean> hidden = new HashMap<>();
    return addresses.vipsOf(
        programPorts.entrySet().stream()
            .filter(instance ->
                instance.getValue().stream()
                    .anyMatch(port -> hidden.computeIfAbsent(port, _ -> isHidden(sockets, port))))
            .map(Map.Entry::getKey)
            .toList());
  }

  /** Returns whether nothing but a container runtime listens on a port. */
  private static boolean isHidden(TcpSocketDiag sockets, int port) {
    Set<Long> inodes =
        sockets.listeners(port).stream()
            .map(TcpSocketDiag.Listener::inode)
            .collect(Collectors.toSet());
    return inodes.isEmpty()
        || SocketOwner.of(inodes).stream().anyMatch(SocketOwner::isContainerRuntime);
  }

  /**
   * Waits for the resets that have started, and returns an earlier count updated with the
   * connections that the resets found.
   */
  public Count afterResets(Count before) {
    CompletableFuture.runAsync(() -> {}, executor)
        .completeOnTimeout(null, RESET_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .join();
    Map<InetAddress, Long> found = new HashMap<>(before.byAddress());
    found.putAll(foundByResets);
    return new Count(found, before.resettable(), before.hidden());
  }

  @Override
  public boolean appliesTo(InetAddress address) {
    return addresses.all().contains(address) || preexisting.mayExistAt(address);
  }

  @Override
  public CompletableFuture<?> start(String instance, Set<InetAddress> vips) {
    var done = new CompletableFuture<Void>();
    long startAtNanos = System.nanoTime() + GARP_WAIT_NANOS;
    executor.execute(() -> {
      try (TcpSocketDiag sockets = TcpSocketDiag.open()) {
        while (System.nanoTime() - startAtNanos < 0) {
          LockSupport.parkNanos(startAtNanos - System.nanoTime());
        }
        reset(sockets, instance, vips, done);
      } catch (SyscallException e) {
        warnings.accept(instance, "the connections to " + text(vips) + " hang: " + e.getMessage());
      } finally {
        preexisting.forget(vips);
        done.complete(null);
      }
    });
    return done;
  }

  private void reset(
      TcpSocketDiag sockets, String instance, Set<InetAddress> vips, CompletableFuture<?> done) {
    List<Connection> open = find(sockets, vips);
    Map<InetAddress, Long> found = countByVip(vips, open);
    boolean resettable = sockets.canReset();
    long reset = 0;
    for (int pass = 1; resettable && !open.isEmpty() && !done.isDone(); pass++) {
      for (Connection connection : open) {
        if (!done.isDone() && sockets.reset(connection)) {
          reset++;
          if (pass > 1) {
            found.merge(connection.localAddress(), 1L, Long::sum);
          }
        }
      }
      open = pass < MAX_PASSES ? find(sockets, vips) : List.of();
    }
    foundByResets.putAll(found);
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

  private List<Connection> find(TcpSocketDiag sockets, Set<InetAddress> vips) {
    TrackedProgramVips current = addresses;
    Set<InetAddress> leaving = new HashSet<>(vips);
    leaving.retainAll(current.all());
    if (current.hasMarkedService()) {
      leaving.removeAll(loopbackAddresses());
    }
    // These connections came straight to the program, because no virtual server has their address
    // and port.
    List<Connection> unforwarded =
        sockets.connections(
            local -> leaving.contains(local.getAddress()) && !current.isForwarded(local));
    return Stream.concat(unforwarded.stream(), preexisting.find(sockets, vips).stream())
        .distinct()
        .toList();
  }

  /**
   * Returns the loopback's addresses. A director that is also a real server for direct routing has
   * the VIP there, and keeps it when the VIP moves.
   */
  private static List<InetAddress> loopbackAddresses() {
    try {
      NetworkInterface loopback = NetworkInterface.getByName("lo");
      return loopback == null ? List.of() : loopback.inetAddresses().toList();
    } catch (SocketException _) {
      return List.of();
    }
  }

  private static Map<InetAddress, Long> countByVip(Set<InetAddress> vips, List<Connection> open) {
    Map<InetAddress, Long> counts = new HashMap<>();
    vips.forEach(vip -> counts.put(vip, 0L));
    open.forEach(connection -> counts.merge(connection.localAddress(), 1L, Long::sum));
    return counts;
  }

  /** Formats the addresses as a sorted list for a message. */
  public static String text(Set<InetAddress> vips) {
    return vips.stream().map(Addresses::text).sorted().collect(Collectors.joining(", "));
  }

  /** Stops the reset thread. Call this method after VRRP has stopped. */
  void close() {
    executor.shutdown();
  }
}
