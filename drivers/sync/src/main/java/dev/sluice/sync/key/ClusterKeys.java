package dev.sluice.sync.key;

import dev.sluice.lvs.connection.PlaneSyncSettings.CookieKey;
import dev.sluice.lvs.connection.SipHashKey;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.security.cert.Certificate;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the key file that all directors of a cluster share. This immutable class secures
 * connections between directors. It also derives the keys for SYN cookies, and for two kinds of UDP
 * datagrams between directors: sync records, which report new connections, and copies of VRRP
 * adverts.
 *
 * <p>Connections use TLS 1.3, and each side proves that it has one of the keys. The names, dates
 * and issuers of certificates are ignored, so that neither an expiry nor a wrong clock can separate
 * directors.
 *
 * <p>During a key rotation, the file holds two keys. The connecting side lists its keys in the TLS
 * server name (SNI), and the accepting side picks a key that both have.
 */
public final class ClusterKeys {
  private final Path file;
  private final List<ClusterKey> keys;
  private final boolean worldReadable;

  private ClusterKeys(Path file, List<ClusterKey> keys, boolean worldReadable) {
    this.file = file;
    this.keys = List.copyOf(keys);
    this.worldReadable = worldReadable;
  }

  /** Reads a key file, as created by {@link KeyRotation}. */
  public static ClusterKeys read(Path file) throws KeyFileException {
    List<ClusterKey> keys = KeyFile.read(file);
    boolean worldReadable;
    try {
      worldReadable = Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ);
    } catch (IOException e) {
      worldReadable = false; // the file was just read, so its mode is not worth a warning
    }
    return new ClusterKeys(file, keys, worldReadable);
  }

  /**
   * Returns a warning if every user may read the key file, or else an empty string. The keys work
   * either way.
   */
  public String warning() {
    return worldReadable
        ? "every user of this machine may read the key " + file + ": chmod 600 " + file
        : "";
  }

  /**
   * Performs the TLS handshake on a connection that this side has opened.
   *
   * @param connected the TCP socket, which is closed if the handshake fails
   * @return a socket to a director that has one of these keys
   * @throws IOException if the handshake does not succeed within 3 s. The message is meant for
   *     operators, and calls the other side "it".
   */
  public SSLSocket client(Socket connected) throws IOException {
    return new ClusterTlsHandshake(this, connected, true).run();
  }

  /**
   * Performs the TLS handshake on an accepted connection. It otherwise behaves like {@link
   * #client}.
   */
  public SSLSocket server(Socket accepted) throws IOException {
    return new ClusterTlsHandshake(this, accepted, false).run();
  }

  /**
   * Returns whether a connection that was established with an earlier version of the key file may
   * continue. It may not if the key that the other side presented has been removed since.
   */
  public boolean accepts(SSLSocket connection) {
    try {
      return accepts(connection.getSession().getPeerCertificates());
    } catch (SSLPeerUnverifiedException e) {
      return false;
    }
  }

  /**
   * Derives the key that signs sync records from the key that a connection uses. Returns null if
   * that key is no longer in the file.
   *
   * @param channel the random ID that the recipient has chosen for these records
   */
  public @Nullable SipHashKey recordKey(SSLSocket connection, long channel) {
    try {
      Certificate presented = connection.getSession().getPeerCertificates()[0];
      return keys.stream()
          .filter(key -> key.certificate().equals(presented))
          .findFirst()
          .map(key -> key.derive("sluice records " + channel))
          .orElse(null);
    } catch (SSLPeerUnverifiedException e) {
      return null;
    }
  }

  /**
   * Derives the keys for SYN cookies. The oldest key comes first, because all directors have it
   * during a rotation.
   */
  public List<CookieKey> cookieKeys() {
    return keys.stream()
        .map(key -> new CookieKey(key.number(), key.derive("sluice SYN cookies")))
        .toList();
  }

  /** Derives the keys for the copies of VRRP adverts, one for each key in the file. */
  public List<byte[]> advertKeys() {
    return keys.stream().map(key -> key.hmac("sluice adverts", new byte[0]).array()).toList();
  }

  /** Returns a keyed digest of the data, which only the holders of the oldest key can compute. */
  public long digest(byte[] data) {
    return keys.getFirst().hmac("sluice files ", data).getLong();
  }

  /** Returns whether the first certificate of a chain belongs to one of the keys. */
  boolean accepts(Certificate[] presented) {
    return presented.length > 0
        && keys.stream().anyMatch(k -> k.certificate().equals(presented[0]));
  }

  /** Returns the keys, the newest last. */
  List<ClusterKey> keys() {
    return keys;
  }

  Path file() {
    return file;
  }

  /** Returns whether both objects hold the same keys, regardless of their files. */
  @Override
  public boolean equals(Object other) {
    return other instanceof ClusterKeys o && Arrays.equals(ids(), o.ids());
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(ids());
  }

  private String[] ids() {
    return keys.stream().map(ClusterKey::id).toArray(String[]::new);
  }

  @Override
  public String toString() {
    return file + " " + keys;
  }
}
