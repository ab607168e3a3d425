package dev.sluice.lab;

import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.LockSupport;

/**
 * A pool of threads that run inside the network namespace of a lab {@link LabHost}. It stands in
 * for a client or server process: it has a log, it can be killed, and it ends with the lab.
 *
 * <p>Tasks must use the sockets of NIO channels, because {@link #kill} relies on an interrupt to
 * close them. Tasks must not start virtual threads, whose carrier threads would stay in the
 * namespace.
 */
public final class LabThreads {
  private static final int BACKLOG = 1024;
  private static final int LOG_LINES = 200;

  private final LabHost host;
  private final String name;
  private final ExecutorService threads;
  private final List<Integer> ports = new CopyOnWriteArrayList<>();
  private final Deque<String> log = new ArrayDeque<>();

  /** A task that runs on one of the threads. */
  interface Work {
    void run() throws IOException, InterruptedException;
  }

  /** A server's handler of one accepted connection. */
  interface ConnectionHandler {
    void serve(Socket client) throws IOException, InterruptedException;
  }

  LabThreads(LabHost host, String name) {
    this.host = host;
    this.name = name;
    this.threads = Executors.newCachedThreadPool(this::inNamespace);
  }

  private Thread inNamespace(Runnable worker) {
    return Thread.ofPlatform()
        .daemon()
        .name(name)
        .unstarted(() -> {
          NetworkNamespace.enter(host.namespaceFile());
          worker.run();
        });
  }

  /** Starts a task on its own thread. Returns false if this pool has been killed. */
  boolean start(Work work) {
    try {
      threads.execute(() -> run(work));
      return true;
    } catch (RejectedExecutionException _) {
      return false;
    }
  }

  private void run(Work work) {
    try {
      work.run();
    } catch (InterruptedException | ClosedByInterruptException _) {
      // The pool was killed, which is the normal way for a task to end.
    } catch (IOException | RuntimeException e) {
      appendLog(e.toString());
    }
  }

  /** Listens on a TCP port of all addresses, and serves each connection on a thread. */
  void listen(int port, ConnectionHandler service) {
    try {
      ServerSocketChannel listener = LabSockets.open(host, ServerSocketChannel::open);
      try {
        listener.bind(new InetSocketAddress(port), BACKLOG);
      } catch (IOException e) {
        listener.close();
        throw e;
      }
      ports.add(port);
      if (!start(() -> accept(listener, service))) {
        listener.close();
      }
    } catch (IOException e) {
      throw new LabException("%s cannot listen on port %d: %s".formatted(name, port, e));
    }
  }

  /**
   * Accepts connections until the thread is interrupted. A blocking accept would not do: if the
   * interrupt arrives together with a connection, the JDK throws without closing that connection,
   * and its client waits for ever.
   */
  private void accept(ServerSocketChannel listener, ConnectionHandler service) throws IOException {
    try (listener;
        Selector selector = Selector.open()) {
      listener.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
      while (!Thread.currentThread().isInterrupted()) {
        SocketChannel client = listener.accept();
        if (client == null) {
          int _ = selector.select(_ -> {});
        } else if (!start(() -> serve(client.socket(), service))) {
          client.close();
        }
      }
    }
  }

  private static void serve(Socket client, ConnectionHandler service)
      throws IOException, InterruptedException {
    try (client) {
      client.setTcpNoDelay(true);
      service.serve(client);
      // Send the FIN explicitly. A child of this JVM that is between fork and exec has a copy of
      // the socket, so close alone would not send it.
      client.shutdownOutput();
    }
  }

  /** Blocks the calling thread until a time on the scale of {@link System#nanoTime}. */
  static void pauseUntil(long nanos) throws InterruptedException {
    while (nanos - System.nanoTime() > 0) {
      LockSupport.parkNanos(nanos - System.nanoTime());
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
  }

  /** Adds a line to the log. */
  synchronized void appendLog(String line) {
    if (log.size() == LOG_LINES) {
      log.removeFirst();
    }
    log.addLast(line);
  }

  /** Returns the most recent lines of the log. */
  public synchronized String log() {
    return String.join("\n", log);
  }

  /**
   * Ends the threads and closes their sockets, as the kernel does for a killed process. The ports
   * then refuse connections, and open connections get a FIN, or a reset if data was unread.
   */
  public void kill() {
    interrupt();
    awaitEnd();
    for (int port : ports) {
      // A child of this JVM that is between fork and exec keeps a copy of the listener open for a
      // moment.
      Await.until(
          name + " to free " + port, Lab.AWAIT_TIMEOUT, () -> !host.isListening("0.0.0.0", port));
    }
    ports.clear();
  }

  /** Interrupts the threads, without waiting for them. */
  void interrupt() {
    var _ = threads.shutdownNow();
  }

  /** Waits until all threads have ended. */
  void awaitEnd() {
    threads.close();
  }

  @Override
  public String toString() {
    return name + (threads.isShutdown() ? " (threads, killed)" : " (threads)");
  }
}
