package dev.sluice.discovery;

import dev.sluice.config.model.service.ServerSource.Kind;
import dev.sluice.config.model.service.ServerSource.Origin;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.ExceptionMessages;
import dev.sluice.linux.thread.BlockingCalls;
import dev.sluice.linux.thread.StallMonitor;
import dev.sluice.linux.thread.ThreadSupervisor;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Polls one source of real servers (a DNS name, SRV records or a file) at the configured interval.
 * If a poll fails or finds no server, the last good list stays in use and the fault is reported.
 *
 * <p>The daemon's {@code ServerDiscoveryService} starts one poller for each source. Each poller
 * runs on its own virtual thread, on which it also invokes the callbacks. {@link #state} may be
 * read from any thread.
 */
public final class ServerSourcePoller implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ServerSourcePoller.class.getName());

  /**
   * The delay before a changed file is read a second time. A file that is rewritten in place is
   * empty or incomplete for a moment.
   */
  private static final Duration SETTLE_DELAY = Duration.ofMillis(200);

  private final Origin origin;
  private final ServerListBudget budget;
  private final Consumer<DiscoveryEvent> events;
  private final Runnable changed;
  private final Thread thread;
  private volatile State state;
  private volatile Set<InetAddress> services;
  private volatile boolean closed;

  /**
   * A hash of the result of the last poll, for which {@link #unusable} was computed. Only the
   * polling thread uses these two fields.
   */
  private int screened;

  private ServerAddressFilter unusable = new ServerAddressFilter(Set.of(), Set.of());

  /**
   * A snapshot of the source's state.
   *
   * @param servers the last good list, sorted; empty if there has never been one
   * @param lastSuccessAt when a poll last succeeded, or null if none has since this poller started
   * @param fault why polls currently fail, with consequence and remedy; null if the last poll
   *     succeeded or the first one is still running
   * @param warning a warning about the list in use, with the remedy; null if there is none
   */
  public record State(
      List<DiscoveredServer> servers,
      @Nullable Instant lastSuccessAt,
      @Nullable Diagnosis fault,
      @Nullable Diagnosis warning) {
    public State {
      servers = List.copyOf(servers);
    }

    /** Returns the number of servers, not counting SRV fallbacks. */
    public int count() {
      return (int) servers.stream().filter(server -> server.priority() == 0).count();
    }
  }

  private ServerSourcePoller(
      Origin origin,
      Set<InetAddress> services,
      List<DiscoveredServer> known,
      ServerListBudget budget,
      Consumer<DiscoveryEvent> events,
      Runnable changed) {
    this.origin = origin;
    this.budget = budget;
    budget.hold(origin, known.size());
    this.events = events;
    this.changed = changed;
    this.state =
        new State(known, /* lastSuccessAt= */ null, /* fault= */ null, /* warning= */ null);
    this.services = Set.copyOf(services);
    this.thread =
        Thread.ofVirtual()
            .name("sluice-discovery")
            .unstarted(ThreadSupervisor.restarting(() -> closed, this::run));
  }

  /**
   * Starts polling a source.
   *
   * @param services see {@link #setServiceAddresses}
   * @param known the source's last good list, which may be empty
   * @param changed called on the polling thread after the list has changed
   */
  public static ServerSourcePoller start(
      Origin origin,
      Set<InetAddress> services,
      List<DiscoveredServer> known,
      ServerListBudget budget,
      Consumer<DiscoveryEvent> events,
      Runnable changed) {
    var source = new ServerSourcePoller(origin, services, known, budget, events, changed);
    source.thread.start();
    return source;
  }

  /**
   * Sets the VIPs of the services that use this source. These addresses are rejected as servers.
   */
  public void setServiceAddresses(Set<InetAddress> addresses) {
    services = Set.copyOf(addresses);
  }

  /** Returns the current state. */
  public State state() {
    return state;
  }

  private void run() {
    while (!closed) {
      try {
        ServerListing.Accepted found = pollWithRetry();
        if (shouldWaitToSettle() && !found.servers().equals(state.servers)) {
          sleep(SETTLE_DELAY);
          if (!found.equals(pollWithRetry())) {
            continue;
          }
        }
        onSuccess(found);
      } catch (ServerSourceException e) {
        onFailure(e);
      } catch (RuntimeException e) {
        // Otherwise the thread would end, and the list would become stale without a warning.
        onFailure(
            new ServerSourceException(
                ExceptionMessages.of(e, LOG), "correct its real_server line"));
      }
      sleep(origin.interval());
    }
  }

  /**
   * Returns whether a second read must confirm a result. That applies only to files, and a source
   * without any server does not wait.
   */
  private boolean shouldWaitToSettle() {
    return origin.kind() == Kind.FILE && !state.servers.isEmpty();
  }

  /**
   * Polls the source. The first failure to read a file is retried once, since the file may be being
   * rewritten.
   */
  private ServerListing.Accepted pollWithRetry() throws ServerSourceException {
    try {
      return poll();
    } catch (ServerSourceException e) {
      if (!shouldWaitToSettle() || state.fault != null) {
        throw e;
      }
      sleep(SETTLE_DELAY);
      return poll();
    }
  }

  private void sleep(Duration time) {
    long end = System.nanoTime() + time.toNanos();
    while (!closed && end - System.nanoTime() > 0) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
  }

  private ServerListing.Accepted poll() throws ServerSourceException {
    ServerListing listing;
    try (var _ =
        StallMonitor.during("polling real_server " + origin.label(), StallMonitor.Kind.IO)) {
      listing =
          switch (origin.kind()) {
            case DNS -> new DnsServerResolver(origin).resolveAddresses();
            case SRV -> new DnsServerResolver(origin).resolveSrv(state.servers);
            case FILE ->
                BlockingCalls.call(() -> ServerListFileReader.read(Path.of(origin.name())));
          };
    }
    // Cached, because thousands of sources must not each list the host's addresses every second.
    int named = Set.copyOf(listing.servers()).hashCode();
    if (named != screened || !unusable.services().equals(services)) {
      screened = named;
      unusable = ServerAddressFilter.forLocalHost(services);
    }
    ServerListing.Accepted accepted = listing.accept(origin.ipv6(), unusable, state.servers);
    budget.reserve(origin, accepted.servers().size());
    return accepted;
  }

  private synchronized void onSuccess(ServerListing.Accepted list) {
    State before = state;
    List<DiscoveredServer> servers = list.servers();
    Diagnosis warning = list.ignored().isEmpty() ? null : list.ignored().getFirst();
    setState(new State(servers, Instant.now(), null, warning));
    if (!closed && before.fault != null) {
      events.accept(new DiscoveryEvent.Recovered(origin.label()));
    }
    if (!closed && !servers.equals(before.servers)) {
      changed.run();
    }
  }

  private void setState(State next) {
    state = next;
    if (!closed) {
      budget.hold(origin, next.servers.size());
    }
  }

  private synchronized void onFailure(ServerSourceException why) {
    State before = state;
    int count = before.count();
    String kept =
        count == 0
            ? "it has never listed a server"
            : count == 1 ? "its last server stays" : "its last " + count + " servers stay";
    var fault = new Diagnosis(why.getMessage() + "; " + kept, why.remedy());
    setState(new State(before.servers, before.lastSuccessAt, fault, null));
    if (!closed && before.fault == null) {
      events.accept(new DiscoveryEvent.Failed(origin.label(), fault.sentence()));
    }
  }

  /** Stops polling. No callback is invoked after this returns. */
  @Override
  public synchronized void close() {
    closed = true;
    LockSupport.unpark(thread);
  }
}
