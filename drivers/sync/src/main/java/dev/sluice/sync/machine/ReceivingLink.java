package dev.sluice.sync.machine;

import dev.sluice.linux.Addresses;
import dev.sluice.lvs.connection.ConnectionStore.Entered;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.SyncSnapshot.Gap;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.SyncSnapshot.Way;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.codec.Message.Round;
import dev.sluice.sync.machine.SyncReceiver.Next;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The life of the link by which we receive one peer's connections, without sockets and threads:
 * what is known of the peer, and when to connect again. Its caller does this:
 *
 * <pre>
 * at first, after a pause  onConnecting; connects, says hello, and reads
 * Read                     reads, for Timing.SILENCE at most; onMessage
 * Enter                    enters the connections; onEntered, and reads
 * AwaitPlane               pollPlane, until that returns another step
 * Close, or any failure    closes the connection; onClosed returns the pause
 * </pre>
 *
 * <p>Other threads may call {@link #snapshot} and {@link #stop}.
 */
public final class ReceivingLink {
  private static final Step READ = new Step.Read();
  private static final Step AWAIT_PLANE = new Step.AwaitPlane();

  /**
   * From then on, the director hears of each page at once: it waits while a copy makes progress.
   */
  private static final long LONG_COPY = Timing.SIGN_OF_LIFE / 2;

  private final LinkHost host;
  private final InetAddress address;
  private final SyncReceiver receiver;
  private final DirectionStatus status;
  private final LongAdder unknown = new LongAdder();
  private final LongAdder homeless = new LongAdder();
  private final LongAdder clashed = new LongAdder();
  private final MissingConnections missing;
  private volatile long director;
  private volatile Contact contact =
      new Contact(/* tried= */ false, /* summary= */ null, /* absence= */ null);
  private volatile boolean stopped;
  private volatile boolean itself;

  /** From the peer's last summary; kept while it is absent. */
  private @Nullable String name;

  private @Nullable String site;
  private int failures;
  private Attempt attempt = new Attempt(0);

  /** See {@link SyncSnapshot.Peer}. It changes as a whole, and after the stage. */
  private record Contact(
      boolean tried, @Nullable DirectorSummary summary, SyncSnapshot.@Nullable Absence absence) {}

  /** The state that ends with a connection. */
  private static final class Attempt {
    final long beganNanos;
    final SenderClock clock = new SenderClock();
    boolean greeted;
    boolean incompatible;
    boolean itself;

    /** The message that is being handled, and the stage in which it came. */
    @Nullable Message message;

    Stage before = Stage.APART;

    /** Since when we are catching up, and the connections that have come in that time. */
    long catchUpNanos;

    int received;

    /** When the last round began. */
    long roundNanos;

    /** The last sign of life while we wait for a plane. */
    long spokeNanos;

    Attempt(long beganNanos) {
      this.beganNanos = beganNanos;
    }
  }

  /** What the caller does next. */
  public sealed interface Step {
    /** Read the next message. */
    record Read() implements Step {}

    /** Enter these into the plane. */
    record Enter(List<SharedConnection> connections) implements Step {}

    /** Read nothing until something forwards here. */
    record AwaitPlane() implements Step {}

    /**
     * Close the connection.
     *
     * @param refused the greeting failed, which the operator has to know
     */
    record Close(String reason, boolean refused) implements Step {}
  }

  /** A link that has not tried to connect yet. */
  public ReceivingLink(LinkHost host, InetAddress address) {
    this.host = host;
    this.address = address;
    this.receiver = new SyncReceiver(host.hello());
    this.missing = new MissingConnections(host, address);
    this.status = new DirectionStatus("connecting to it", host);
  }

  /** The peer's address. */
  public InetAddress address() {
    return address;
  }

  /** Whether this director was the last to answer at the address, which is then no peer's. */
  public boolean isItself() {
    return itself;
  }

  /** The number of the peer's process; 0: it has not answered yet. */
  public long director() {
    return director;
  }

  /** The peer's state, with the opposite direction from {@code receivers}. */
  public SyncSnapshot.Peer snapshot(ConnectedReceivers<?> receivers) {
    // Both of one moment: a peer in step without its summary would look like an old version.
    Contact now;
    Way taking;
    do {
      now = contact;
      taking = status.way();
    } while (!now.equals(contact));
    return new SyncSnapshot.Peer(
        address,
        now.tried(),
        taking,
        receivers.way(address, director),
        unknown.sum(),
        homeless.sum(),
        clashed.sum(),
        now.summary(),
        now.absence());
  }

  /** Whether we could take the peer's addresses: we have a plane, and it is of our site. */
  public boolean wantsRecords() {
    DirectorSummary theirs = contact.summary();
    DirectorSummary ours = host.summary();
    return theirs != null
        && ours != null
        && Objects.equals(theirs.site(), ours.site())
        && host.reader().slots() > 0;
  }

  /** An attempt to connect begins. */
  public void onConnecting() {
    attempt = new Attempt(host.nanos());
  }

  /** The attempt fails for its key, so the peer may well be alive. */
  public void onKeyRefused() {
    attempt.incompatible = true;
  }

  /** Handles a message of the peer. */
  public Step onMessage(Message message, Transport transport) throws IOException {
    TrafficExchange traffic = host.traffic();
    if (attempt.greeted && traffic != null && traffic.onMessage(address, message, host.nanos())) {
      return READ;
    }
    if (!attempt.greeted) {
      attempt.catchUpNanos = host.nanos();
    } else if (message instanceof Message.Clock(long nanos)) {
      attempt.clock.onClock(nanos, host.nanos());
      return READ;
    } else if (message instanceof Round round) {
      onRound(round);
    } else if (message instanceof Message.End) {
      onEnd();
    }
    attempt.message = message;
    attempt.before = receiver.stage();
    // Our table matters only between pages; asking for each would wait for all other readers.
    Long own = message instanceof Message.Connections ? null : host.reader().holding();
    return follow(receiver.on(message, own), transport);
  }

  private void onRound(Round round) {
    attempt.roundNanos = host.nanos();
    missing.onRound(round);
  }

  private void onEnd() {
    missing.onEnd();
    status.lacks(missing.withoutRoom(), missing.gap());
    if (missing.wantsCopy()) {
      receiver.notEntered();
    }
  }

  private Step follow(Next next, Transport transport) throws IOException {
    return switch (next) {
      case Next.Listen _ -> finishMessage();
      case Next.Enter(var connections) ->
          new Step.Enter(attempt.clock.aged(connections, host.nanos()));
      case Next.Removed(var server) -> {
        host.onServerRemoved(address, server);
        yield finishMessage();
      }
      case Next.Say(var have) -> {
        attempt.clock.onRequest(host.nanos());
        transport.say(
            new Message.Have(have.table(), have.scan(), missing.withoutRoom(), missing.gap()));
        yield finishMessage();
      }
      case Next.Wait _ -> {
        status.stands(Stage.SNAPSHOT, "nothing forwards here yet");
        publish(new Contact(true, contact.summary(), null));
        attempt.spokeNanos = host.nanos();
        yield pollPlane(transport);
      }
      case Next.Leave(String reason, boolean own) -> {
        attempt.incompatible = !attempt.greeted;
        attempt.itself = own;
        itself = own;
        yield new Step.Close(reason, attempt.incompatible && !itself);
      }
    };
  }

  /** Goes on after {@link Step.Enter}; {@code result} is null if nothing forwards here. */
  public void onEntered(Step.Enter step, @Nullable Entered result) {
    if (result == null) {
      receiver.notEntered();
    } else {
      unknown.add(result.unknown());
      homeless.add(missing.onEntered(step.connections(), result));
      status.lacks(missing.withoutRoom(), missing.gap());
      clashed.add(result.clashed());
      status.count(step.connections().size());
      if (receiver.stage() == Stage.SNAPSHOT && host.nanos() - attempt.catchUpNanos > LONG_COPY) {
        host.onChange();
      }
    }
    attempt.received += step.connections().size();
    publishStage();
  }

  /** Asks for connections if something forwards here by now, or else keeps the peer waiting. */
  public Step pollPlane(Transport transport) throws IOException {
    Long own = host.reader().holding();
    if (own != null) {
      return follow(receiver.forwards(own), transport);
    }
    if (stopped) {
      return new Step.Close("synchronisation ends", false);
    }
    if (host.nanos() - attempt.spokeNanos > Timing.SIGN_OF_LIFE) {
      transport.say(new Message.NotYet());
      attempt.spokeNanos = host.nanos();
    }
    return AWAIT_PLANE;
  }

  private Step finishMessage() {
    if (!attempt.greeted) {
      attempt.greeted = true;
      itself = false;
      director = receiver.director();
      status.stands(receiver.stage(), "");
      publish(new Contact(/* tried= */ true, /* summary= */ null, /* absence= */ null));
    } else if (attempt.message instanceof Message.Summary(var summary)) {
      publish(new Contact(true, summary, null));
      name = summary.name();
      site = summary.site();
    } else {
      publishStage();
    }
    return READ;
  }

  private void publishStage() {
    Stage now = receiver.stage();
    boolean waits = attempt.message instanceof Message.NotYet && now != Stage.IN_STEP;
    // Before the stage: after a long copy, the direction must not look in sync for a moment.
    if (attempt.message instanceof Message.End && now == Stage.IN_STEP) {
      status.known(host.nanos(), attempt.roundNanos);
    }
    status.stands(now, waits ? "it forwards nothing yet" : "");
    if (attempt.message instanceof Message.End && now != Stage.IN_STEP) {
      status.known(null, null);
    }
    if (now == Stage.IN_STEP && now != attempt.before) {
      host.onEvent(caughtUp());
    } else if (now != attempt.before) {
      attempt.catchUpNanos = host.nanos();
      attempt.received = 0;
    }
  }

  private SyncEvent caughtUp() {
    if (missing.withoutRoom() == 0 && missing.gap() == Gap.NONE) {
      Duration took = Duration.ofNanos(host.nanos() - attempt.catchUpNanos);
      return new SyncEvent.InStep(address, attempt.received, took, receiver.snapshot());
    }
    String why =
        missing.withoutRoom() == 0
            ? "this director could not take over some of them; 'sluice status' says why"
            : missing.withoutRoom()
                + " did not fit into the connection table here; raise 'connections' in lvs_settings to the peer's value, and reload";
    return new SyncEvent.Warning(
        "connections of " + Addresses.text(address) + " are not in sync: " + why);
  }

  private void publish(Contact next) {
    if (!next.equals(contact)) {
      contact = next;
      host.onChange();
    }
  }

  /**
   * Handles the end of an attempt, whether or not it led to a connection.
   *
   * @param chance a random number from 0 to 1
   * @return the nanoseconds until the next attempt
   */
  public long onClosed(String reason, double chance) {
    Stage before = receiver.stage();
    receiver.broke();
    TrafficExchange traffic = host.traffic();
    if (traffic != null) {
      traffic.onClosed(address);
    }
    status.apart(reason);
    SyncSnapshot.Absence known = contact.absence();
    Instant since = known == null ? host.instant() : known.since();
    boolean own = attempt.itself;
    var absence = new SyncSnapshot.Absence(name, site, since, attempt.incompatible, own);
    publish(new Contact(true, null, absence));
    if (!stopped && before != Stage.APART) {
      host.onEvent(new SyncEvent.PeerLost(address, reason));
    }
    boolean worked = before == Stage.IN_STEP && Timing.lasted(host.nanos() - attempt.beganNanos);
    failures = worked ? 0 : failures + 1;
    return own ? Timing.BEFORE_ASKING_ITSELF : Timing.beforeAttempt(failures, chance);
  }

  /** The peer is no longer wanted, so the end of its connection is no loss. */
  public void stop() {
    stopped = true;
  }

  /** Whether {@link #stop} was called. */
  public boolean isStopped() {
    return stopped;
  }
}
