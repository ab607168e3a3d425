package dev.sluice.discovery;

import dev.sluice.config.model.service.ServerSource.Kind;
import dev.sluice.config.model.service.ServerSource.Origin;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.ErrorText;
import dev.sluice.linux.thread.Supervisor;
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
 * Follows one source on a virtual thread. Whatever is wrong with it, its last good list of servers
 * stays; a list without a server counts as wrong.
 */
public final class Source implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Source.class.getName());

  /** A file that is written in place is empty or half there for a moment. */
  private static final Duration SETTLES = Duration.ofMillis(200);

  private final Origin origin;
  private final Consumer<DiscoveryEvent> events;
  private final Runnable changed;
  private final Thread thread;
  private volatile State state;
  private volatile Set<InetAddress> services;
  private volatile boolean closed;

  /** The last answer, and the addresses that it was screened for; only the thread uses them. */
  private Set<FoundServer> screened = Set.of();

  private UnusableAddresses unusable = new UnusableAddresses(Set.of(), Set.of());

  /**
   * A source at one moment.
   *
   * @param servers its last good list, sorted; empty: it never had one
   * @param answeredAt when it last gave one; null: not to this daemon
   * @param fault why it gives none now, with consequence and remedy; null: it does, or is first
   *     asked
   * @param warning about the list, though it is used, with the remedy; null: none
   */
  public record State(
      List<FoundServer> servers,
      @Nullable Instant answeredAt,
      @Nullable Diagnosis fault,
      @Nullable Diagnosis warning) {
    public State {
      servers = List.copyOf(servers);
    }

    /** How many servers it has without the fallbacks. */
    public int count() {
      return (int) servers.stream().filter(server -> server.priority() == 0).count();
    }
  }

  private Source(
      Origin origin,
      Set<InetAddress> services,
      List<FoundServer> known,
      Consumer<DiscoveryEvent> events,
      Runnable changed) {
    this.origin = origin;
    this.events = events;
    this.changed = changed;
    this.state = new State(known, /* answeredAt= */ null, /* fault= */ null, /* warning= */ null);
    this.services = Set.copyOf(services);
    this.thread =
        Thread.ofVirtual()
            .name("sluice-discovery")
            .unstarted(Supervisor.restarting(() -> closed, this::run));
  }

  /**
   * Begins to follow a source.
   *
   * @param services as for {@link #usedBy}
   * @param known its last good list from before; empty: none
   * @param changed runs on the source's thread after it has got another list
   */
  public static Source follow(
      Origin origin,
      Set<InetAddress> services,
      List<FoundServer> known,
      Consumer<DiscoveryEvent> events,
      Runnable changed) {
    var source = new Source(origin, services, known, events, changed);
    source.thread.start();
    return source;
  }

  /** Sets the addresses of the services that use it, which are no servers. */
  public void usedBy(Set<InetAddress> addresses) {
    services = Set.copyOf(addresses);
  }

  /** How it stands. */
  public State state() {
    return state;
  }

  private void run() {
    while (!closed) {
      try {
        Listing.Accepted found = lookPatiently();
        if (maySettle() && !found.servers().equals(state.servers)) {
          pause(SETTLES);
          if (!found.equals(lookPatiently())) {
            continue;
          }
        }
        answered(found);
      } catch (SourceException e) {
        failed(e);
      } catch (RuntimeException e) {
        // Else the thread would end, and the list grow old without a warning.
        failed(new SourceException(ErrorText.of(e, LOG), "correct its real_server line"));
      }
      pause(origin.interval());
    }
  }

  /** A service without servers does not wait. */
  private boolean maySettle() {
    return origin.kind() == Kind.FILE && !state.servers.isEmpty();
  }

  /** A fault of a file counts when it is seen twice. */
  private Listing.Accepted lookPatiently() throws SourceException {
    try {
      return look();
    } catch (SourceException e) {
      if (!maySettle() || state.fault != null) {
        throw e;
      }
      pause(SETTLES);
      return look();
    }
  }

  private void pause(Duration time) {
    long end = System.nanoTime() + time.toNanos();
    while (!closed && end - System.nanoTime() > 0) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
  }

  private Listing.Accepted look() throws SourceException {
    Listing listing =
        switch (origin.kind()) {
          case DNS -> new DnsLookup(origin).hosts();
          case SRV -> new DnsLookup(origin).services(state.servers);
          case FILE -> ServerFile.read(Path.of(origin.name()));
        };
    // Thousands of sources must not each list the machine's addresses every second.
    Set<FoundServer> named = Set.copyOf(listing.servers());
    if (!named.equals(screened) || !unusable.services().equals(services)) {
      screened = named;
      unusable = UnusableAddresses.here(services);
    }
    return listing.accept(origin.ipv6(), unusable, state.servers);
  }

  private synchronized void answered(Listing.Accepted list) {
    State before = state;
    List<FoundServer> servers = list.servers();
    Diagnosis warning =
        list.ignored() == null ? null : new Diagnosis(list.ignored(), Listing.NAME_SERVERS);
    state = new State(servers, Instant.now(), null, warning);
    if (!closed && before.fault != null) {
      events.accept(new DiscoveryEvent.Recovered(origin.label()));
    }
    if (!closed && !servers.equals(before.servers)) {
      changed.run();
    }
  }

  private synchronized void failed(SourceException why) {
    State before = state;
    int count = before.count();
    String kept =
        count == 0
            ? "it has never listed a server"
            : count == 1 ? "its last server stays" : "its last " + count + " servers stay";
    var fault = new Diagnosis(why.getMessage() + "; " + kept, why.remedy());
    state = new State(before.servers, before.answeredAt, fault, null);
    if (!closed && before.fault == null) {
      events.accept(new DiscoveryEvent.Failed(origin.label(), fault.sentence()));
    }
  }

  /** Ends it: nothing is reported afterwards. */
  @Override
  public synchronized void close() {
    closed = true;
    LockSupport.unpark(thread);
  }
}
