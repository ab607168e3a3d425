package dev.sluice.lab;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * A minimal HTTPS client that sends the administrator's requests to the API server of a {@link
 * LabKubernetesCluster}. It keeps one connection open, because kubectl would take a tenth of a
 * second per request. Requests block, and run one at a time.
 *
 * <p>In request bodies, each apostrophe is replaced by a double quote, so that callers can write
 * JSON without escapes.
 */
public final class KubernetesAdminClient {
  static final String TOKEN = "admin-token";
  private static final int TIMEOUT_MILLIS = 60_000;

  private final LabHost host;
  private final String address;
  private final SSLContext tls;
  private @Nullable Connection connection;

  private record Connection(Socket socket, InputStream in) {}

  KubernetesAdminClient(LabHost host, String address, Path certificate) {
    this.host = host;
    this.address = address;
    try (InputStream pem = Files.newInputStream(certificate)) {
      KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
      trusted.load(null, null);
      trusted.setCertificateEntry(
          "cluster", CertificateFactory.getInstance("X.509").generateCertificate(pem));
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trusted);
      tls = SSLContext.getInstance("TLS");
      tls.init(null, trust.getTrustManagers(), null);
    } catch (IOException | GeneralSecurityException e) {
      throw new LabException("cannot trust " + certificate + ": " + e.getMessage());
    }
  }

  public LenientJson get(String path) {
    return LenientJson.parse(send("GET", path, ""));
  }

  public void create(String collection, String object) {
    String _ = send("POST", collection, object);
  }

  /** Changes an object with a JSON merge patch. */
  public void patch(String path, String patch) {
    String _ = send("PATCH", path, patch);
  }

  public void delete(String path) {
    String _ = send("DELETE", path, "");
  }

  /** Returns whether a GET of the path succeeds. */
  boolean has(String path) {
    try {
      String _ = send("GET", path, "");
      return true;
    } catch (LabException _) {
      return false;
    }
  }

  private synchronized String send(String method, String path, String body) {
    String type = method.equals("PATCH") ? "application/merge-patch+json" : "application/json";
    String request =
        "%s %s HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(method, path, address, TOKEN, type, body.length(), body.replace('\'', '"'));
    try {
      Connection open = connection == null ? connect() : connection;
      connection = open;
      open.socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      String status = line(open.in);
      String response = body(open.in);
      if (!status.startsWith("HTTP/1.1 2")) {
        throw new LabException("%s %s: %s: %s".formatted(method, path, status, response));
      }
      return response;
    } catch (IOException e) {
      disconnect();
      throw new LabException("%s %s: %s".formatted(method, path, e.getMessage()));
    }
  }

  private Connection connect() throws IOException {
    Socket plain =
        LabSockets.connect(host, null, address, LabKubernetesCluster.PORT, TIMEOUT_MILLIS);
    Socket socket =
        tls.getSocketFactory().createSocket(plain, address, LabKubernetesCluster.PORT, true);
    return new Connection(socket, new BufferedInputStream(socket.getInputStream()));
  }

  synchronized void disconnect() {
    if (connection != null) {
      LabSockets.close(connection.socket);
    }
    connection = null;
  }

  private static String body(InputStream in) throws IOException {
    int length = -1;
    for (String header = line(in); !header.isEmpty(); header = line(in)) {
      if (header.startsWith("Content-Length: ")) {
        length = Integer.parseInt(header.substring(header.indexOf(' ') + 1));
      }
    }
    var body = new ByteArrayOutputStream();
    if (length >= 0) {
      body.write(in.readNBytes(length));
    }
    for (int chunk = 1; length < 0 && chunk > 0; ) {
      chunk = Integer.parseInt(line(in), 16);
      body.write(in.readNBytes(chunk));
      String _ = line(in);
    }
    return body.toString(StandardCharsets.UTF_8);
  }

  private static String line(InputStream in) throws IOException {
    String line = LabSockets.line(in);
    if (line == null) {
      throw new IOException("the connection was closed");
    }
    return line;
  }
}
