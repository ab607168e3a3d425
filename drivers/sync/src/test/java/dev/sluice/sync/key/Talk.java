package dev.sluice.sync.key;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSocket;

/**
 * A connection on the loopback address, and what each end says about the other.
 *
 * @param client a greeting that arrived, or the reason why there is none
 */
record Talk(String client, String server) {
  /** One end of the connection. */
  interface End {
    SSLSocket wrap(Socket plain) throws IOException;
  }

  static final Talk GOOD = new Talk("hello client", "hello server");

  static Talk between(End client, End server) throws Exception {
    try (var door = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      CompletableFuture<String> accepted =
          CompletableFuture.supplyAsync(() -> {
            try {
              return talk(door.accept(), server, "hello client");
            } catch (IOException e) {
              return "accept: " + e;
            }
          });
      var connected = new Socket(door.getInetAddress(), door.getLocalPort());
      String asked = talk(connected, client, "hello server");
      return new Talk(asked, accepted.get(20, TimeUnit.SECONDS));
    }
  }

  private static String talk(Socket plain, End end, String greeting) {
    try (SSLSocket tls = end.wrap(plain)) {
      tls.getOutputStream().write(greeting.getBytes(StandardCharsets.US_ASCII));
      return new String(tls.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
    } catch (IOException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
