package dev.sluice.snmp.agentx;

import dev.sluice.linux.thread.Supervisor;
import dev.sluice.snmp.agentx.PduCodec.MalformedException;
import dev.sluice.snmp.agentx.Session.EndedException;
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
 * Keeps a session with the agent, on a thread of its own: one that is gone is looked for each
 * second, and logged once.
 */
public final class AgentLink implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(AgentLink.class.getName());

  private static final long TURN_MILLIS = 1_000;

  /** For the last notifications. */
  private static final Duration LAST_WORDS = Duration.ofMillis(400);

  /** For the urgent ones among them, which are few: a busy machine must not lose them. */
  private static final Duration LAST_URGENT_WORDS = Duration.ofSeconds(2);

  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final AgentAddress address;
  private final Supplier<Session> sessions;
  private final Selector selector;
  private final Backlog waiting = new Backlog();
  private ByteBuffer in = ByteBuffer.allocate(1 << 16);
  private final Thread thread;
  private volatile boolean ended;
  private volatile long endedNanos;
  private String told = "";
  private List<String> refused = List.of();

  /**
   * A link that lasts until it is closed.
   *
   * @param before one that was told to end, and has what this one wants; null: none
   * @param sessions makes one for each connection
   */
  public AgentLink(AgentAddress address, @Nullable AgentLink before, Supplier<Session> sessions)
      throws IOException {
    this.address = address;
    this.sessions = sessions;
    this.selector = Selector.open();
    this.thread = Thread.ofPlatform().name("sluice-snmp").daemon().start(() -> run(before));
  }

  /**
   * Sends notifications as soon as the agent is there; returns at once.
   *
   * @param values the objects of each, made on the link's thread
   * @param urgent before all that are not
   */
  public void notify(Supplier<List<List<VarBind>>> values, boolean urgent) {
    waiting.add(values, urgent, System.nanoTime());
    selector.wakeup();
  }

  private void run(@Nullable AgentLink before) {
    if (before != null) {
      before.await();
    }
    try (selector) {
      Supervisor.run(() -> ended, this::stayConnected);
    } catch (IOException e) {
      LOG.log(System.Logger.Level.ERROR, "SNMP has ended: " + e.getMessage());
    }
  }

  private void stayConnected() {
    while (!ended) {
      try (SocketChannel channel = address.connect()) {
        talk(channel);
      } catch (IOException | EndedException | MalformedException | RuntimeException e) {
        lost(e);
      }
      try {
        if (!ended) {
          selector.select(TURN_MILLIS);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private void lost(Exception e) {
    String message = e.getMessage() == null ? e.toString() : e.getMessage();
    if (!ended && !message.equals(told)) {
      told = message;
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

  private void talk(SocketChannel channel) throws IOException, EndedException, MalformedException {
    SelectionKey key = channel.register(selector, SelectionKey.OP_READ);
    connect(channel, key);
    in.clear();
    Session session = sessions.get();
    send(channel, key, session.open(System.nanoTime()));
    boolean known = false;
    var pace = new WalkPace(System.nanoTime());
    while (!ended || hasLastWords()) {
      awaitAgent(pace);
      for (Pdu pdu : received(channel)) {
        for (Pdu answer : session.heard(pdu, System.nanoTime())) {
          send(channel, key, answer);
          pace.answered(System.nanoTime());
        }
      }
      for (Pdu pdu : session.tick(System.nanoTime())) {
        send(channel, key, pdu);
      }
      if (session.ready()) {
        if (!known) {
          known = true;
          told = "";
          LOG.log(System.Logger.Level.INFO, "SNMP by the agent at {0}", address);
        }
        tellRefused(session.refused());
        news(channel, key, session);
      }
    }
    send(channel, key, session.close());
  }

  @SuppressWarnings("ThreadPriorityCheck") // a plain spin keeps the agent from this processor
  private void awaitAgent(WalkPace pace) throws IOException {
    long now = System.nanoTime();
    if (pace.staysAwake(now)) {
      Thread.yield();
      pace.gaveWay(now, System.nanoTime());
    } else {
      selector.select(ended ? LAST_WORDS.toMillis() : TURN_MILLIS);
    }
  }

  private boolean hasLastWords() {
    Duration limit = waiting.hasUrgent() ? LAST_URGENT_WORDS : LAST_WORDS;
    return !waiting.isEmpty() && System.nanoTime() - endedNanos < limit.toNanos();
  }

  private void connect(SocketChannel channel, SelectionKey key) throws IOException {
    long end = System.nanoTime() + PATIENCE_NANOS;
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
    selector.select(TURN_MILLIS);
  }

  private void tellRefused(List<String> now) {
    if (!now.equals(refused)) {
      refused = now;
      now.forEach(reason -> LOG.log(System.Logger.Level.WARNING, "SNMP: the subtree " + reason));
    }
  }

  private void news(SocketChannel channel, SelectionKey key, Session session) throws IOException {
    while (session.mayNotify()) {
      Supplier<List<List<VarBind>>> next = waiting.next(System.nanoTime());
      if (next == null) {
        int dropped = waiting.takeDropped();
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

  private List<Pdu> received(SocketChannel channel) throws IOException, MalformedException {
    int count = channel.read(in);
    if (count < 0) {
      throw new IOException("it closed the connection");
    }
    in.flip();
    List<Pdu> all = PduCodec.take(in);
    if (in.position() == 0 && in.limit() == in.capacity()) {
      in = ByteBuffer.allocate(2 * in.capacity()).put(in);
    } else {
      in.compact();
    }
    return all;
  }

  private void send(SocketChannel channel, SelectionKey key, Pdu pdu) throws IOException {
    ByteBuffer out = PduCodec.encode(pdu);
    long end = System.nanoTime() + PATIENCE_NANOS;
    while (true) {
      int _ = channel.write(out);
      if (!out.hasRemaining()) {
        key.interestOps(SelectionKey.OP_READ);
        return;
      }
      await(key, SelectionKey.OP_WRITE, end);
    }
  }

  /** Has it say good-bye to the agent, after the last notifications; returns at once. */
  public void end() {
    endedNanos = System.nanoTime();
    ended = true;
    selector.wakeup();
  }

  /** The same, and waits for that a little. */
  @Override
  public void close() {
    end();
    await();
  }

  private void await() {
    try {
      boolean _ = thread.join(LAST_URGENT_WORDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
