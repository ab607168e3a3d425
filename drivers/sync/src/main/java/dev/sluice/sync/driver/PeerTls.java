package dev.sluice.sync.driver;

import dev.sluice.lvs.connection.Recording.CookieKey;
import dev.sluice.lvs.connection.Secret;
import dev.sluice.sync.key.ClusterKeys;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** Makes TLS connections on which both directors have proved that they have the cluster's key. */
interface PeerTls {
  /**
   * The connecting end.
   *
   * @throws IOException the other end has not shown it; a reason in words, about "it"
   */
  Socket client(Socket connected) throws IOException;

  /** The accepting end; fails as {@link #client} does. */
  Socket server(Socket accepted) throws IOException;

  /** Whether a connection that was made with earlier keys may go on. */
  boolean accepts(Socket secured);

  /** See {@link ClusterKeys#recordKey}. */
  @Nullable Secret recordKey(Socket secured, long channel);

  /** See {@link ClusterKeys#cookieKeys}. */
  List<CookieKey> cookieKeys();

  /** See {@link ClusterKeys#advertKeys}. */
  List<byte[]> advertKeys();

  /** A flaw of the key file that does not stop it from working; empty: none. */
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
      public @Nullable Secret recordKey(Socket secured, long channel) {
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

  /** Reads a key file. */
  interface Source {
    /**
     * Reads the keys of a file.
     *
     * @throws IOException it cannot be used; the message says why, and the remedy
     */
    PeerTls read(Path file) throws IOException;
  }
}
