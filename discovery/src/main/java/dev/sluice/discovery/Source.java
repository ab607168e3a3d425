package dev.sluice.discovery;

import dev.sluice.config.model.ServerSource.Kind;
import dev.sluice.config.model.ServerSource.Origin;
import dev.sluice.linux.ErrorText;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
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

  /** The XDP plane refuses a service with more, and would drop the one that runs. */
  private static final int MOST_SERVERS = 16_384;

  private final Origin origin;
  private final Consumer<DiscoveryEvent> events;
  private final Runnable changed;
  private final Thread thread;
  private volatile State state;
  private volatile boolean closed;

  /**
   * A source at one moment.
   *
   * @param servers its last good list, sorted; empty: it never had one
   * @param answeredAt when it last gave one; null: not to this daemon
   * @param fault why it gives none now, with consequence and remedy; null: it does, or is first
   *     asked
   */
  public record State(
      List<FoundServer> servers, @Nullable Instant answeredAt, @Nullable String fault) {
    public State {
      servers = List.copyOf(servers);
    }
  }

  private Source(
      Origin origin, List<FoundServer> known, Consumer<DiscoveryEvent> events, Runnable changed) {
    this.origin = origin;
    this.events = events;
    this.changed = changed;
    this.state = new State(known, null, null);
    this.thread = Thread.ofVirtual().name("sluice-discovery").unstarted(this::run);
  }

  /**
   * Begins to follow a source.
   *
   * @param known its last good list from before; empty: none
   * @param changed runs on the source's thread after it has got another list
   */
  public static Source follow(
      Origin origin, List<FoundServer> known, Consumer<DiscoveryEvent> events, Runnable changed) {
    var source = new Source(origin, known, events, changed);
    source.thread.start();
    return source;
  }

  /** How it stands. */
  public State state() {
    return state;
  }

  private void run() {
    while (!closed) {
      try {
        List<FoundServer> found = lookPatiently();
        if (maySettle() && !found.equals(state.servers)) {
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
  private List<FoundServer> lookPatiently() throws SourceException {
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

  private List<FoundServer> look() throws SourceException {
    List<FoundServer> all =
        switch (origin.kind()) {
          case DNS -> new DnsLookup(origin).hosts();
          case SRV -> new DnsLookup(origin).services();
          case FILE -> ServerFile.read(Path.of(origin.name()));
        };
    List<FoundServer> usable =
        all.stream().filter(s -> fits(s.address())).distinct().sorted(FoundServer.ORDER).toList();
    if (usable.isEmpty()) {
      throw new SourceException(
          "it names no server with " + (origin.ipv6() ? "IPv6" : "IPv4"),
          "if that is meant, take the source out of the configuration");
    }
    if (usable.size() > MOST_SERVERS) {
      throw new SourceException(
          "it names " + usable.size() + " servers, and a service can have " + MOST_SERVERS,
          "let it name those of this service only");
    }
    return usable;
  }

  private boolean fits(InetAddress address) {
    return address instanceof Inet6Address == origin.ipv6()
        && !address.isAnyLocalAddress()
        && !address.isMulticastAddress();
  }

  private synchronized void answered(List<FoundServer> servers) {
    State before = state;
    state = new State(servers, Instant.now(), null);
    if (!closed && before.fault != null) {
      events.accept(new DiscoveryEvent.Recovered(origin.label()));
    }
    if (!closed && !servers.equals(before.servers)) {
      changed.run();
    }
  }

  private synchronized void failed(SourceException why) {
    State before = state;
    int count = before.servers.size();
    String kept =
        count == 0
            ? "it has never named a server"
            : count == 1 ? "its last server stays" : "its last " + count + " servers stay";
    String fault = why.getMessage() + "; " + kept + "; remedy: " + why.remedy();
    state = new State(before.servers, before.answeredAt, fault);
    if (!closed && before.fault == null) {
      events.accept(new DiscoveryEvent.Failed(origin.label(), fault));
    }
  }

  /** Ends it: nothing is reported afterwards. */
  @Override
  public synchronized void close() {
    closed = true;
    LockSupport.unpark(thread);
  }
}
