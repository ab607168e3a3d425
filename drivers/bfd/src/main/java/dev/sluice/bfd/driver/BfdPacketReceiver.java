package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.codec.ControlPacketDecoder;
import dev.sluice.linux.socket.PacketBuffer;
import java.lang.foreign.Arena;
import java.net.InetAddress;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads BFD packets from a {@link BfdReceiveSocket}, validates them, and passes them to their
 * session's state machine. The checks follow RFC 5880 6.8.6: format, session lookup, TTL and
 * authentication. A rejected packet is counted by reason, and each reason is reported only once.
 *
 * <p>{@link BfdEngine} owns the receiver, which runs on the BFD thread and allocates nothing in the
 * steady state.
 */
final class BfdPacketReceiver {
  /** The size of the receive buffer, which covers any value of the one-byte length field. */
  private static final int MAX_PACKET_BYTES = 256;

  /**
   * Limits the packets read from one socket in one loop iteration, so that a flood cannot starve
   * the timers.
   */
  private static final int PACKETS_PER_ITERATION = 256;

  /** Limits the packets read before a peer is declared down. It covers a full socket buffer. */
  private static final int PACKETS_BEFORE_TIMER = 4096;

  private final BfdEngine engine;
  private final PacketBuffer in;
  private final ControlPacketDecoder decoder = new ControlPacketDecoder();
  private final BfdCounterValues unmatched = new BfdCounterValues();

  /**
   * The drop reasons that have already been reported for packets without a session. The counters
   * still count every packet.
   */
  private final Set<BfdCounter> reported = EnumSet.noneOf(BfdCounter.class);

  BfdPacketReceiver(BfdEngine engine, Arena arena) {
    this.engine = engine;
    this.in = new PacketBuffer(arena, MAX_PACKET_BYTES);
  }

  Map<BfdCounter, Long> unmatched() {
    return unmatched.copy();
  }

  /** Allows each drop reason of packets without a session to be reported again. */
  void resetReported() {
    reported.clear();
  }

  void onReadable(BfdReceiveSocket port) {
    read(port, PACKETS_PER_ITERATION);
  }

  /** Processes all packets that are queued on the socket. */
  void drain(BfdReceiveSocket port) {
    read(port, PACKETS_BEFORE_TIMER);
  }

  private void read(BfdReceiveSocket port, int maxPackets) {
    for (int i = 0; i < maxPackets && port.socket.receive(in) >= 0; i++) {
      onPacket(port);
    }
  }

  private void onPacket(BfdReceiveSocket port) {
    RunningBfdSession running = matchAndValidate(port);
    if (running == null) {
      if (port.unmatchedRate.countAndCheckFlood(engine.loop.nowNanos())) {
        engine.sockets.installFloodFilter(port, in.source());
      }
      return;
    }
    running.counters.add(BfdCounter.RECEIVED);
    running.socketDropCount = in.dropped();
    long at = in.receivedNanos();
    engine.table.dispatch(
        running, running.receivedEvent(decoder), at, Math.max(at, engine.loop.nowNanos()));
  }

  /**
   * Validates the received packet, and returns its session. Returns null if the packet is dropped.
   */
  private @Nullable RunningBfdSession matchAndValidate(BfdReceiveSocket port) {
    BfdCounter fault = decoder.load(in.data(), in.length());
    if (fault != null) {
      reject(null, fault);
      return null;
    }
    RunningBfdSession running =
        decoder.yourDiscriminator() == 0 ? byAddress(port) : byDiscriminator(port);
    if (running == null) {
      return null;
    }
    fault = validate(running);
    running.recordValidation(fault, in.receivedNanos());
    if (fault != null) {
      reject(running, fault);
      return null;
    }
    return running;
  }

  private @Nullable BfdCounter validate(RunningBfdSession running) {
    if (in.hopLimit() < running.settings().hops().minReceived()) {
      return BfdCounter.TTL;
    }
    BfdCounter fault =
        running.authenticator.verify(decoder, in.receivedNanos(), running.session.detectionNanos());
    // An authenticated packet is from the neighbor, whichever interface it arrives on.
    return fault == null
            && !decoder.authenticated()
            && !engine.sockets.isValidIngress(running, in.ifindex())
        ? BfdCounter.INTERFACE
        : fault;
  }

  // --- session lookup ----------------------------------------------------------------------------

  private @Nullable RunningBfdSession byDiscriminator(BfdReceiveSocket port) {
    RunningBfdSession running = engine.discriminators.get(decoder.yourDiscriminator());
    if (running != null && running.port == port && running.acceptsInterface(in.ifindex())) {
      return running;
    }
    reject(null, BfdCounter.UNKNOWN_DISCRIMINATOR);
    return null;
  }

  /**
   * Finds the session by the packet's addresses. The peer's first packets do not carry our
   * discriminator yet.
   */
  private @Nullable RunningBfdSession byAddress(BfdReceiveSocket port) {
    for (int i = 0; i < engine.table.sessions().size(); i++) {
      RunningBfdSession running = engine.table.sessions().get(i);
      if (running.port == port
          && running.matchesAddresses(
              in.ipv4(),
              in.sourceHigh(),
              in.sourceLow(),
              in.destinationHigh(),
              in.destinationLow())) {
        if (running.acceptsInterface(in.ifindex())) {
          return running;
        }
        if (running.settings().passive() && !running.caller()) {
          // The interface may have been created again. A passive session that is down sends
          // nothing, so no failed send reveals that.
          running.sendFailed = true;
          engine.sockets.scheduleRetry();
        }
      }
    }
    return acceptCaller(port);
  }

  /**
   * Starts a session for a caller, which is a peer that is not configured here. Returns null if the
   * caller is refused or its session cannot run yet.
   */
  private @Nullable RunningBfdSession acceptCaller(BfdReceiveSocket port) {
    BfdCounter refusal =
        engine.table.callerRefusal(
            decoder.state(), port.key.multihop(), decoder.authenticated(), in.hopLimit());
    if (refusal != null) {
      reject(null, refusal);
      return null;
    }
    InetAddress source = in.source();
    InetAddress destination = in.destination();
    String device = engine.sockets.onLinkDevice(source, in.ifindex());
    if (device == null || destination.isMulticastAddress()) {
      reject(null, BfdCounter.STRANGER);
      return null;
    }
    RunningBfdSession running = engine.table.addCaller(source, destination, device);
    return running.waitReason.isEmpty() ? running : null;
  }

  // --- rejected packets --------------------------------------------------------------------------

  private void reject(@Nullable RunningBfdSession running, BfdCounter reason) {
    (running == null ? unmatched : running.counters).add(reason);
    if (!(running == null ? reported : running.reported).add(reason)) {
      return;
    }
    if (running != null && reason.isAuthenticationFailure()) {
      engine.listener.on(new BfdEvent.AuthenticationFailed(running.party(), reason));
    } else {
      BfdEvent.Party party = running == null ? null : running.party();
      engine.listener.on(new BfdEvent.PacketRejected(party, reason, in.source()));
    }
  }
}
