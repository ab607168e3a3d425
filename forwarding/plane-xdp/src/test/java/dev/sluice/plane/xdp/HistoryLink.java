package dev.sluice.plane.xdp;

import static dev.sluice.plane.xdp.EventQueue.MILLI;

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
import java.io.UncheckedIOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One TCP connection of connection sync in a {@link History}, with the real state machines and the
 * real codec at both ends. Bytes arrive in order, but may be delayed for long.
 */
final class HistoryLink {
  private final History history;
  private final EventQueue time;
  private final HistoryDaemon from;
  private final HistoryDaemon to;
  private final ReceivingLink receiver;
  private final Pipe toSender = new Pipe(this::onRequest);
  private final Pipe toReceiver = new Pipe(this::onResponse);
  private @Nullable SendingLink sender;
  private @Nullable HistoryRound round;
  private long heardAt;
  private long roundScannedAt;
  private boolean closed;
  private boolean lost;

  private interface Handler {
    void on(SyncMessage message) throws IOException;
  }

  private interface Action {
    void run() throws IOException;
  }

  HistoryLink(History history, HistoryDaemon from, HistoryDaemon to) {
    this.history = history;
    this.from = from;
    this.to = to;
    time = history.time;
    receiver = to.receiver;
    heardAt = time.now();
    receiver.onConnecting();
    unchecked(() -> toSender.send(to.hello()));
  }

  private final class Pipe implements SyncMessageSink {
    private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    private final FrameWriter writer = new FrameWriter(buffer);
    private final FrameReader reader = new FrameReader();
    private final Handler handler;
    private long lastArrival;

    Pipe(Handler handler) {
      this.handler = handler;
    }

    @Override
    public void write(SyncMessage message) throws IOException {
      writer.write(message);
    }

    @Override
    public void flush() throws IOException {
      writer.flush();
      byte[] bytes = buffer.toByteArray();
      buffer.reset();
      lastArrival = Math.max(lastArrival, time.now() + history.linkDelay());
      time.after(lastArrival - time.now(), () -> unchecked(() -> deliver(bytes)));
    }

    private void deliver(byte[] bytes) throws IOException {
      var in = new ByteArrayInputStream(bytes);
      lost |= history.cut;
      while (!closed && !lost && to.runs() && in.available() > 0) {
        reader.fill(in);
        for (SyncMessage next = reader.next(); next != null; next = reader.next()) {
          handler.on(next);
        }
      }
    }

    @Override
    public void close(String reason) {
      HistoryLink.this.close();
    }
  }

  private static void unchecked(Action action) {
    try {
      action.run();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void onRequest(SyncMessage message) throws IOException {
    if (!from.runs()) {
      return;
    }
    if (sender == null) {
      sender = Objects.requireNonNull(from.receivers.accept(to.address(), message, toReceiver));
      sender.start(from.scan == null ? 0 : from.scan.number());
      from.outbound = this;
    } else {
      if (message instanceof SyncMessage.SyncRecordRequest request) {
        from.sendRecordsTo(to, request);
      }
      sender.onMessage(message);
    }
    send();
  }

  /** Sends a round, if one is requested and there is a new scan. */
  void send() {
    SendingLink link = sender;
    Scan scan = from.scan;
    if (!closed && link != null && link.hasPendingRequest() && scan != null) {
      unchecked(() -> {
        if (scan.number() > link.lastScan()) {
          // An entry that a resize has moved since the scan is left to the next round.
          roundScannedAt =
              from.director.rehashedAt < scan.atNanos() ? scan.atNanos() : roundScannedAt;
          round =
              history.setup.searchesLocalPorts()
                      && from.director.isMaster()
                      && to.runs()
                      && roundScannedAt == time.now()
                  ? HistoryRound.begin(from.director, history.judge)
                  : null;
          link.respond(scan);
        }
        while (link.isSending()) {
          link.sendPage();
        }
      });
    }
  }

  private void onResponse(SyncMessage message) throws IOException {
    heardAt = time.now();
    if (message instanceof SyncMessage.RoundEnd) {
      to.director.copiedUpTo = roundScannedAt;
      if (round != null) {
        round.end();
      }
      SyncMessage request = to.records.onRoundEnd(receiver.incarnationId(), true, to.nanos());
      if (request != null) {
        toSender.write(request);
      }
    }
    switch (receiver.onMessage(message, toSender)) {
      case Step.Read _ -> {}
      case Step.Insert step -> receiver.onInserted(step, to.insert(step.connections()));
      case Step other -> throw new AssertionError(other);
    }
  }

  boolean isInSync() {
    return !closed
        && !lost
        && from.runs()
        && receiver.snapshot(to.receivers).inbound().stage() == Stage.IN_STEP;
  }

  /** Notices the end of the sender's process, or the silence of its host. */
  void tick() {
    if ((!from.runs() && from.director.isPowered())
        || time.now() - heardAt > SyncTiming.SILENCE_TIMEOUT_NANOS) {
      close();
    }
  }

  void close() {
    if (!closed) {
      closed = true;
      if (sender != null && from.runs()) {
        sender.onClosed("it broke");
      }
      to.records.onLinkLost(to.nanos());
      time.after(MILLI + receiver.onClosed("it broke", time.random.nextDouble()), to::connect);
    }
  }
}
