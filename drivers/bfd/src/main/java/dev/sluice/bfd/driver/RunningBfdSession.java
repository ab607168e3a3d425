package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.BfdAuthenticator;
import dev.sluice.bfd.codec.BfdControlPacket;
import dev.sluice.bfd.codec.ControlPacketDecoder;
import dev.sluice.bfd.codec.LastPacketCache;
import dev.sluice.bfd.machine.BfdSessionAction;
import dev.sluice.bfd.machine.BfdSessionInput;
import dev.sluice.bfd.machine.BfdSessionVariables;
import dev.sluice.bfd.machine.ManagedBfdSession;
import dev.sluice.linux.loop.EventLoop;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A BFD session with the resources that it needs on a real network: its sockets, timer,
 * authentication state and counters. The protocol state is in the inherited {@link
 * BfdSessionVariables}. {@link BfdEngine} creates it, and only the BFD thread uses it.
 */
final class RunningBfdSession extends ManagedBfdSession {
  final EventLoop.Timer timer;

  /** The lower bound for the assumed packet interval of a peer that is not Up. */
  private static final Duration MIN_IDLE_INTERVAL = Duration.ofSeconds(1);

  /** The reason for a dropped packet is shown in snapshots for this many idle intervals. */
  private static final int MAX_MISSED_PACKETS = 3;

  BfdAuthenticator authenticator;
  private final LastPacketCache last = new LastPacketCache();
  private BfdSessionInput.@Nullable PacketReceived receivedEvent;

  /** The shared receive socket. It is null until the session's sockets have been opened. */
  @Nullable BfdReceiveSocket port;

  @Nullable BfdSendSocket sender;

  /** The index of the session's interface, or 0 if the session is not bound to one. */
  int ifindex;

  /**
   * The interfaces on which the peer's packets are accepted, if the session is not bound to one.
   */
  NeighbourInterfaces peerInterfaces;

  /** Why the session cannot run, or empty if it runs. */
  String waitReason = "";

  boolean sendFailed;

  /** The socket's 32-bit overflow counter at the time of the peer's last packet. */
  int socketDropCount;

  /** Why the last packet was dropped, or null if it was accepted. */
  private @Nullable BfdCounter fault;

  private long faultNanos;

  /** The reasons for dropping packets that were reported since the last change of state. */
  final Set<BfdCounter> reported = EnumSet.noneOf(BfdCounter.class);

  Instant since = Instant.now();

  final BfdCounterValues counters = new BfdCounterValues();
  private final AddressHalves peer;
  private @Nullable AddressHalves local;

  RunningBfdSession(
      BfdSessionVariables session,
      boolean caller,
      int firstSequence,
      EventLoop loop,
      Consumer<RunningBfdSession> onTimer) {
    super(session, caller);
    BfdSettings settings = session.settings();
    this.timer = loop.timer(() -> onTimer.accept(this));
    this.authenticator = new BfdAuthenticator(settings.authentication(), firstSequence);
    this.peerInterfaces = NeighbourInterfaces.unknown(loop.nowNanos());
    this.peer = AddressHalves.of(settings.ends().peer());
    this.local = AddressHalves.orNull(settings.ends().local());
  }

  /**
   * An IP address as two longs, for comparison with a packet buffer without allocation. The upper
   * half of an IPv4 address is 0.
   */
  record AddressHalves(boolean ipv4, long high, long low) {
    static AddressHalves of(InetAddress address) {
      byte[] bytes = address.getAddress();
      return bytes.length == 4
          ? new AddressHalves(true, 0, bits(bytes, 0, 4))
          : new AddressHalves(false, bits(bytes, 0, 8), bits(bytes, 8, 16));
    }

    static @Nullable AddressHalves orNull(@Nullable InetAddress address) {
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
    return waitReason.isEmpty();
  }

  @Override
  protected void count(BfdCounter counter) {
    counters.add(counter);
  }

  @Override
  protected void onStateChange(BfdSessionAction.StateChanged change) {
    since = Instant.now();
    reported.clear();
  }

  /**
   * Returns whether a packet with these source and destination addresses belongs to this session.
   */
  boolean matchesAddresses(boolean v4, long fromHigh, long fromLow, long toHigh, long toLow) {
    return peer.same(v4, fromHigh, fromLow) && (local == null || local.same(v4, toHigh, toLow));
  }

  /** Returns whether a packet that arrives on this interface can belong to the session. */
  boolean acceptsInterface(int index) {
    return ifindex == 0 || ifindex == index;
  }

  /**
   * Returns the state machine event for a packet. Reuses the previous event if the packet repeats
   * the last one.
   */
  BfdSessionInput.PacketReceived receivedEvent(ControlPacketDecoder decoder) {
    BfdControlPacket packet = last.of(decoder);
    BfdSessionInput.PacketReceived event = receivedEvent;
    if (event == null || !event.packet().equals(packet)) {
      event = new BfdSessionInput.PacketReceived(packet);
      receivedEvent = event;
    }
    return event;
  }

  /** Records why a packet was dropped, or null if it was accepted. */
  void recordValidation(@Nullable BfdCounter reason, long atNanos) {
    fault = reason;
    faultNanos = atNanos;
  }

  private @Nullable BfdCounter recentDropReason(long now) {
    Duration idle = settings().timing().idleTx();
    long recent =
        (idle.compareTo(MIN_IDLE_INTERVAL) > 0 ? idle : MIN_IDLE_INTERVAL).toNanos()
            * MAX_MISSED_PACKETS;
    return session.state() == BfdState.DOWN && now - faultNanos <= recent ? fault : null;
  }

  @Override
  protected void replaceSettings(BfdSettings next, boolean caller) {
    if (!next.authentication().equals(settings().authentication())) {
      authenticator = new BfdAuthenticator(next.authentication(), authenticator.nextSequence());
    }
    if (sender != null && next.hops().sent() != settings().hops().sent()) {
      sender.setTtl(next.hops().sent());
    }
    super.replaceSettings(next, caller);
    local = AddressHalves.orNull(next.ends().local());
    reported.clear();
  }

  /** Returns whether the session is Down, and its receive socket is bound to a VRF. */
  boolean isDownInVrf() {
    return session.state() == BfdState.DOWN && port != null && !port.key.vrf().isEmpty();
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
    boolean everReceived = counters.get(BfdCounter.RECEIVED) > 0;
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
        everReceived ? Duration.ofNanos(Math.max(0, now - session.lastReceivedNanos())) : null,
        counters.copy(),
        waitReason,
        recentDropReason(now));
  }
}
