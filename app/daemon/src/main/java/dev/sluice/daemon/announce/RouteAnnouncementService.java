package dev.sluice.daemon.announce;

import dev.sluice.announce.RouteAnnouncer;
import dev.sluice.announce.RouteClass;
import dev.sluice.announce.router.RoutingDaemonSnapshot;
import dev.sluice.config.model.address.Announce;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.DirectorInput;
import java.net.InetAddress;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects the director to the {@link RouteAnnouncer}, which puts VIPs into the kernel as routes
 * that BIRD or FRR advertise to routers.
 *
 * <p>The director decides which VIPs are announced and with which route class (how strongly routers
 * should prefer this director). The core thread passes that decision to {@link #apply}, which
 * starts, updates or stops the announcer. Routes that the kernel refuses and the state of the
 * routing daemon go back to the director as inputs. This class is thread-safe.
 */
public final class RouteAnnouncementService implements AutoCloseable {
  private final Consumer<JournalEvent> journal;
  private final Runnable onRefusalsChanged;
  private final Runnable onRouterChanged;
  private volatile @Nullable RouteAnnouncer announcer;
  private boolean closed;

  /** Creates the service. Nothing is announced until {@link #apply} is called. */
  public RouteAnnouncementService(DirectorLoop director, Consumer<JournalEvent> journal) {
    this.journal = journal;
    this.onRefusalsChanged = director.stateChangeListener(this::refusalsInput);
    this.onRouterChanged = director.stateChangeListener(this::routerInput);
  }

  /**
   * Returns the routes that a killed daemon has left announced, or an empty map while this daemon's
   * announcer runs.
   */
  public Map<InetAddress, RouteClass> inheritedRoutes() {
    return announcer == null ? RouteAnnouncer.leftBehind() : Map.of();
  }

  /**
   * Announces each address with its route class. The kernel has the routes when this method
   * returns.
   *
   * @param settings the {@code announce} block, or null to withdraw all addresses and stop the
   *     announcer
   * @return the input that reports to the director which routes the kernel has refused
   */
  public synchronized DirectorInput apply(
      @Nullable Announce settings, Map<InetAddress, RouteClass> classes) {
    RouteAnnouncer current = announcer;
    if (settings == null || closed) {
      announcer = null;
      if (current != null) {
        current.close();
      }
    } else if (current == null) {
      announcer =
          RouteAnnouncer.start(
              new RouteAnnouncer.Desired(settings, classes),
              onRefusalsChanged,
              onRouterChanged,
              event -> journal.accept(new JournalEvent.Announce(event)));
      onRouterChanged.run();
    } else {
      current.apply(new RouteAnnouncer.Desired(settings, classes));
    }
    return refusalsInput();
  }

  private DirectorInput refusalsInput() {
    RouteAnnouncer current = announcer;
    return new DirectorInput.RoutesAnnounced(current == null ? Map.of() : current.refusals());
  }

  private DirectorInput routerInput() {
    RouteAnnouncer current = announcer;
    return new DirectorInput.RoutingDaemon(
        current == null ? RoutingDaemonSnapshot.NOT_POLLED : current.router());
  }

  /** Withdraws all addresses. This works even if the core thread hangs. */
  @Override
  public synchronized void close() {
    closed = true;
    DirectorInput _ = apply(null, Map.of());
  }
}
