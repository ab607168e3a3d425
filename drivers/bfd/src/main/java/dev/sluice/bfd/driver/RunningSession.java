package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.Association;
import dev.sluice.bfd.codec.ControlDecoder;
import dev.sluice.bfd.codec.ControlPacket;
import dev.sluice.bfd.codec.LastPacket;
import dev.sluice.bfd.machine.ManagedSession;
import dev.sluice.bfd.machine.Session;
import dev.sluice.bfd.machine.SessionAction;
import dev.sluice.bfd.machine.SessionEvent;
import dev.sluice.linux.loop.EventLoop;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A session's data in the driver, besides the state machine's; owned by one thread. */
final class RunningSession extends ManagedSession {
  final EventLoop.Timer timer;

  /** A peer that is not Up speaks once a second, or as seldom as its idle interval says. */
  private static final Duration SLOWEST = Duration.ofSeconds(1);

  /** So many of its packets may be lost before it counts as silent. */
  private static final int PATIENCE = 3;

  Association association;
  private final LastPacket last = new LastPacket();
  private SessionEvent.@Nullable Heard heard;

  /** Null until {@link #waitsFor} is empty. */
  @Nullable ControlPort port;

  @Nullable PacketSender sender;

  /** The index of the session's interface; 0: any. */
  int ifindex;

  /** The interfaces by which the peer may speak, where the session names none. */
  NeighbourInterfaces peerInterfaces;

  /** Why it cannot run; empty: it runs. */
  String waitsFor = "";

  boolean sendFailed;

  /** The socket's count of dropped packets when the peer was heard last, 32 bits. */
  int dropped;

  /** Why the packet that came last was dropped; null: it was not. */
  private @Nullable BfdCounter fault;

  private long faultNanos;

  /** The reasons for dropping packets that were reported since the last change of state. */
  final Set<BfdCounter> reported = EnumSet.noneOf(BfdCounter.class);

  Instant since = Instant.now();

  final BfdCounts counters = new BfdCounts();
  private final Halves peer;
  private @Nullable Halves local;

  RunningSession(
      Session session,
      boolean caller,
      int firstSequence,
      EventLoop loop,
      Consumer<RunningSession> onTimer) {
    super(session, caller);
    BfdSettings settings = session.settings();
    this.timer = loop.timer(() -> onTimer.accept(this));
    this.association = new Association(settings.authentication(), firstSequence);
    this.peerInterfaces = NeighbourInterfaces.unknown(loop.nowNanos());
    this.peer = Halves.of(settings.ends().peer());
    this.local = Halves.orNull(settings.ends().local());
  }

  /** An address as a packet buffer has it: the upper half of an IPv4 address is 0. */
  record Halves(boolean ipv4, long high, long low) {
    static Halves of(InetAddress address) {
      byte[] bytes = address.getAddress();
      return bytes.length == 4
          ? new Halves(true, 0, bits(bytes, 0, 4))
          : new Halves(false, bits(bytes, 0, 8), bits(bytes, 8, 16));
    }

    static @Nullable Halves orNull(@Nullable InetAddress address) {
      return address == null ? null : of(address);
    }

    private static long bits(byte[] bytes, int from, int to) {
      long value = 0;
      for (int i = from; i < to; i++) {
        value = value << 8 | (bytes[i] & 0xff);
      }
      return value;
    }

    boolean same(boolean v4, long otherHigh, long otherLow) {
      return ipv4 == v4 && high == otherHigh && low == otherLow;
    }
  }

  @Override
  protected boolean canSend() {
    return waitsFor.isEmpty();
  }

  @Override
  protected void count(BfdCounter counter) {
    counters.add(counter);
  }

  @Override
  protected void onStateChange(SessionAction.StateChanged change) {
    since = Instant.now();
    reported.clear();
  }

  /** Whether a packet between these addresses, as their halves, is meant for it. */
  boolean between(boolean v4, long fromHigh, long fromLow, long toHigh, long toLow) {
    return peer.same(v4, fromHigh, fromLow) && (local == null || local.same(v4, toHigh, toLow));
  }

  /** Whether packets that come by this interface may be the peer's. */
  boolean by(int index) {
    return ifindex == 0 || ifindex == index;
  }

  /** The event of a packet; the previous event where the packet repeats the last one. */
  SessionEvent.Heard heard(ControlDecoder decoder) {
    ControlPacket packet = last.of(decoder);
    SessionEvent.Heard event = heard;
    if (event == null || !event.packet().equals(packet)) {
      event = new SessionEvent.Heard(packet);
      heard = event;
    }
    return event;
  }

  /** Notes what became of a packet. */
  void judged(@Nullable BfdCounter reason, long atNanos) {
    fault = reason;
    faultNanos = atNanos;
  }

  private @Nullable BfdCounter dropping(long now) {
    Duration idle = settings().pace().idleTx();
    long recent = (idle.compareTo(SLOWEST) > 0 ? idle : SLOWEST).toNanos() * PATIENCE;
    return session.state() == BfdState.DOWN && now - faultNanos <= recent ? fault : null;
  }

  @Override
  protected void resettle(BfdSettings next, boolean caller) {
    if (!next.authentication().equals(settings().authentication())) {
      association = new Association(next.authentication(), association.nextSequence());
    }
    if (sender != null && next.hops().sent() != settings().hops().sent()) {
      sender.ttl(next.hops().sent());
    }
    super.resettle(next, caller);
    local = Halves.orNull(next.ends().local());
    reported.clear();
  }

  void close() {
    timer.cancel();
    if (sender != null) {
      sender.close();
      sender = null;
    }
    port = null;
  }

  BfdSnapshot.Session snapshot(long now) {
    boolean everHeard = counters.get(BfdCounter.RECEIVED) > 0;
    return new BfdSnapshot.Session(
        party(),
        settings(),
        session.state(),
        since,
        session.diagnostic(),
        session.peerState(),
        session.peerDiagnostic(),
        session.discriminator(),
        session.peerDiscriminator(),
        Duration.ofNanos(session.txInterval()),
        Duration.ofNanos(session.rxInterval()),
        Duration.ofNanos(session.detectionNanos()),
        everHeard ? Duration.ofNanos(Math.max(0, now - session.heardNanos())) : null,
        counters.copy(),
        waitsFor,
        dropping(now));
  }
}
