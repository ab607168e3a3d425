package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.codec.ControlDecoder;
import dev.sluice.linux.socket.PacketBuffer;
import java.lang.foreign.Arena;
import java.net.InetAddress;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Receives packets, in the order of RFC 5880 6.8.6: form, session, TTL, authentication, state
 * machine. In the steady state nothing allocates.
 */
final class PacketReceiver {
  /** The greatest value of the length field. */
  private static final int LONGEST = 256;

  /** Packets read from one socket in one turn: a flood must not starve the timers. */
  private static final int PACKETS_PER_TURN = 256;

  /** Packets looked at before a peer counts as lost: all that a socket's buffer holds. */
  private static final int PACKETS_BEFORE_TIMER = 4096;

  private final BfdEngine engine;
  private final PacketBuffer in;
  private final ControlDecoder decoder = new ControlDecoder();
  private final BfdCounts unmatched = new BfdCounts();

  /** The reasons that were reported for packets without a session; the counters count all. */
  private final Set<BfdCounter> reported = EnumSet.noneOf(BfdCounter.class);

  PacketReceiver(BfdEngine engine, Arena arena) {
    this.engine = engine;
    this.in = new PacketBuffer(arena, LONGEST);
  }

  Map<BfdCounter, Long> unmatched() {
    return unmatched.copy();
  }

  /** Faults that were reported are reported once more. */
  void tellAgain() {
    reported.clear();
  }

  void ready(ControlPort port) {
    read(port, PACKETS_PER_TURN);
  }

  /** All that was received until now. */
  void drain(ControlPort port) {
    read(port, PACKETS_BEFORE_TIMER);
  }

  private void read(ControlPort port, int most) {
    for (int i = 0; i < most && port.socket.receive(in) >= 0; i++) {
      take(port);
    }
  }

  private void take(ControlPort port) {
    RunningSession running = accepted(port);
    if (running == null) {
      if (port.unmatchedRate.another(engine.loop.nowNanos())) {
        engine.sockets.guard(port, in.source());
      }
      return;
    }
    running.counters.add(BfdCounter.RECEIVED);
    running.dropped = in.dropped();
    long at = in.receivedNanos();
    engine.table.dispatch(
        running, running.heard(decoder), at, Math.max(at, engine.loop.nowNanos()));
  }

  /** The session that a packet belongs to; null: it is dropped. */
  private @Nullable RunningSession accepted(ControlPort port) {
    BfdCounter fault = decoder.load(in.data(), in.length());
    if (fault != null) {
      reject(null, fault);
      return null;
    }
    RunningSession running = decoder.yours() == 0 ? byAddress(port) : byDiscriminator(port);
    if (running == null) {
      return null;
    }
    fault = judge(running);
    running.judged(fault, in.receivedNanos());
    if (fault != null) {
      reject(running, fault);
      return null;
    }
    return running;
  }

  private @Nullable BfdCounter judge(RunningSession running) {
    if (in.hopLimit() < running.settings().hops().least()) {
      return BfdCounter.TTL;
    }
    BfdCounter fault =
        running.association.verify(decoder, in.receivedNanos(), running.session.detectionNanos());
    // A sender that has the password is the neighbour, whichever interface it speaks from.
    return fault == null
            && !decoder.authenticated()
            && !engine.sockets.leadsTo(running, in.ifindex())
        ? BfdCounter.INTERFACE
        : fault;
  }

  // --- its session ------------------------------------------------------------------------------

  private @Nullable RunningSession byDiscriminator(ControlPort port) {
    RunningSession running = engine.discriminators.get(decoder.yours());
    if (running != null && running.port == port && running.by(in.ifindex())) {
      return running;
    }
    reject(null, BfdCounter.UNKNOWN_DISCRIMINATOR);
    return null;
  }

  /** The first packets of a session do not know our discriminator yet. */
  private @Nullable RunningSession byAddress(ControlPort port) {
    for (int i = 0; i < engine.table.sessions().size(); i++) {
      RunningSession running = engine.table.sessions().get(i);
      if (running.port == port
          && running.by(in.ifindex())
          && running.between(
              in.ipv4(),
              in.sourceHigh(),
              in.sourceLow(),
              in.destinationHigh(),
              in.destinationLow())) {
        return running;
      }
    }
    return called(port);
  }

  /** Somebody who is not configured wants a session. */
  private @Nullable RunningSession called(ControlPort port) {
    BfdCounter refusal =
        engine.table.callerRefusal(
            decoder.state(), port.key.multihop(), decoder.authenticated(), in.hopLimit());
    if (refusal != null) {
      reject(null, refusal);
      return null;
    }
    InetAddress source = in.source();
    InetAddress destination = in.destination();
    String device = engine.sockets.near(source, in.ifindex());
    if (device == null || destination.isMulticastAddress()) {
      reject(null, BfdCounter.STRANGER);
      return null;
    }
    RunningSession running = engine.table.addCaller(source, destination, device);
    return running.waitsFor.isEmpty() ? running : null;
  }

  // --- what is wrong with it --------------------------------------------------------------------

  private void reject(@Nullable RunningSession running, BfdCounter reason) {
    (running == null ? unmatched : running.counters).add(reason);
    if (!(running == null ? reported : running.reported).add(reason)) {
      return;
    }
    if (running != null && reason.authentication()) {
      engine.listener.on(new BfdEvent.AuthenticationFailed(running.party(), reason));
    } else {
      BfdEvent.Party party = running == null ? null : running.party();
      engine.listener.on(new BfdEvent.PacketRejected(party, reason, in.source()));
    }
  }
}
