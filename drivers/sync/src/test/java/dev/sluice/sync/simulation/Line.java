package dev.sluice.sync.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.FrameReader;
import dev.sluice.sync.codec.FrameWriter;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.Greeting;
import dev.sluice.sync.machine.SyncReceiver;
import dev.sluice.sync.machine.SyncSender;
import dev.sluice.sync.machine.Timing;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * One direction between two directors: a TCP connection that comes and goes, and both of its ends.
 */
final class Line {
  private final Random random;
  private final SimulatedPeer taking;
  private SimulatedPeer giving;
  private final SyncReceiver receiver;
  private @Nullable Open open;
  private int failures;
  private long notBefore;

  /** The time until which no byte passes. */
  long cutUntil;

  /** The connections that the last snapshot or update had to contain. */
  private Map<Long, Integer> promised = Map.of();

  int snapshots;
  int catchUps;

  Line(Random random, SimulatedPeer taking, SimulatedPeer giving) {
    this.random = random;
    this.taking = taking;
    this.giving = giving;
    this.receiver = new SyncReceiver(Greeting.of(taking.id));
  }

  /** The objects that live as long as the TCP connection. */
  private static final class Open {
    final ByteArrayOutputStream toSender = new ByteArrayOutputStream();
    final ByteArrayOutputStream toReceiver = new ByteArrayOutputStream();
    final FrameWriter receiverSays = new FrameWriter(toSender);
    final FrameWriter senderSays = new FrameWriter(toReceiver);
    final FrameReader receiverHears = new FrameReader();
    final FrameReader senderHears = new FrameReader();
    final SyncSender sender = new SyncSender();
    boolean greeted;
    boolean waits;
    boolean empty;
    long seen;
    long heardAt;
    long round;
  }

  boolean inStep() {
    return receiver.stage() == Stage.IN_STEP;
  }

  SimulatedPeer taking() {
    return taking;
  }

  SimulatedPeer giving() {
    return giving;
  }

  /** Replaces the sender's process. */
  void givenBy(SimulatedPeer next) {
    giving = next;
  }

  void breaks(long now) {
    if (open != null) {
      open = null;
      failures = inStep() ? 0 : failures + 1;
      receiver.broke();
      notBefore = now + Timing.beforeAttempt(failures, random.nextDouble());
    }
  }

  /** Lets one thing happen, if anything can. */
  void step(long now) throws IOException {
    Open o = open;
    if (o == null) {
      if (now >= notBefore && now >= cutUntil) {
        open = new Open();
        open.heardAt = now;
        open.receiverSays.write(Greeting.of(taking.id));
        open.receiverSays.flush();
      }
    } else if (now - o.heardAt > Timing.SILENCE) {
      breaks(now);
    } else if (now >= cutUntil) {
      if (random.nextBoolean()) {
        receiverActs(o, now);
      } else {
        senderActs(o, now);
      }
    }
  }

  private void some(ByteArrayOutputStream from, FrameReader to) throws IOException {
    byte[] bytes = from.toByteArray();
    int count = Math.min(bytes.length, 1 + random.nextInt(400));
    if (count > 0) {
      to.fill(new ByteArrayInputStream(bytes, 0, count));
      from.reset();
      from.write(bytes, count, bytes.length - count);
    }
  }

  // --- the receiver -----------------------------------------------------------------------------

  private @Nullable Long own(SimulatedPeer director) {
    return director.store.access().store() == null ? null : director.store.table();
  }

  private void receiverActs(Open o, long now) throws IOException {
    if (o.waits) {
      Long own = own(taking);
      o.heardAt = now;
      if (own != null) {
        o.waits = false;
        follow(o, receiver.forwards(own));
      }
      return;
    }
    if (o.toReceiver.size() > 0) {
      o.heardAt = now;
    }
    some(o.toReceiver, o.receiverHears);
    for (Message m = o.receiverHears.next(); m != null; m = o.receiverHears.next()) {
      Stage before = receiver.stage();
      follow(o, receiver.on(m, own(taking)));
      if (m instanceof Message.End && inStep()) {
        assertThat(taking.store.all())
            .as("in step, %s", receiver.snapshot() ? "snapshot" : "changes")
            .satisfies(all ->
                promised.forEach(
                    (c, n) -> assertThat(all.get(c)).isNotNull().isGreaterThanOrEqualTo(n)));
        if (before != Stage.IN_STEP) {
          snapshots += receiver.snapshot() ? 1 : 0;
          catchUps += receiver.snapshot() ? 0 : 1;
        }
      }
    }
  }

  private void follow(Open o, SyncReceiver.Next next) throws IOException {
    switch (next) {
      // Only words for people depend on which servers were removed.
      case SyncReceiver.Next.Listen _, SyncReceiver.Next.Removed _ -> {}
      case SyncReceiver.Next.Enter(var connections) -> {
        if (taking.store.access().enter(connections) == null) {
          receiver.notEntered();
        }
      }
      case SyncReceiver.Next.Say(var have) -> {
        o.receiverSays.write(have);
        o.receiverSays.flush();
      }
      case SyncReceiver.Next.Wait _ -> o.waits = true;
      case SyncReceiver.Next.Leave(String reason) -> throw new AssertionError(reason);
    }
  }

  // --- the sender -------------------------------------------------------------------------------

  private void senderActs(Open o, long now) throws IOException {
    some(o.toSender, o.senderHears);
    for (Message m = o.senderHears.next(); m != null; m = o.senderHears.next()) {
      if (!o.greeted) {
        assertThat(m).isInstanceOf(Message.Hello.class);
        o.greeted = true;
        o.senderSays.write(Greeting.of(giving.id));
      } else {
        assertThat(o.sender.receive(m)).isNull();
      }
    }
    Long own = own(giving);
    if (o.sender.isSending()) {
      if (own == null || own != o.round) {
        o.sender.lost();
      } else {
        page(o, now);
      }
    } else if (o.sender.asked()) {
      if (own == null) {
        o.senderSays.write(new Message.NotYet());
      } else if (giving.scan != null && giving.scan.number() != o.seen) {
        SimulatedPeer.Scan scan = giving.scan;
        if (scan.table() == own) {
          o.seen = scan.number();
          o.round = own;
          promised = scan.ours();
          o.sender.begins(own, scan.scan(), now);
          o.empty = true;
        }
      }
    }
    o.senderSays.flush();
  }

  private void page(Open o, long now) throws IOException {
    if (o.sender.from() >= 0) {
      var page = giving.store.changed(o.sender.round().after(), o.sender.from());
      if (o.empty && !page.connections().isEmpty()) {
        o.senderSays.write(o.sender.round());
        o.empty = false;
      }
      o.senderSays.write(new Message.Connections(page.connections()));
      o.sender.read(page.next());
    } else if (o.sender.ends(o.empty, now)) {
      if (o.empty) {
        o.senderSays.write(o.sender.round());
      }
      o.senderSays.write(new Message.End());
    }
  }
}
