package dev.sluice.announce;

import dev.sluice.announce.router.RouterPoller;
import dev.sluice.announce.router.RoutingDaemonSnapshot;
import dev.sluice.config.model.address.Announce;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ExceptionMessages;
import dev.sluice.linux.StopRetry;
import dev.sluice.linux.Wording;
import dev.sluice.linux.thread.StallMonitor;
import dev.sluice.linux.thread.ThreadSupervisor;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Announces VIPs to routers by keeping them on the network devices whose addresses BIRD or FRR
 * exports as routes.
 *
 * <p>Each address has a limited lifetime (a lease), so that its route disappears if the daemon
 * dies. The thread {@code sluice-announce} checks the leases every second and renews them, even
 * while the rest of the daemon is busy. The announcer also owns the {@link RouterPoller} that polls
 * the routing daemon. The daemon's {@code RouteAnnouncementService} creates it and passes on the
 * director's decisions. Thread-safe.
 */
public final class RouteAnnouncer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(RouteAnnouncer.class.getName());
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Runnable refusalsChanged;
  private final Thread thread;
  private final RouterPoller router;
  private final RemovedAddressMonitor removed = new RemovedAddressMonitor();
  private volatile Desired desired;
  private volatile Map<InetAddress, String> refusals = Map.of();

  /** The addresses that the kernel had after the last renewal. */
  private volatile Set<InetAddress> announced = Set.of();

  private volatile boolean closed;

  /**
   * The addresses to announce.
   *
   * @param classes the route class of each address that is not withdrawn
   */
  public record Desired(Announce settings, Map<InetAddress, RouteClass> classes) {}

  private RouteAnnouncer(
      Desired first,
      Runnable refusalsChanged,
      Runnable routerAnswered,
      Consumer<AnnounceEvent> events) {
    this.desired = first;
    this.refusalsChanged = refusalsChanged;
    this.thread =
        Thread.ofPlatform()
            .name("sluice-announce")
            .daemon()
            .unstarted(ThreadSupervisor.restarting(() -> closed, this::run));
    this.router =
        new RouterPoller(() -> desired.settings(), () -> announced, routerAnswered, events);
  }

  /**
   * Starts an announcer. The kernel has the addresses when this method returns.
   *
   * @param refusalsChanged runs when {@link #refusals} has changed
   * @param routerAnswered runs when {@link #router} has changed
   */
  public static RouteAnnouncer start(
      Desired first,
      Runnable refusalsChanged,
      Runnable routerAnswered,
      Consumer<AnnounceEvent> events) {
    var announcer = new RouteAnnouncer(first, refusalsChanged, routerAnswered, events);
    announcer.renew();
    try {
      announcer.thread.start();
      announcer.router.start();
    } catch (OutOfMemoryError e) {
      // The host cannot start another thread. Nobody would own the routes of this announcer.
      announcer.close();
      throw e;
    }
    return announcer;
  }

  /** Returns the addresses that a killed daemon has left in the kernel, with their classes. */
  public static Map<InetAddress, RouteClass> leftBehind() {
    try {
      return LeasedAddresses.readFromKernel();
    } catch (RuntimeException _) {
      return Map.of(); // The next kernel request fails too, and reports why.
    }
  }

  /** Replaces the desired state. The kernel has the new addresses when this method returns. */
  public void apply(Desired next) {
    desired = next;
    renew();
  }

  /** Returns the addresses that the kernel has refused, each with the reason. */
  public Map<InetAddress, String> refusals() {
    return refusals;
  }

  /** Returns the result of the last poll of the routing daemon. */
  public RoutingDaemonSnapshot router() {
    return router.view();
  }

  private void run() {
    while (!closed) {
      try (var _ = StallMonitor.during("renewing the announced routes", StallMonitor.Kind.LOOP)) {
        LockSupport.parkNanos(PERIOD_NANOS);
        renew();
      }
    }
  }

  private synchronized void renew() {
    if (closed) {
      return;
    }
    Desired current = desired;
    Map<InetAddress, String> refused = new HashMap<>();
    try {
      LeasedAddresses.ReconcileResult result =
          LeasedAddresses.reconcile(current.classes, current.settings, removed);
      refused.putAll(result.refusals());
      logRepaired(current.classes.keySet(), result);
    } catch (RuntimeException e) {
      String reason = ExceptionMessages.of(e, LOG);
      current.classes.keySet().forEach(address -> refused.put(address, reason));
    }
    announced =
        current.classes.keySet().stream()
            .filter(address -> !refused.containsKey(address))
            .collect(Collectors.toSet());
    if (!refused.equals(refusals)) {
      refusals = Map.copyOf(refused);
      refusalsChanged.run();
    }
  }

  private void logRepaired(Set<InetAddress> wanted, LeasedAddresses.ReconcileResult result) {
    List<InetAddress> restored =
        announced.stream()
            .filter(wanted::contains)
            .filter(a -> !result.routed().contains(a) && !result.refusals().containsKey(a))
            .toList();
    if (!restored.isEmpty()) {
      LOG.log(
          System.Logger.Level.WARNING,
          Addresses.text(restored.getFirst())
              + Wording.andMore(restored.size() - 1)
              + ": announced again; routers had lost the route, as another program removed the"
              + " address or took its device down, or the daemon stalled for longer than"
              + " vip_lease; remedy: have network managers leave the devices sluice-* alone");
    }
  }

  /** Withdraws all addresses, and removes their devices. */
  @Override
  public synchronized void close() {
    closed = true;
    LockSupport.unpark(thread);
    router.close();
    removed.close();
    try {
      new StopRetry().run(LeasedAddresses::remove);
    } catch (RuntimeException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "announced addresses stay until their lease ends: " + ExceptionMessages.of(e, LOG));
    }
  }
}
