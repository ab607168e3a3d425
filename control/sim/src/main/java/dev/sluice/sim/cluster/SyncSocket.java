package dev.sluice.sim.cluster;

import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.Transport;
import java.io.EOFException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One end of a TCP connection between two directors. What the network loses is sent again. */
final class SyncSocket implements Transport {
  private static final long FIRST_RETRANSMISSION = 200 * Scheduler.MILLI;

  /** After this the kernel gives up, later than any of sync's own limits. */
  private static final long LONGEST_RETRANSMISSION = 30 * Scheduler.SECOND;

  /** The end of the stream. */
  private static final Message.Bye CLOSED = new Message.Bye("it closed the connection");

  final Machine machine;
  private final Queue<Message> received = new ArrayDeque<>();
  private final List<Message> unsent = new ArrayList<>();
  private Runnable readable = () -> {};
  private Consumer<Message> written = _ -> {};
  private Consumer<String> aborted = _ -> {};
  private @Nullable SyncSocket other;
  private boolean stalled;
  private boolean closed;

  SyncSocket(Machine machine) {
    this.machine = machine;
  }

  /** Connects it, and returns the other end. */
  SyncSocket connect(Machine to) {
    var theirs = new SyncSocket(to);
    theirs.other = this;
    other = theirs;
    return theirs;
  }

  void onReadable(Runnable task) {
    readable = task;
  }

  void onWrite(Consumer<Message> listener) {
    written = listener;
  }

  /** {@code listener} gets the reason when another link closes this socket. */
  void onAbort(Consumer<String> listener) {
    aborted = listener;
  }

  /** The next message; null: none has come yet. */
  @Nullable Message read() throws EOFException {
    Message message = received.poll();
    if (CLOSED.equals(message)) {
      throw new EOFException(CLOSED.reason());
    }
    return message;
  }

  @Override
  public void write(Message message) {
    written.accept(message);
    if (message instanceof Message.Connections(var more)
        && !unsent.isEmpty()
        && unsent.getLast() instanceof Message.Connections(var first)) {
      // The codec gathers them in one frame.
      unsent.removeLast();
      unsent.add(new Message.Connections(Stream.concat(first.stream(), more.stream()).toList()));
    } else {
      unsent.add(message);
    }
  }

  @Override
  public void say(Message message) {
    write(message);
    flush();
  }

  @Override
  public void flush() {
    if (!stalled && !unsent.isEmpty()) {
      transmit(FIRST_RETRANSMISSION);
    }
  }

  private void transmit(long pause) {
    SyncSocket to = Objects.requireNonNull(other);
    Cluster cluster = machine.cluster;
    stalled = !cluster.carries(machine, to.machine);
    if (!stalled) {
      List<Message> segment = List.copyOf(unsent);
      unsent.clear();
      cluster.transmit(machine, to.machine, () -> to.arrive(segment));
    } else if (machine.powered() && pause < LONGEST_RETRANSMISSION) {
      cluster.scheduler.after(pause, () -> transmit(2 * pause));
    }
  }

  private void arrive(List<Message> segment) {
    if (!closed) {
      received.addAll(segment);
      readable.run();
    } else if (!segment.contains(CLOSED)) {
      // The kernel's reset, also after a reboot.
      stalled = false;
      unsent.clear();
      say(CLOSED);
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
      say(CLOSED);
    }
  }
}
