package dev.sluice.lab;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Servers of good and bad manners, each at a port of its own, at every address of the machine; to
 * be made in the network namespace where they shall be. See verdicts.txt.
 */
final class TestServers implements AutoCloseable {
  private static final String HELLO = "HTTP/1.0 200 OK\r\n\r\nhello\n";
  private static final long LONGER_THAN_ANY_CHECK = 15_000_000_000L;

  private final List<AutoCloseable> open = new ArrayList<>();

  private interface Talk {
    void with(Socket client) throws IOException;
  }

  private interface Reply {
    byte @Nullable [] to(byte[] question);
  }

  /**
   * Starts all servers.
   *
   * @param datagrams the addresses at which those of UDP answer: an answer must come from where the
   *     question went
   */
  TestServers(SSLContext tls, List<InetAddress> datagrams) throws IOException {
    tcp(8001, _ -> {});
    tcp(8003, http(HELLO));
    tcp(8004, http("HTTP/1.0 404 Not Found\r\n\r\nno\n"));
    serve(tls.getServerSocketFactory().createServerSocket(8005, 50), http(HELLO));
    tcp(8006, http("HTTP/1.0 302 Found\r\nLocation: /x\r\n\r\n"));
    tcp(8012, TestServers::head);
    tcp(8013, http("SSH-2.0-nonsense\r\n"));
    tcp(
        8014,
        s -> {
          String _ = head(s);
          LockSupport.parkNanos(LONGER_THAN_ANY_CHECK);
        });
    tcp(8015, http("HTTP/1.0 200 OK\r\nContent-Length: 100\r\n\r\nhello\n"));
    tcp(8016, http("HTTP/1.0 204 No Content\r\n\r\n"));
    tcp(
        8017,
        http("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n6\r\nhello\n\r\n0\r\n\r\n"));
    tcp(
        8018,
        s -> {
          String _ = head(s);
          say(s, "HTTP/1.0 200 OK\r\nContent-Length: 100\r\n\r\nhel");
          LockSupport.parkNanos(100_000_000);
          s.setSoLinger(true, 0);
        });
    tcp(8019, s -> say(s, head(s).contains("GET /good") ? HELLO : "HTTP/1.0 500 x\r\n\r\n"));
    tcp(
        8020,
        s -> say(s, head(s).contains("Host: shop.example") ? HELLO : "HTTP/1.0 500 x\r\n\r\n"));
    tcp(8021, http("HTTP/1.0 200 OK\r\nContent-Length: 6\r\n\r\nhello\nand more"));
    tcp(
        8022,
        s -> {
          String _ = head(s);
          say(s, "HTTP/1.0 200 OK\r\nContent-Length: 6\r\n\r\nhello\n");
          LockSupport.parkNanos(LONGER_THAN_ANY_CHECK);
        });
    tcp(8028, http("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n"));
    tcp(8029, http("HTTP/1.1 200 OK\r\nContent-Length: 2, 2\r\n\r\nok"));
    tcp(
        8035,
        s -> {
          String _ = head(s);
          say(s, "HTTP/1.0 200 OK\r\nContent-Length: 100\r\n\r\nhel");
          LockSupport.parkNanos(LONGER_THAN_ANY_CHECK);
        });
    String x = "x".repeat(100_000);
    tcp(8101, http("HTTP/1.0 200 OK\r\n\r\n" + x + "needle" + x));
    tcp(8023, smtp("220 mail ready", "250 hello", "221 bye"));
    tcp(8024, smtp("554 no", "250 hello", "221 bye"));
    tcp(8025, smtp("220 mail ready", "500 what", "221 bye"));
    tcp(8026, smtp("220-mail", "250 hello", "221 bye"));
    tcp(8027, smtp("220 mail ready", "250 hello", "500 no"));
    for (InetAddress at : datagrams) {
      udp(at, 8030, q -> dns(q, 0, true));
      udp(at, 8031, q -> dns(q, 2, false));
      udp(at, 8032, q -> dns(q, 3, false));
      udp(at, 8033, _ -> null);
      udp(at, 8034, q -> dns(q, 0, false));
      udp(at, 8041, _ -> null);
      udp(at, 8042, _ -> new byte[] {1, 2, 3, 4});
      udp(at, 8043, _ -> new byte[300]);
    }
  }

  private void tcp(int port, Talk talk) throws IOException {
    serve(new ServerSocket(port, 50), talk);
  }

  private void serve(ServerSocket server, Talk talk) {
    open.add(server);
    Thread _ =
        Thread.ofVirtual()
            .start(() -> {
              while (!server.isClosed()) {
                try {
                  Socket client = server.accept();
                  Thread _ = Thread.ofVirtual().start(() -> serve(client, talk));
                } catch (IOException _) {
                  // closed, or no TLS
                }
              }
            });
  }

  private static void serve(Socket client, Talk talk) {
    try (client) {
      client.setSoTimeout(20_000);
      talk.with(client);
    } catch (IOException _) {
      // its client has seen enough
    }
  }

  private static String head(Socket s) throws IOException {
    var text = new StringBuilder();
    for (int c = s.getInputStream().read(); c >= 0; c = s.getInputStream().read()) {
      text.append((char) c);
      if (text.length() > 4 && text.substring(text.length() - 4).equals("\r\n\r\n")) {
        break;
      }
    }
    return text.toString();
  }

  private static Talk http(String answer) {
    return s -> {
      String _ = head(s);
      say(s, answer);
    };
  }

  private static void say(Socket s, String text) throws IOException {
    s.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    s.getOutputStream().flush();
  }

  private static Talk smtp(String... answers) {
    return s -> {
      var in =
          new BufferedReader(
              new InputStreamReader(s.getInputStream(), StandardCharsets.ISO_8859_1));
      for (String answer : answers) {
        say(s, answer + "\r\n");
        if (in.readLine() == null) {
          return;
        }
      }
    };
  }

  private void udp(InetAddress at, int port, Reply reply) throws IOException {
    var socket = new DatagramSocket(new InetSocketAddress(at, port));
    open.add(socket);
    Thread _ =
        Thread.ofVirtual()
            .start(() -> {
              var packet = new DatagramPacket(new byte[2000], 2000);
              while (!socket.isClosed()) {
                try {
                  packet.setLength(2000);
                  socket.receive(packet);
                  byte[] answer = reply.to(Arrays.copyOf(packet.getData(), packet.getLength()));
                  if (answer != null) {
                    socket.send(
                        new DatagramPacket(answer, answer.length, packet.getSocketAddress()));
                  }
                } catch (IOException _) {
                  // closed
                }
              }
            });
  }

  /** The question as an answer with this code, and perhaps a record of four bytes. */
  private static byte[] dns(byte[] question, int code, boolean record) {
    byte[] answer = Arrays.copyOf(question, question.length + (record ? 16 : 0));
    answer[2] |= (byte) 0x80;
    answer[3] = (byte) code;
    if (record) {
      answer[7] = 1;
      byte[] rest = {(byte) 0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 1, 2, 3, 4};
      System.arraycopy(rest, 0, answer, question.length, rest.length);
    }
    return answer;
  }

  @Override
  public void close() throws IOException {
    for (AutoCloseable each : open) {
      try {
        each.close();
      } catch (Exception e) {
        throw new IOException(e);
      }
    }
  }
}
