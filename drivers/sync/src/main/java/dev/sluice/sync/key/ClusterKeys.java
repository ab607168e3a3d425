package dev.sluice.sync.key;

import dev.sluice.lvs.connection.Recording.CookieKey;
import dev.sluice.lvs.connection.Secret;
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
 * The keys that the directors of a cluster share, and TLS connections between those that have them:
 * version 1.3, each side proves that it has one of them. Names, dates and issuers of certificates
 * mean nothing, so that neither expiry nor a wrong clock separates directors.
 *
 * <p>A file may hold two keys while the key is changed. The connecting side lists its keys in the
 * server name that it asks for, and the other side picks one that both have.
 */
public final class ClusterKeys {
  private final Path file;
  private final List<ClusterKey> keys;
  private final boolean open;

  private ClusterKeys(Path file, List<ClusterKey> keys, boolean open) {
    this.file = file;
    this.keys = List.copyOf(keys);
    this.open = open;
  }

  /** Reads a key file, which {@link KeyChange} makes. */
  public static ClusterKeys read(Path file) throws KeyFileException {
    List<ClusterKey> keys = KeyFile.read(file);
    boolean open;
    try {
      open = Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ);
    } catch (IOException e) {
      open = false; // it could be read a moment ago, so nobody needs to hear of its mode
    }
    return new ClusterKeys(file, keys, open);
  }

  /** A flaw of the file that the operator should mend, although the keys work; empty: none. */
  public String warning() {
    return open
        ? "every user of this machine may read the key " + file + ": chmod 600 " + file
        : "";
  }

  /**
   * Secures a connection that this side opened.
   *
   * @param connected closed when this fails
   * @return a socket to a director that has one of these keys
   * @throws IOException there is none within 3 s; the message is a reason in words, about "it"
   */
  public SSLSocket client(Socket connected) throws IOException {
    return new Handshake(this, connected, true).run();
  }

  /** Secures a connection that was accepted; otherwise like {@link #client}. */
  public SSLSocket server(Socket accepted) throws IOException {
    return new Handshake(this, accepted, false).run();
  }

  /**
   * Whether a connection may go on that was made with an earlier version of the file: the key that
   * its other end has shown may have been dropped since.
   */
  public boolean accepts(SSLSocket connection) {
    try {
      return accepts(connection.getSession().getPeerCertificates());
    } catch (SSLPeerUnverifiedException e) {
      return false;
    }
  }

  /** The key for a channel's records, from the one that this connection uses; null: it is gone. */
  public @Nullable Secret recordKey(SSLSocket connection, long channel) {
    try {
      Certificate shown = connection.getSession().getPeerCertificates()[0];
      return keys.stream()
          .filter(key -> key.certificate().equals(shown))
          .findFirst()
          .map(key -> key.derive("sluice records " + channel))
          .orElse(null);
    } catch (SSLPeerUnverifiedException e) {
      return null;
    }
  }

  /** The keys for SYN cookies. The oldest comes first: during a rotation, all directors have it. */
  public List<CookieKey> cookieKeys() {
    return keys.stream()
        .map(key -> new CookieKey(key.number(), key.derive("sluice SYN cookies")))
        .toList();
  }

  /** The keys for the copies of VRRP adverts, one for each key of the file. */
  public List<byte[]> advertKeys() {
    return keys.stream().map(key -> key.hmac("sluice adverts", new byte[0]).array()).toList();
  }

  /** A digest that only the holders of the oldest key can compute. */
  public long digest(byte[] data) {
    return keys.getFirst().hmac("sluice files ", data).getLong();
  }

  /** Whether these certificates belong to one of our keys. */
  boolean accepts(Certificate[] shown) {
    return shown.length > 0 && keys.stream().anyMatch(k -> k.certificate().equals(shown[0]));
  }

  /** The keys, the newest last. */
  List<ClusterKey> keys() {
    return keys;
  }

  Path file() {
    return file;
  }

  /** Equal when they hold the same keys. */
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
