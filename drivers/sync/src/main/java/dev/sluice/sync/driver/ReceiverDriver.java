package dev.sluice.sync.driver;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.SourceAddress;
import dev.sluice.lvs.connection.ConnectionStore.Entered;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.Greeting;
import dev.sluice.sync.machine.SyncReceiver;
import dev.sluice.sync.machine.SyncReceiver.Next;
import dev.sluice.sync.machine.Timing;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Receives the connections of one peer: connects to it, again and again. {@link SyncReceiver}
 * decides what to do.
 */
final class ReceiverDriver implements Runnable {
  private static final int CONNECT_MILLIS = 3_000;
  private static final long LOOK_FOR_PLANE = 50_000_000;

  final InetAddress peer;
  private final int port;
  private final DriverContext shared;
  private final SyncReceiver receiver;
  private final DirectionStatus status;
  private volatile long director;
  private volatile Contact contact = new Contact(false, null, null);

  /** By which the peer called itself last. */
  private @Nullable String name;

  private @Nullable String site;

  private final LongAdder unknown = new LongAdder();
  private final LongAdder homeless = new LongAdder();
  private final LongAdder clashed = new LongAdder();
  private volatile @Nullable Socket socket;
  private volatile @Nullable PeerLink link;
  private volatile boolean closed;
  private volatile @Nullable Thread thread;

  /** Why we ended the last connection; empty: we did not. */
  private String left = "";

  /** See {@link SyncSnapshot.Absence#refused}; of the last attempt. */
  private boolean incompatible;

  /** See {@link SyncSnapshot.Peer}. It changes as a whole, and after the stage. */
  private record Contact(
      boolean tried, @Nullable DirectorSummary summary, SyncSnapshot.@Nullable Absence absence) {}

  ReceiverDriver(DriverContext shared, InetAddress peer, int port) {
    this.status = new DirectionStatus("connecting to it", shared.changed);
    this.shared = shared;
    this.peer = peer;
    this.port = port;
    this.receiver = new SyncReceiver(shared.ours);
  }

  /** The number of the peer's process; 0: it has not answered yet. */
  long director() {
    return director;
  }

  SyncSnapshot.Peer snapshot() {
    // Both of one moment: a peer in step without its summary would look like an old version.
    Contact now;
    SyncSnapshot.Way taking;
    do {
      now = contact;
      taking = status.way();
    } while (!now.equals(contact));
    return new SyncSnapshot.Peer(
        peer,
        now.tried(),
        taking,
        shared.receivers.way(peer, director),
        unknown.sum(),
        homeless.sum(),
        clashed.sum(),
        now.summary(),
        now.absence());
  }

  private void publish(Contact next) {
    if (!next.equals(contact)) {
      contact = next;
      shared.changed.run();
    }
  }

  @Override
  public void run() {
    thread = Thread.currentThread();
    int failures = 0;
    while (!closed) {
      long began = System.nanoTime();
      boolean worked = attempt() && Timing.lasted(System.nanoTime() - began);
      failures = worked ? 0 : failures + 1;
      long pause =
          left.equals(Greeting.ITSELF)
              ? Timing.BEFORE_ASKING_ITSELF
              : Timing.beforeAttempt(failures, ThreadLocalRandom.current().nextDouble());
      rest(System.nanoTime() + pause);
    }
  }

  private void rest(long until) {
    for (long left = until - System.nanoTime(); left > 0 && !closed; ) {
      LockSupport.parkNanos(left);
      left = until - System.nanoTime();
    }
  }

  /** Connects once, and returns whether it came into step. */
  private boolean attempt() {
    String reason;
    left = "";
    incompatible = false;
    try (Socket plain = new Socket()) {
      socket = plain;
      reason = closed ? "" : connect(plain);
    } catch (IOException e) {
      PeerLink ended = link;
      reason = ended == null ? FailureReasons.of(e) : ended.reason(e);
    } catch (RuntimeException e) {
      shared.broken(e);
      reason = "a fault in sluice";
    }
    Stage before = receiver.stage();
    receiver.broke();
    link = null;
    status.apart(reason);
    SyncSnapshot.Absence known = contact.absence();
    Instant since = known == null ? Instant.now() : known.since();
    publish(new Contact(true, null, new SyncSnapshot.Absence(name, site, since, incompatible)));
    if (!closed && before != Stage.APART) {
      shared.events.accept(new SyncEvent.PeerLost(peer, reason));
    }
    return before == Stage.IN_STEP;
  }

  /** Returns why the connection ended, or never began. */
  private String connect(Socket plain) throws IOException {
    PeerTls tls = shared.keys.tls();
    if (tls == null) {
      incompatible = true;
      return "there is no key here: " + shared.keys.fault();
    }
    try {
      plain.setTcpNoDelay(true);
      InetAddress from = SourceAddress.to(peer);
      if (from != null) {
        plain.bind(new InetSocketAddress(from, 0));
      }
      plain.connect(new InetSocketAddress(peer, port), CONNECT_MILLIS);
    } catch (IOException e) {
      return FailureReasons.ofConnecting(e, port);
    } catch (SyscallException e) {
      return String.valueOf(e.getMessage());
    }
    PeerLink made;
    Message hello;
    try {
      made = new PeerLink(plain, tls.client(plain));
      link = made;
      checkKey();
      made.say(shared.ours);
      hello = made.read(Timing.SILENCE);
    } catch (IOException e) {
      incompatible = e instanceof SSLException || e.getCause() instanceof SSLException;
      return refused(FailureReasons.of(e));
    }
    long began = System.nanoTime();
    Next next = follow(made, receiver.on(hello, shared.scanner.holding()));
    if (next instanceof Next.Leave(String reason)) {
      incompatible = true;
      return reason.equals(Greeting.ITSELF) ? leave(reason) : refused(reason);
    }
    director = receiver.director();
    status.stands(receiver.stage(), "");
    publish(new Contact(true, null, null));
    return take(made, began);
  }

  private String leave(String reason) {
    left = reason;
    return reason;
  }

  private String refused(String reason) {
    if (!closed) {
      shared.refusals.report(peer, true, reason);
    }
    return reason;
  }

  private String take(PeerLink from, long began) throws IOException {
    long start = began;
    int taken = 0;
    while (true) {
      Message message = from.read(Timing.SILENCE);
      if (message instanceof Message.Round round && round.snapshot()) {
        shared.access.afresh();
      }
      Stage before = receiver.stage();
      // Which table is ours matters only between pages; asking for each page would make it wait for
      // all other readers.
      boolean page = message instanceof Message.Connections;
      Next next = follow(from, receiver.on(message, page ? null : shared.scanner.holding()));
      if (next instanceof Next.Leave(String reason)) {
        return reason;
      }
      if (message instanceof Message.Summary(var director)) {
        publish(new Contact(true, director, null));
        name = director.name();
        site = director.site();
        continue; // nothing about connections
      }
      if (message instanceof Message.Connections(var connections)) {
        taken += connections.size();
      }
      Stage now = receiver.stage();
      boolean waits = message instanceof Message.NotYet && now != Stage.IN_STEP;
      status.stands(now, waits ? "it forwards nothing yet" : "");
      if (message instanceof Message.End) {
        status.known(now == Stage.IN_STEP ? System.nanoTime() : null);
      }
      if (now == Stage.IN_STEP && before != now) {
        shared.refusals.forget(peer);
        Duration took = Duration.ofNanos(System.nanoTime() - start);
        shared.events.accept(new SyncEvent.InStep(peer, taken, took, receiver.snapshot()));
      } else if (now != before) {
        start = System.nanoTime();
        taken = 0;
      }
    }
  }

  /** Carries out a decision, and returns the last one. */
  private Next follow(PeerLink to, Next next) throws IOException {
    switch (next) {
      case Next.Listen _, Next.Leave _ -> {}
      case Next.Enter(var connections) -> enter(connections);
      case Next.Removed(var server) -> shared.access.removed(server);
      case Next.Say(var have) -> to.say(have);
      case Next.Wait _ -> {
        return follow(to, receiver.forwards(awaitPlane(to)));
      }
    }
    return next;
  }

  private void enter(List<SharedConnection> connections) {
    Entered entered = shared.access.enter(connections);
    if (entered == null) {
      receiver.notEntered();
    } else {
      unknown.add(entered.unknown());
      homeless.add(entered.homeless());
      clashed.add(entered.clashed());
      status.count(connections.size());
    }
  }

  private long awaitPlane(PeerLink to) throws IOException {
    status.stands(Stage.SNAPSHOT, "nothing forwards here yet");
    publish(new Contact(true, contact.summary(), null));
    long spoke = System.nanoTime();
    Long table = shared.scanner.holding();
    while (table == null) {
      if (closed) {
        throw new IOException("synchronisation ends");
      }
      if (System.nanoTime() - spoke > Timing.SIGN_OF_LIFE) {
        to.say(new Message.NotYet());
        spoke = System.nanoTime();
      }
      LockSupport.parkNanos(LOOK_FOR_PLANE);
      table = shared.scanner.holding();
    }
    return table;
  }

  /** Ends the connection if its key has been dropped. */
  void checkKey() {
    PeerLink now = link;
    if (now != null) {
      shared.keys.check(now);
    }
  }

  void close() {
    closed = true;
    Socket now = socket;
    if (now != null) {
      PeerLink.close(now);
    }
    Thread running = thread;
    if (running != null) {
      LockSupport.unpark(running);
    }
  }
}
