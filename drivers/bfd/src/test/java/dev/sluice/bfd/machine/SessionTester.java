package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Endpoints;
import dev.sluice.bfd.BfdSettings.Timing;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.BfdControlPacket;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A session with a clock in the test's hand, and what it did since it was asked last. */
final class SessionTester {
  static final long MILLI = 1_000_000;
  static final int THEIRS = 0xbeef;

  final BfdSessionVariables session;
  long now = 1_000 * MILLI;
  private List<BfdSessionAction> done = new ArrayList<>();

  SessionTester(BfdSettings settings) {
    session = new BfdSessionVariables(settings, 0xcafe, 7, now);
  }

  static BfdSettings settings(long millis, int multiplier) {
    return BfdSettings.of(
        "peer",
        Endpoints.to(InetAddress.ofLiteral("10.77.0.2")),
        Timing.every(Duration.ofMillis(millis), multiplier));
  }

  /** A peer's packet with 50 ms and multiplier 3. */
  static BfdControlPacket says(BfdState state) {
    return says(state, 50, 50, 3);
  }

  static BfdControlPacket says(BfdState state, long txMillis, long rxMillis, int multiplier) {
    return new BfdControlPacket(
        0,
        state,
        false,
        false,
        false,
        false,
        multiplier,
        THEIRS,
        0xcafe,
        txMillis * 1000,
        rxMillis * 1000,
        0);
  }

  static BfdControlPacket poll(BfdControlPacket p) {
    return flags(p, true, false, p.demand());
  }

  static BfdControlPacket fin(BfdControlPacket p) {
    return flags(p, false, true, p.demand());
  }

  static BfdControlPacket demand(BfdControlPacket p) {
    return flags(p, p.poll(), p.fin(), true);
  }

  private static BfdControlPacket flags(
      BfdControlPacket p, boolean poll, boolean fin, boolean demand) {
    return new BfdControlPacket(
        p.diagnostic(),
        p.state(),
        poll,
        fin,
        false,
        demand,
        p.multiplier(),
        p.mine(),
        p.yours(),
        p.minTxMicros(),
        p.minRxMicros(),
        p.minEchoMicros());
  }

  SessionTester hears(BfdControlPacket packet) {
    return on(new BfdSessionInput.PacketReceived(packet), now);
  }

  SessionTester on(BfdSessionInput event, long at) {
    BfdStateMachine.on(session, event, at, now, done);
    return this;
  }

  /** Time passes in one leap; the machine hears of it at its end. */
  SessionTester leaps(long millis) {
    now += millis * MILLI;
    return on(new BfdSessionInput.TimerExpired(), now);
  }

  /** Time passes, and the machine is woken whenever it wants to be. */
  SessionTester waits(long millis) {
    long end = now + millis * MILLI;
    while (session.deadlineNanos() <= end) {
      now = Math.max(now, session.deadlineNanos());
      on(new BfdSessionInput.TimerExpired(), now);
    }
    now = end;
    return this;
  }

  /** Up, and the poll answered. */
  SessionTester up() {
    hears(says(BfdState.DOWN)).hears(says(BfdState.UP)).hears(fin(says(BfdState.UP)));
    done();
    return this;
  }

  /** The actions since the last call. */
  List<BfdSessionAction> done() {
    List<BfdSessionAction> all = done;
    done = new ArrayList<>();
    return all;
  }

  /** The packets among the actions since the last call. */
  List<BfdSessionAction> sent() {
    return done().stream().filter(a -> a instanceof BfdSessionAction.Send).toList();
  }
}
