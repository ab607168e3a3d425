package dev.sluice.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.sluice.discovery.kubernetes.KubernetesObjectCache;
import dev.sluice.linux.HeapLimit;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is said of a kubeconfig that does not work. Its server is a web server on the loopback. */
class Fabric8ApiTest {
  private static final String SECRET = "hunter2";

  @TempDir Path folder;
  private ServerSocket server;
  private volatile boolean endless;

  @BeforeEach
  void listen() throws IOException {
    server = new ServerSocket(0, 8, InetAddress.ofLiteral("127.0.0.1"));
    Thread.ofPlatform().daemon().start(this::serve);
  }

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  private void serve() {
    while (!server.isClosed()) {
      try (Socket client = server.accept()) {
        if (endless) {
          client
              .getOutputStream()
              .write("HTTP/1.1 200 OK\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
          while (!server.isClosed()) {
            client.getOutputStream().write(new byte[1 << 16]);
          }
        }
        client
            .getOutputStream()
            .write(
                "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 6\r\n\r\n<html>"
                    .getBytes(StandardCharsets.US_ASCII));
        byte[] _ = client.getInputStream().readAllBytes();
      } catch (IOException _) {
        // The client or the test has ended.
      }
    }
  }

  private Path kubeconfig(String userInfo, String token) throws IOException {
    return Files.writeString(
        folder.resolve("kubeconfig"),
        """
        apiVersion: v1
        kind: Config
        current-context: c
        contexts: [{name: c, context: {cluster: c, user: u}}]
        clusters: [{name: c, cluster: {server: "http://%s127.0.0.1:%d"}}]
        users: [{name: u, user: {token: %s}}]
        """
            .formatted(userInfo, server.getLocalPort(), token));
  }

  private static IOException failure(Fabric8Api api) {
    return assertThrows(
        IOException.class,
        () -> api.listAndWatch(new KubernetesObjectCache(HeapLimit.OF_PROCESS, () -> {})));
  }

  @Test
  void aTokenWithALineBreakIsNotQuoted() throws IOException {
    try (var api = new Fabric8Api()) {
      String _ = api.open(kubeconfig("", "\"" + SECRET + "\\nmore\""));
      var trace = new StringWriter();
      failure(api).printStackTrace(new PrintWriter(trace));
      assertThat(trace.toString()).contains("has a line break").doesNotContain(SECRET);
    }
  }

  @Test
  void anEndlessAnswerEndsAtItsShareOfTheHeap() throws IOException {
    endless = true;
    try (var api = new Fabric8Api()) {
      String _ = api.open(kubeconfig("", "t"));
      assertThat(failure(api)).hasMessageContaining("an answer is larger than");
    }
  }

  @Test
  void aPasswordInTheUrlIsNotShown() throws IOException {
    try (var api = new Fabric8Api()) {
      String url = "http://127.0.0.1:" + server.getLocalPort();
      assertThat(api.open(kubeconfig("admin:" + SECRET + "@", "t"))).isEqualTo(url);
      assertThat(failure(api)).hasMessageStartingWith(url + " does not answer like an API server");
    }
  }

  @Test
  void aBrokenFileIsNotQuoted() throws IOException {
    Path broken = kubeconfig("", "[" + SECRET);
    try (var api = new Fabric8Api()) {
      assertThat(assertThrows(IOException.class, () -> api.open(broken)).getMessage())
          .contains("is no valid kubeconfig")
          .doesNotContain(SECRET);
    }
  }
}
