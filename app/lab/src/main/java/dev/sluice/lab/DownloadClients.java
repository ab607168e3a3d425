package dev.sluice.lab;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A group of clients that keep downloading a rate-limited file from nginx. Each download takes
 * about three seconds, so a fixed number of connections is open at any moment. {@link
 * ActiveActiveProxyDemo} uses them to show that a drain breaks no connection.
 *
 * <p>Each client is a thread in the network namespace of the client's host. The results are guarded
 * by this object's lock.
 */
final class DownloadClients {
  private static final int BYTES = 400_000;
  private static final int TIMEOUT_MILLIS = 8_000;
  private static final long STAGGER_MILLIS = 150;
  private static final int HEAD_BYTES = 512;
  private static final Pattern SERVER = Pattern.compile("X-Machine: (\\S+)");

  private final InetSocketAddress address;
  private final LabThreads threads;
  private final List<Download> finished = new ArrayList<>();
  private final List<Long> running = new ArrayList<>();

  /**
   * A download that has ended.
   *
   * @param server the name of the host that sent the file, or an empty string if none responded
   * @param failure why the download failed, or an empty string if the whole file arrived
   */
  record Download(String server, String failure) {
    boolean failed() {
      return !failure.isEmpty();
    }
  }

  private DownloadClients(InetSocketAddress address, LabThreads threads) {
    this.address = address;
    this.threads = threads;
  }

  /** Creates the file, and returns the {@code location} with which a host's nginx serves it. */
  static String location(LabHost host) {
    Path file = host.lab().folder(host.name() + "-files").resolve("download");
    try {
      Files.write(file, new byte[BYTES]);
    } catch (IOException e) {
      throw new LabException("cannot write " + file + ": " + e.getMessage());
    }
    return "location = /download { alias %s; limit_rate 128k; add_header X-Machine %s; }"
        .formatted(file, host.name());
  }

  /** Starts the given number of clients on a host, at short intervals. */
  static DownloadClients start(LabHost host, String address, int port, int clients) {
    var downloads =
        new DownloadClients(new InetSocketAddress(address, port), host.threads("downloads"));
    for (int i = 0; i < clients; i++) {
      long begin = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(i * STAGGER_MILLIS);
      downloads.threads.start(() -> downloads.repeat(begin));
    }
    return downloads;
  }

  private void repeat(long begin) throws InterruptedException {
    LabThreads.pauseUntil(begin);
    while (!Thread.currentThread().isInterrupted()) {
      Long start = System.nanoTime();
      synchronized (this) {
        running.add(start);
      }
      Download result = download();
      synchronized (this) {
        running.remove(start);
        if (!Thread.currentThread().isInterrupted()) {
          finished.add(result);
        }
      }
      if (result.failed()) {
        LabThreads.pauseUntil(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(STAGGER_MILLIS));
      }
    }
  }

  private Download download() {
    String server = "";
    try (Socket socket = SocketChannel.open().socket()) {
      socket.connect(address, TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket
          .getOutputStream()
          .write("GET /download HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      InputStream in = socket.getInputStream();
      String head = new String(in.readNBytes(HEAD_BYTES), StandardCharsets.ISO_8859_1);
      Matcher name = SERVER.matcher(head);
      server = name.find() ? name.group(1) : "";
      long body =
          head.length()
              - (head.indexOf("\r\n\r\n") + 4)
              + in.transferTo(OutputStream.nullOutputStream());
      return new Download(server, body == BYTES ? "" : "it ended after " + body + " bytes");
    } catch (IOException e) {
      return new Download(server, e.toString());
    }
  }

  /**
   * Waits until each download that is running has ended, and returns all that have ended since the
   * last call. No failure can therefore fall between two calls.
   */
  List<Download> awaitOutcomes() {
    long now = System.nanoTime();
    Await.until("the running downloads", Lab.AWAIT_TIMEOUT, () -> allEndedThatBeganBefore(now));
    synchronized (this) {
      List<Download> outcomes = List.copyOf(finished);
      finished.clear();
      return outcomes;
    }
  }

  private synchronized boolean allEndedThatBeganBefore(long begunBefore) {
    return running.stream().allMatch(start -> start - begunBefore > 0);
  }

  /** Returns the number of downloads in progress. */
  synchronized int running() {
    return running.size();
  }

  /** Stops the clients. */
  void kill() {
    threads.kill();
  }
}
