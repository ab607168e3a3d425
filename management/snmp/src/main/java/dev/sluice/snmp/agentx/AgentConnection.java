package dev.sluice.snmp.agentx;

import dev.sluice.linux.thread.ThreadSupervisor;
import dev.sluice.snmp.agentx.AgentxSession.EndedException;
import dev.sluice.snmp.agentx.PduCodec.MalformedException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the AgentX connection to the host's SNMP agent, on the thread {@code sluice-snmp}. It
 * does the socket I/O for an {@link AgentxSession}, which implements the protocol, and sends the
 * notifications that other threads have queued. If the agent is unreachable, it logs that once and
 * retries every second. {@code SnmpSubagent} creates a new connection whenever the SNMP settings
 * change.
 */
public final class AgentConnection implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(AgentConnection.class.getName());

  private static final long SELECT_TIMEOUT_MILLIS = 1_000;

  /** How long queued notifications may still be sent after {@link #end}. */
  private static final Duration FLUSH_TIMEOUT = Duration.ofMillis(400);

  /**
   * The longer limit that applies while urgent notifications are queued. They are few, and a busy
   * host must not lose them.
   */
  private static final Duration URGENT_FLUSH_TIMEOUT = Duration.ofSeconds(2);

  private static final long IO_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final AgentAddress address;
  private final Supplier<AgentxSession> sessions;
  private final Selector selector;
  private final SnmpNotificationQueue notifications = new SnmpNotificationQueue();
  private ByteBuffer in = ByteBuffer.allocate(1 << 16);
  private final Thread thread;
  private volatile boolean ended;
  private volatile long endedNanos;
  private String lastLoggedError = "";
  private List<String> refused = List.of();

  /**
   * Starts the thread, which stays connected until it is closed.
   *
   * @param before the previous connection, which is closing and has to release its subtrees first;
   *     null if there is none
   * @param sessions creates a session for each new socket
   */
  public AgentConnection(
      AgentAddress address, @Nullable AgentConnection before, Supplier<AgentxSession> sessions)
      throws IOException {
    this.address = address;
    this.sessions = sessions;
    this.selector = Selector.open();
    this.thread = Thread.ofPlatform().name("sluice-snmp").daemon().start(() -> run(before));
  }

  /**
   * Queues notifications until the agent can take them, and returns immediately.
   *
   * @param values supplies the variable bindings of each notification; called on the connection's
   *     thread
   * @param urgent whether to send these notifications before all non-urgent ones
   */
  public void notify(Supplier<List<List<VarBind>>> values, boolean urgent) {
    notifications.add(values, urgent, System.nanoTime());
    selector.wakeup();
  }

  private void run(@Nullable AgentConnection before) {
    if (before != null) {
      before.await();
    }
    try (selector) {
      ThreadSupervisor.run(() -> ended, this::stayConnected);
    } catch (IOException e) {
      LOG.log(System.Logger.Level.ERROR, "SNMP has ended: " + e.getMessage());
    }
  }

  private void stayConnected() {
    while (!ended) {
      try (SocketChannel channel = address.connect()) {
        runSession(channel);
      } catch (IOException | EndedException | MalformedException | RuntimeException e) {
        logFailure(e);
      }
      try {
        if (!ended) {
          selector.select(SELECT_TIMEOUT_MILLIS);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private void logFailure(Exception e) {
    String message = e.getMessage() == null ? e.toString() : e.getMessage();
    if (!ended && !message.equals(lastLoggedError)) {
      lastLoggedError = message;
      LOG.log(
          System.Logger.Level.WARNING,
          "no SNMP: the agent at "
              + address
              + " cannot be used: "
              + message
              + "; it is retried every second; remedy: start snmpd with 'master agentx' in its"
              + " configuration, or write its agentXSocket as snmp_socket");
    }
  }

  private void runSession(SocketChannel channel)
      throws IOException, EndedException, MalformedException {
    SelectionKey key = channel.register(selector, SelectionKey.OP_READ);
    connect(channel, key);
    in.clear();
    AgentxSession session = sessions.get();
    send(channel, key, session.open(System.nanoTime()));
    boolean readyLogged = false;
    var busyPoll = new BusyPollPolicy(System.nanoTime());
    while (!ended || isFlushing()) {
      awaitAgent(busyPoll);
      for (AgentxPdu pdu : readPdus(channel)) {
        for (AgentxPdu response : session.onPdu(pdu, System.nanoTime())) {
          send(channel, key, response);
          busyPoll.onResponseSent(System.nanoTime());
        }
      }
      for (AgentxPdu pdu : session.tick(System.nanoTime())) {
        send(channel, key, pdu);
      }
      if (session.ready()) {
        if (!readyLogged) {
          readyLogged = true;
          lastLoggedError = "";
          LOG.log(System.Logger.Level.INFO, "SNMP by the agent at {0}", address);
        }
        logRefusedSubtrees(session.refused());
        sendNotifications(channel, key, session);
      }
    }
    send(channel, key, session.close());
  }

  @SuppressWarnings("ThreadPriorityCheck") // A plain spin would keep the agent off this CPU.
  private void awaitAgent(BusyPollPolicy busyPoll) throws IOException {
    long now = System.nanoTime();
    if (busyPoll.shouldBusyPoll(now)) {
      Thread.yield();
      busyPoll.onYielded(now, System.nanoTime());
    } else {
      selector.select(ended ? FLUSH_TIMEOUT.toMillis() : SELECT_TIMEOUT_MILLIS);
    }
  }

  private boolean isFlushing() {
    Duration limit = notifications.hasUrgent() ? URGENT_FLUSH_TIMEOUT : FLUSH_TIMEOUT;
    return !notifications.isEmpty() && System.nanoTime() - endedNanos < limit.toNanos();
  }

  private void connect(SocketChannel channel, SelectionKey key) throws IOException {
    long end = System.nanoTime() + IO_TIMEOUT_NANOS;
    while (!channel.finishConnect()) {
      if (ended) {
        throw new IOException("it is no longer wanted");
      }
      await(key, SelectionKey.OP_CONNECT, end);
    }
    key.interestOps(SelectionKey.OP_READ);
  }

  private void await(SelectionKey key, int what, long endNanos) throws IOException {
    if (System.nanoTime() > endNanos) {
      throw new IOException("the connection or a write to it timed out");
    }
    key.interestOps(what);
    selector.select(SELECT_TIMEOUT_MILLIS);
  }

  private void logRefusedSubtrees(List<String> reasons) {
    if (!reasons.equals(refused)) {
      refused = reasons;
      reasons.forEach(
          reason -> LOG.log(System.Logger.Level.WARNING, "SNMP: the subtree " + reason));
    }
  }

  private void sendNotifications(SocketChannel channel, SelectionKey key, AgentxSession session)
      throws IOException {
    while (session.mayNotify()) {
      Supplier<List<List<VarBind>>> next = notifications.next(System.nanoTime());
      if (next == null) {
        int dropped = notifications.takeDropped();
        if (dropped != 0) {
          LOG.log(
              System.Logger.Level.WARNING,
              "SNMP: "
                  + dropped
                  + " notifications were not sent: the agent was unreachable or too slow for a minute");
        }
        return;
      }
      for (List<VarBind> one : next.get()) {
        send(channel, key, session.notify(one, System.nanoTime()));
      }
    }
  }

  private List<AgentxPdu> readPdus(SocketChannel channel) throws IOException, MalformedException {
    int count = channel.read(in);
    if (count < 0) {
      throw new IOException("it closed the connection");
    }
    in.flip();
    List<AgentxPdu> all = PduCodec.decodeAll(in);
    if (in.position() == 0 && in.limit() == in.capacity()) {
      in = ByteBuffer.allocate(2 * in.capacity()).put(in);
    } else {
      in.compact();
    }
    return all;
  }

  private void send(SocketChannel channel, SelectionKey key, AgentxPdu pdu) throws IOException {
    ByteBuffer out = PduCodec.encode(pdu);
    long end = System.nanoTime() + IO_TIMEOUT_NANOS;
    while (true) {
      int _ = channel.write(out);
      if (!out.hasRemaining()) {
        key.interestOps(SelectionKey.OP_READ);
        return;
      }
      await(key, SelectionKey.OP_WRITE, end);
    }
  }

  /**
   * Has the thread send the queued notifications and then close the session. Returns immediately.
   */
  public void end() {
    endedNanos = System.nanoTime();
    ended = true;
    selector.wakeup();
  }

  /** Calls {@link #end}, and waits briefly for the thread to finish. */
  @Override
  public void close() {
    end();
    await();
  }

  private void await() {
    try {
      boolean _ = thread.join(URGENT_FLUSH_TIMEOUT);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
