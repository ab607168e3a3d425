package dev.sluice.sync.driver;

import dev.sluice.lvs.connection.PlaneSyncSettings.CookieKey;
import dev.sluice.lvs.connection.SipHashKey;
import dev.sluice.sync.key.ClusterKeys;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * Secures sync links with TLS, so that both directors prove that they have the cluster's key. It
 * also provides the keys that are derived from the cluster's key.
 *
 * <p>An instance represents one reading of the key file. {@link #of} adapts {@link ClusterKeys};
 * tests supply their own implementations through {@link Source}.
 */
interface PeerTls {
  /**
   * Performs the handshake as the TLS client.
   *
   * @throws IOException if the other side does not prove that it has the key. The message is meant
   *     for operators, and calls the other side "it".
   */
  Socket client(Socket connected) throws IOException;

  /** Performs the handshake as the TLS server. It fails in the same way as {@link #client}. */
  Socket server(Socket accepted) throws IOException;

  /**
   * Returns whether a connection that was established with an earlier version of the key file may
   * continue.
   */
  boolean accepts(Socket secured);

  /**
   * Derives the key that signs sync records, the UDP reports of new connections, for the recipient
   * with this channel ID; see {@link ClusterKeys#recordKey}.
   */
  @Nullable SipHashKey recordKey(Socket secured, long channel);

  /** Returns the keys for SYN cookies; see {@link ClusterKeys#cookieKeys}. */
  List<CookieKey> cookieKeys();

  /**
   * Returns the keys that authenticate the copies of VRRP adverts that directors send over UDP; see
   * {@link ClusterKeys#advertKeys}.
   */
  List<byte[]> advertKeys();

  /**
   * Returns a warning about a key file that works but is flawed, or an empty string if there is
   * none.
   */
  String warning();

  /** Reads a key file. */
  static PeerTls of(Path file) throws IOException {
    ClusterKeys keys = ClusterKeys.read(file);
    List<CookieKey> cookieKeys = keys.cookieKeys();
    return new PeerTls() {
      @Override
      public Socket client(Socket connected) throws IOException {
        return keys.client(connected);
      }

      @Override
      public Socket server(Socket accepted) throws IOException {
        return keys.server(accepted);
      }

      @Override
      public boolean accepts(Socket secured) {
        return secured instanceof SSLSocket tls && keys.accepts(tls);
      }

      @Override
      public @Nullable SipHashKey recordKey(Socket secured, long channel) {
        return secured instanceof SSLSocket tls ? keys.recordKey(tls, channel) : null;
      }

      @Override
      public List<CookieKey> cookieKeys() {
        return cookieKeys;
      }

      @Override
      public List<byte[]> advertKeys() {
        return keys.advertKeys();
      }

      @Override
      public String warning() {
        return keys.warning();
      }
    };
  }

  /** Loads a {@link PeerTls} from a key file. */
  interface Source {
    /**
     * Reads the keys of a file.
     *
     * @throws IOException if the file is unusable; the message gives the cause and the fix
     */
    PeerTls read(Path file) throws IOException;
  }
}
