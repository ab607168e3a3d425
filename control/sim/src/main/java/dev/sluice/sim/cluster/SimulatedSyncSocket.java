package dev.sluice.sim.cluster;

import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.machine.SyncMessageSink;
import java.io.EOFException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One end of a simulated TCP connection that carries connection sync between two directors.
 * Messages are passed as objects, in order. While the network drops packets, the socket retransmits
 * with exponential backoff, so messages are delayed rather than lost.
 */
final class SimulatedSyncSocket implements SyncMessageSink {
  private static final long INITIAL_RTO_NANOS = 200 * DiscreteEventScheduler.MILLI;

  /**
   * Retransmission stops when the backoff reaches this value, which is longer than all timeouts of
   * connection sync.
   */
  private static final long MAX_RTO_NANOS = 30 * DiscreteEventScheduler.SECOND;

  /** The message that stands for a FIN or an RST, and ends the stream. */
  private static final SyncMessage.Bye CLOSED = new SyncMessage.Bye("it closed the connection");

  final SimulatedHost host;
  private final Queue<SyncMessage> received = new ArrayDeque<>();
  private final List<SyncMessage> unsent = new ArrayList<>();
  private Runnable readable = () -> {};
  private Consumer<SyncMessage> written = _ -> {};
  private Consumer<String> aborted = _ -> {};
  private @Nullable SimulatedSyncSocket other;
  private boolean stalled;
  private boolean closed;

  SimulatedSyncSocket(SimulatedHost host) {
    this.host = host;
  }

  /** Connects this socket to a host, and returns the socket at the other end. */
  SimulatedSyncSocket connect(SimulatedHost to) {
    var remote = new SimulatedSyncSocket(to);
    remote.other = this;
    other = remote;
    return remote;
  }

  void onReadable(Runnable task) {
    readable = task;
  }

  void onWrite(Consumer<SyncMessage> listener) {
    written = listener;
  }

  /**
   * Sets the listener that gets the reason when the sync protocol code aborts this connection
   * through {@link SyncMessageSink}.
   */
  void onAbort(Consumer<String> listener) {
    aborted = listener;
  }

  /**
   * Returns the next received message, or null if there is none yet. Throws at the end of the
   * stream.
   */
  @Nullable SyncMessage read() throws EOFException {
    SyncMessage message = received.poll();
    if (CLOSED.equals(message)) {
      throw new EOFException(CLOSED.reason());
    }
    return message;
  }

  @Override
  public void write(SyncMessage message) {
    written.accept(message);
    if (message instanceof SyncMessage.Connections(var more)
        && !unsent.isEmpty()
        && unsent.getLast() instanceof SyncMessage.Connections(var first)) {
      // The real codec gathers consecutive connections in one frame, so merge them here too.
      unsent.removeLast();
      unsent.add(
          new SyncMessage.Connections(Stream.concat(first.stream(), more.stream()).toList()));
    } else {
      unsent.add(message);
    }
  }

  @Override
  public void send(SyncMessage message) {
    write(message);
    flush();
  }

  @Override
  public void flush() {
    if (!stalled && !unsent.isEmpty()) {
      transmit(INITIAL_RTO_NANOS);
    }
  }

  private void transmit(long rtoNanos) {
    SimulatedSyncSocket to = Objects.requireNonNull(other);
    SimulatedCluster cluster = host.cluster;
    stalled = !cluster.canDeliver(host, to.host);
    if (!stalled) {
      List<SyncMessage> segment = List.copyOf(unsent);
      unsent.clear();
      cluster.transmit(host, to.host, () -> to.arrive(segment));
    } else if (host.powered() && rtoNanos < MAX_RTO_NANOS) {
      cluster.scheduler.after(rtoNanos, () -> transmit(2 * rtoNanos));
    }
  }

  private void arrive(List<SyncMessage> segment) {
    if (!closed) {
      received.addAll(segment);
      readable.run();
    } else if (!segment.contains(CLOSED)) {
      // This socket is closed, so the kernel replies with a reset. It also does so after a reboot.
      stalled = false;
      unsent.clear();
      send(CLOSED);
    }
  }

  @Override
  public void close(String reason) {
    close();
    aborted.accept(reason);
  }

  void close() {
    if (!closed) {
      closed = true;
      send(CLOSED);
    }
  }
}
