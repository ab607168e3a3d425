package dev.sluice.lab;

import dev.sluice.linux.Addresses;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.UnaryOperator;

/** The requests of a {@link Probe}, made in the namespace of the calling thread. */
final class ProbeClient {
  /** How the details of failures begin. */
  static final String TIMEOUT = "timeout: ";

  static final String REFUSED = "connect: ";

  private final List<String> to;
  private final int port;
  private final UnaryOperator<String> resolver;
  private final byte[] request;
  private final int timeoutMillis;

  ProbeClient(Probe.Plan plan, UnaryOperator<String> resolver) {
    this.to = List.of(plan.address().split(",", -1));
    this.port = plan.port();
    this.resolver = resolver;
    this.timeoutMillis = plan.timeoutMillis();
    this.request =
        "GET %s HTTP/1.1\r\nHost: probe\r\nConnection: close\r\n\r\n"
            .formatted(plan.path())
            .getBytes(StandardCharsets.US_ASCII);
  }

  /** Makes the request of that number; several addresses take turns. */
  Probe.Sample request(long number) {
    var address = new InetSocketAddress(resolver.apply(to.get((int) (number % to.size()))), port);
    long start = System.nanoTime();
    String failure;
    try (Socket socket = SocketChannel.open().socket()) {
      socket.setTcpNoDelay(true);
      socket.connect(address, timeoutMillis);
      socket.setSoTimeout(timeoutMillis);
      socket.getOutputStream().write(request);
      byte[] answer = answer(socket.getInputStream(), start);
      long took = System.nanoTime() - start;
      String[] words = firstLine(answer).split(" ", -1);
      String server = words[0].isEmpty() ? "?" : words[0];
      return new Probe.Sample(
          start, took, server, words.length > 1 ? words[1] : "?", answer.length);
    } catch (SocketTimeoutException e) {
      failure = TIMEOUT + e.getMessage();
    } catch (ConnectException e) {
      failure = REFUSED + e.getMessage();
    } catch (IOException e) {
      failure = String.valueOf(e.getMessage());
    }
    if (to.size() > 1) {
      failure += " (" + Addresses.text(address.getAddress()) + ")";
    }
    return new Probe.Sample(start, System.nanoTime() - start, null, failure, 0);
  }

  /** Everything up to the end of the stream; the whole request has one deadline, not each read. */
  private byte[] answer(InputStream from, long start) throws IOException {
    var all = new ByteArrayOutputStream();
    byte[] part = new byte[16384];
    int n;
    while ((n = from.read(part)) >= 0) {
      all.write(part, 0, n);
      if (System.nanoTime() - start > 10_000_000L * timeoutMillis) {
        throw new SocketTimeoutException("answer too slow");
      }
    }
    return all.toByteArray();
  }

  /** The first line of the body, if the answer is whole and good. */
  private static String firstLine(byte[] answer) throws IOException {
    String text = new String(answer, StandardCharsets.ISO_8859_1);
    int end = text.indexOf("\r\n\r\n");
    if (end < 0) {
      throw new IOException("closed before an answer");
    }
    String head = text.substring(0, end);
    String body = text.substring(end + 4);
    if (!head.startsWith("HTTP/1.1 200")) {
      throw new IOException(head.lines().findFirst().orElse(""));
    }
    long announced =
        head.lines()
            .filter(line -> line.regionMatches(true, 0, "content-length:", 0, 15))
            .mapToLong(line -> Long.parseLong(line.substring(15).strip()))
            .findFirst()
            .orElse(body.length());
    if (body.length() < announced) {
      throw new IOException("answer cut after %d of %d bytes".formatted(body.length(), announced));
    }
    return body.lines().findFirst().orElse("").strip();
  }
}
