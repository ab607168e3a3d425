package dev.sluice.lab;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Connections that last: on each a client sends five lines a second, and a server echoes them. */
public final class HeldConnections {
  private static final int PAUSE_MILLIS = 200;
  private static final int TIMEOUT_MILLIS = 20_000;
  private static final byte[] QUESTION = "still there?\n".getBytes(StandardCharsets.US_ASCII);

  private final LabThreads threads;
  private final CountDownLatch opened;
  private final CountDownLatch released = new CountDownLatch(1);
  private final CountDownLatch ended;
  private final Map<Integer, Integer> kept = new TreeMap<>();
  private boolean paused;

  private HeldConnections(LabHost host, int connections) {
    threads = host.threads("holder");
    opened = new CountDownLatch(connections);
    ended = new CountDownLatch(connections);
  }

  /** Starts the server. */
  public static LabThreads serve(LabHost host, int firstPort, int ports) {
    LabThreads server = host.threads("echo");
    for (int i = 0; i < ports; i++) {
      server.listen(firstPort + i, one -> one.getInputStream().transferTo(one.getOutputStream()));
    }
    return server;
  }

  /** Opens so many connections to each port, and waits until each has an answer or has failed. */
  public static HeldConnections hold(
      LabHost host, String address, int firstPort, int ports, int connections) {
    var held = new HeldConnections(host, ports * connections);
    for (int i = 0; i < ports * connections; i++) {
      var to = new InetSocketAddress(address, firstPort + i % ports);
      held.threads.start(() -> held.keep(to));
    }
    held.await("the connections to open", held.opened);
    return held;
  }

  /**
   * Asks a last time on each connection, and closes it.
   *
   * @return for each port, the number of connections that got all their answers
   */
  public Map<Integer, Integer> kept() {
    released.countDown();
    await("the last answers", ended);
    synchronized (this) {
      return new TreeMap<>(kept);
    }
  }

  /** Why connections were lost. */
  public String log() {
    return threads.log();
  }

  /** Sends no further line until {@link #resume}. */
  synchronized void pause() {
    paused = true;
  }

  synchronized void resume() {
    paused = false;
    notifyAll();
  }

  private void await(String what, CountDownLatch latch) {
    Await.until(what, Lab.AWAIT_TIMEOUT, () -> latch.getCount() == 0, this::log);
  }

  private void keep(InetSocketAddress to) throws InterruptedException {
    boolean open = false;
    try (Socket socket = SocketChannel.open().socket()) {
      socket.connect(to, TIMEOUT_MILLIS);
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      var in = new BufferedInputStream(socket.getInputStream(), QUESTION.length);
      ask(socket, in);
      open = true;
      opened.countDown();
      while (!released.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS)) {
        ask(socket, in);
      }
      ask(socket, in);
      count(to, 1);
    } catch (IOException e) {
      threads.appendLog("lost " + to.getPort() + " " + e);
      count(to, 0);
    }
    if (!open) {
      opened.countDown();
    }
    ended.countDown();
  }

  private synchronized void count(InetSocketAddress to, int connections) {
    kept.merge(to.getPort(), connections, Integer::sum);
  }

  private void ask(Socket socket, InputStream in) throws IOException, InterruptedException {
    synchronized (this) {
      while (paused) {
        wait();
      }
      socket.getOutputStream().write(QUESTION);
    }
    if (LabSockets.line(in) == null) {
      throw new IOException("closed by the server");
    }
  }
}
