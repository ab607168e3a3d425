package dev.sluice.announce;

import dev.sluice.announce.router.RouterView;
import dev.sluice.announce.router.RouterWatch;
import dev.sluice.config.model.address.Announce;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ErrorText;
import dev.sluice.linux.thread.Supervisor;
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
 * Keeps the announced addresses in the kernel. Its thread renews the leases, whatever the rest of
 * the daemon is busy with. Thread-safe.
 */
public final class Announcer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Announcer.class.getName());
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Runnable refusalsChanged;
  private final Thread thread;
  private final RouterWatch router;
  private final RemovedAddresses removed = new RemovedAddresses();
  private volatile Desired desired;
  private volatile Map<InetAddress, String> refusals = Map.of();

  /** The addresses that the kernel had after the last renewal. */
  private volatile Set<InetAddress> announced = Set.of();

  private volatile boolean closed;

  /**
   * What is to be announced.
   *
   * @param classes of the addresses that are not withdrawn
   */
  public record Desired(Announce settings, Map<InetAddress, RouteClass> classes) {}

  private Announcer(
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
            .unstarted(Supervisor.restarting(() -> closed, this::run));
    this.router =
        new RouterWatch(() -> desired.settings(), () -> announced, routerAnswered, events);
  }

  /**
   * Starts it; the kernel has the addresses when this returns.
   *
   * @param refusalsChanged runs when {@link #refusals} has changed
   * @param routerAnswered runs when {@link #router} has
   */
  public static Announcer start(
      Desired first,
      Runnable refusalsChanged,
      Runnable routerAnswered,
      Consumer<AnnounceEvent> events) {
    var announcer = new Announcer(first, refusalsChanged, routerAnswered, events);
    announcer.renew();
    announcer.thread.start();
    announcer.router.start();
    return announcer;
  }

  /** The addresses that a killed daemon has left in the kernel. */
  public static Map<InetAddress, RouteClass> leftBehind() {
    try {
      return LeasedAddresses.found();
    } catch (RuntimeException _) {
      return Map.of(); // the next word to the kernel fails, too, and says why
    }
  }

  /** Makes this true; the kernel has it when this returns. */
  public void want(Desired next) {
    desired = next;
    renew();
  }

  /** The addresses that the kernel does not take, with the reason. */
  public Map<InetAddress, String> refusals() {
    return refusals;
  }

  /** What the routing daemon said last. */
  public RouterView router() {
    return router.view();
  }

  private void run() {
    while (!closed) {
      LockSupport.parkNanos(PERIOD_NANOS);
      renew();
    }
  }

  private synchronized void renew() {
    if (closed) {
      return;
    }
    Desired now = desired;
    Map<InetAddress, String> refused = new HashMap<>();
    try {
      LeasedAddresses.Settled settled = LeasedAddresses.settle(now.classes, now.settings, removed);
      refused.putAll(settled.refusals());
      tellRepaired(now.classes.keySet(), settled);
    } catch (RuntimeException e) {
      String reason = ErrorText.of(e, LOG);
      now.classes.keySet().forEach(address -> refused.put(address, reason));
    }
    announced =
        now.classes.keySet().stream()
            .filter(address -> !refused.containsKey(address))
            .collect(Collectors.toSet());
    if (!refused.equals(refusals)) {
      refusals = Map.copyOf(refused);
      refusalsChanged.run();
    }
  }

  private void tellRepaired(Set<InetAddress> wanted, LeasedAddresses.Settled settled) {
    List<InetAddress> back =
        announced.stream()
            .filter(wanted::contains)
            .filter(a -> !settled.routed().contains(a) && !settled.refusals().containsKey(a))
            .toList();
    if (!back.isEmpty()) {
      LOG.log(
          System.Logger.Level.WARNING,
          Addresses.text(back.getFirst())
              + (back.size() == 1 ? "" : " and " + (back.size() - 1) + " more")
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
      LeasedAddresses.remove();
    } catch (RuntimeException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "announced addresses stay until their lease ends: " + ErrorText.of(e, LOG));
    }
  }
}
