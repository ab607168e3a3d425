package dev.sluice.daemon.announce;

import dev.sluice.announce.Announcer;
import dev.sluice.announce.RouteClass;
import dev.sluice.announce.router.RouterView;
import dev.sluice.config.model.address.Announce;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Input;
import java.net.InetAddress;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The announced addresses in the kernel, for the director. Thread-safe. */
public final class AnnounceService implements AutoCloseable {
  private final Consumer<JournalEvent> journal;
  private final Runnable refusalsChanged;
  private final Runnable routerAnswered;
  private volatile @Nullable Announcer announcer;
  private boolean closed;

  /** Nothing is announced until {@link #apply}. */
  public AnnounceService(DirectorLoop director, Consumer<JournalEvent> journal) {
    this.journal = journal;
    this.refusalsChanged = director.whenChanged(this::refusals);
    this.routerAnswered = director.whenChanged(this::router);
  }

  /** What a killed daemon has left announced. */
  public Map<InetAddress, RouteClass> leftBehind() {
    return announcer == null ? Announcer.leftBehind() : Map.of();
  }

  /**
   * Gives the addresses their classes; the kernel has them when this returns.
   *
   * @param settings null: nothing is announced any more
   */
  public synchronized Input apply(
      @Nullable Announce settings, Map<InetAddress, RouteClass> classes) {
    Announcer of = announcer;
    if (settings == null || closed) {
      announcer = null;
      if (of != null) {
        of.close();
      }
    } else if (of == null) {
      announcer =
          Announcer.start(
              new Announcer.Desired(settings, classes),
              refusalsChanged,
              routerAnswered,
              event -> journal.accept(new JournalEvent.Announce(event)));
      routerAnswered.run();
    } else {
      of.want(new Announcer.Desired(settings, classes));
    }
    return refusals();
  }

  private Input refusals() {
    Announcer of = announcer;
    return new Input.RoutesAnnounced(of == null ? Map.of() : of.refusals());
  }

  private Input router() {
    Announcer of = announcer;
    return new Input.RoutingDaemon(of == null ? RouterView.NOT_ASKED : of.router());
  }

  /** Withdraws all addresses, even if the core thread hangs. */
  @Override
  public synchronized void close() {
    closed = true;
    Input _ = apply(null, Map.of());
  }
}
