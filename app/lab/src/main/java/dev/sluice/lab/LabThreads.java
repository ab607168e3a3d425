package dev.sluice.lab;

import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.ClosedByInterruptException;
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
 * A client or server that costs no process: threads of this JVM in a host's network namespace. They
 * end with the lab.
 *
 * <p>Their sockets must be those of channels, which an interrupt closes. They must not start
 * virtual threads, whose carriers would stay in the namespace.
 */
public final class LabThreads {
  private static final int BACKLOG = 1024;
  private static final int LOG_LINES = 200;

  private final Host host;
  private final String name;
  private final ExecutorService threads;
  private final List<Integer> ports = new CopyOnWriteArrayList<>();
  private final Deque<String> log = new ArrayDeque<>();

  /** The work of one thread. */
  interface Work {
    void run() throws IOException, InterruptedException;
  }

  /** What a server does with a connection. */
  interface Service {
    void serve(Socket client) throws IOException, InterruptedException;
  }

  LabThreads(Host host, String name) {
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

  /** Starts work on a thread of its own; false: it has been killed. */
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
      // Killed.
    } catch (IOException | RuntimeException e) {
      say(e.toString());
    }
  }

  /** Listens on a TCP port of all addresses, and serves each connection on a thread. */
  void listen(int port, Service service) {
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

  private void accept(ServerSocketChannel listener, Service service) throws IOException {
    try (listener) {
      while (true) {
        SocketChannel client = listener.accept();
        if (!start(() -> serve(client.socket(), service))) {
          client.close();
        }
      }
    }
  }

  private static void serve(Socket client, Service service)
      throws IOException, InterruptedException {
    try (client) {
      client.setTcpNoDelay(true);
      service.serve(client);
      // Closing sends no FIN while a process that is just being started has a copy of the socket.
      client.shutdownOutput();
    }
  }

  /** Lets one of the threads wait until a time of {@link System#nanoTime}. */
  static void pauseUntil(long nanos) throws InterruptedException {
    while (nanos - System.nanoTime() > 0) {
      LockSupport.parkNanos(nanos - System.nanoTime());
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
  }

  /** Adds a line to the log. */
  synchronized void say(String line) {
    if (log.size() == LOG_LINES) {
      log.removeFirst();
    }
    log.addLast(line);
  }

  /** The last lines that it has logged. */
  public synchronized String log() {
    return String.join("\n", log);
  }

  /**
   * Closes its sockets as the kernel does for a killed process: its ports refuse, and connections
   * get a FIN, or a reset if data was unread.
   */
  public void kill() {
    interrupt();
    awaitEnd();
    for (int port : ports) {
      // A process that is just being started has a copy of the listener.
      Await.until(name + " to free " + port, Lab.PATIENCE, () -> !host.accepts("0.0.0.0", port));
    }
    ports.clear();
  }

  /** Tells the threads to end. */
  void interrupt() {
    var _ = threads.shutdownNow();
  }

  /** Waits for the end of the threads. */
  void awaitEnd() {
    threads.close();
  }

  @Override
  public String toString() {
    return name + (threads.isShutdown() ? " (threads, killed)" : " (threads)");
  }
}
