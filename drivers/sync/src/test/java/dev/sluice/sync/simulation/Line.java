package dev.sluice.sync.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.FrameReader;
import dev.sluice.sync.codec.FrameWriter;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.machine.ConnectionStoreReader.Scan;
import dev.sluice.sync.machine.ReceivingLink;
import dev.sluice.sync.machine.ReceivingLink.Step;
import dev.sluice.sync.machine.SendingLink;
import dev.sluice.sync.machine.SyncMessageSink;
import dev.sluice.sync.machine.SyncTiming;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * One direction between two directors: a TCP connection that comes and goes, and both of its ends.
 */
final class Line {
  private final Random random;
  private final SimulatedPeer taking;
  private SimulatedPeer giving;
  private final ReceivingLink receiver;
  private @Nullable Open open;

  private long notBefore;

  /** The time until which no byte passes. */
  long cutUntil;

  /** The connections that the last snapshot or update had to contain. */
  private Map<Long, Integer> promised = Map.of();

  Line(Random random, SimulatedPeer taking, SimulatedPeer giving) {
    this.random = random;
    this.taking = taking;
    this.giving = giving;
    this.receiver = new ReceivingLink(taking, giving.address);
  }

  /** The objects that live as long as the TCP connection. */
  private final class Open {
    final Pipe toSender = new Pipe();
    final Pipe toReceiver = new Pipe();
    @Nullable SendingLink sender;
    boolean waits;
    long heardAt;
  }

  /** Encoded messages, which arrive in pieces of random length. */
  private final class Pipe implements SyncMessageSink {
    final ByteArrayOutputStream underWay = new ByteArrayOutputStream();
    final FrameWriter writer = new FrameWriter(underWay);
    final FrameReader reader = new FrameReader();

    @Override
    public void write(SyncMessage message) throws IOException {
      writer.write(message);
    }

    @Override
    public void flush() throws IOException {
      writer.flush();
    }

    @Override
    public void close(String reason) {
      throw new AssertionError(reason);
    }

    /** Returns whether any bytes arrived. */
    boolean deliver() throws IOException {
      byte[] bytes = underWay.toByteArray();
      int count = Math.min(bytes.length, 1 + random.nextInt(400));
      if (count > 0) {
        reader.fill(new ByteArrayInputStream(bytes, 0, count));
        underWay.reset();
        underWay.write(bytes, count, bytes.length - count);
      }
      return count > 0;
    }
  }

  boolean inStep() {
    return receiver.snapshot(taking.receivers).inbound().stage() == Stage.IN_STEP;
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
      if (open.sender != null) {
        open.sender.onClosed("it broke");
      }
      open = null;
      notBefore = now + receiver.onClosed("it broke", random.nextDouble());
    }
  }

  /** Lets one thing happen, if anything can. */
  void step(long now) throws IOException {
    Open o = open;
    if (o == null) {
      if (now >= notBefore && now >= cutUntil) {
        open = new Open();
        open.heardAt = now;
        receiver.onConnecting();
        open.toSender.send(taking.hello());
      }
    } else if (now - o.heardAt > SyncTiming.SILENCE_TIMEOUT_NANOS) {
      breaks(now);
    } else if (now >= cutUntil) {
      if (random.nextBoolean()) {
        receiverActs(o, now);
      } else {
        senderActs(o);
      }
    }
  }

  private void receiverActs(Open o, long now) throws IOException {
    if (o.waits) {
      o.heardAt = now;
      follow(o, receiver.pollPlane(o.toSender));
      return;
    }
    if (o.toReceiver.deliver()) {
      o.heardAt = now;
    }
    SyncMessage message;
    while (!o.waits && (message = o.toReceiver.reader.next()) != null) {
      follow(o, receiver.onMessage(message, o.toSender));
      if (message instanceof SyncMessage.RoundEnd && inStep()) {
        Map<Long, Integer> all = taking.store.all();
        promised.forEach((c, n) -> assertThat(all.get(c)).isNotNull().isGreaterThanOrEqualTo(n));
      }
    }
  }

  private void follow(Open o, Step step) {
    switch (step) {
      case Step.Read _ -> o.waits = false;
      case Step.AwaitPlane _ -> o.waits = true;
      case Step.Insert enter ->
          receiver.onInserted(enter, taking.store.access().insert(enter.connections()));
      case Step.Close close -> throw new AssertionError(close.reason());
    }
  }

  private void senderActs(Open o) throws IOException {
    o.toSender.deliver();
    Scan scan = giving.scan;
    SyncMessage message;
    while ((message = o.toSender.reader.next()) != null) {
      if (o.sender == null) {
        o.sender =
            Objects.requireNonNull(giving.receivers.accept(taking.address, message, o.toReceiver));
        o.sender.start(scan == null ? 0 : scan.number());
      } else {
        o.sender.onMessage(message);
      }
    }
    if (o.sender == null || !o.sender.hasPendingRequest()) {
      return;
    }
    if (o.sender.isSending()) {
      o.sender.sendPage();
      // As a full buffer would, so that faults meet rounds that have partly arrived.
      o.toReceiver.flush();
    } else if (scan != null && scan.number() > o.sender.lastScan()) {
      promised = giving.scanned;
      o.sender.respond(scan);
    } else if (giving.store.access().store() == null) {
      o.sender.respond(null);
    }
  }
}
