package dev.sluice.sync.driver;

import dev.sluice.sync.key.ClusterKeys;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import javax.net.ssl.SSLSocket;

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

  /** A flaw of the key file that does not stop it from working; empty: none. */
  String warning();

  /** Reads a key file. */
  static PeerTls of(Path file) throws IOException {
    ClusterKeys keys = ClusterKeys.read(file);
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
