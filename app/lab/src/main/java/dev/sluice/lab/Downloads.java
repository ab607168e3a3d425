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
 * Clients that download a file from nginx, each for about three seconds and then again, so that a
 * fixed number of downloads is running at any moment.
 */
final class Downloads {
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
   * @param server the machine that sent it; empty: none has answered
   * @param failure empty: the whole file has come
   */
  record Download(String server, String failure) {
    boolean failed() {
      return !failure.isEmpty();
    }
  }

  private Downloads(InetSocketAddress address, LabThreads threads) {
    this.address = address;
    this.threads = threads;
  }

  /** Creates the file, and returns the {@code location} with which a host's nginx serves it. */
  static String location(Host host) {
    Path file = host.lab().folder(host.name() + "-files").resolve("download");
    try {
      Files.write(file, new byte[BYTES]);
    } catch (IOException e) {
      throw new LabException("cannot write " + file + ": " + e.getMessage());
    }
    return "location = /download { alias %s; limit_rate 128k; add_header X-Machine %s; }"
        .formatted(file, host.name());
  }

  /** Starts so many clients on a host, one shortly after the other. */
  static Downloads start(Host host, String address, int port, int clients) {
    var downloads = new Downloads(new InetSocketAddress(address, port), host.threads("downloads"));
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
    Await.until("the running downloads", Lab.PATIENCE, () -> haveEnded(now));
    synchronized (this) {
      List<Download> news = List.copyOf(finished);
      finished.clear();
      return news;
    }
  }

  private synchronized boolean haveEnded(long begunBefore) {
    return running.stream().allMatch(start -> start - begunBefore > 0);
  }

  /** The number of downloads that are running now. */
  synchronized int running() {
    return running.size();
  }

  /** Ends the clients. */
  void kill() {
    threads.kill();
  }
}
