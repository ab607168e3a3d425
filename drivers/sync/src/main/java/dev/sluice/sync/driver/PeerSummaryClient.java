package dev.sluice.sync.driver;

import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.machine.SyncTiming;
import dev.sluice.sync.machine.VersionNegotiation;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Optional;

/**
 * A one-shot client that fetches the summary of a running director, the state that it publishes to
 * its peers, over the sync protocol. The command line uses it ({@code ClusterNetworkProbe}) to
 * learn the directors' VRRP instances. The caller needs the cluster's key, but need not be listed
 * in a {@code peer} line of that director.
 */
public final class PeerSummaryClient {
  private static final int CONNECT_TIMEOUT_MILLIS = 1_500;

  /**
   * A second attempt is allowed, because the first TLS handshake of a process may time out on a
   * busy host.
   */
  private static final int MAX_ATTEMPTS = 2;

  private PeerSummaryClient() {}

  /**
   * Fetches a director's summary, and blocks for at most a few seconds. Returns an empty result if
   * the director cannot be queried.
   */
  public static Optional<DirectorSummary> fetchSummary(Path keyFile, InetAddress peer, int port) {
    for (int i = 0; i < MAX_ATTEMPTS; i++) {
      var plain = new Socket();
      try (plain) {
        PeerTls tls = PeerTls.of(keyFile);
        plain.connect(new InetSocketAddress(peer, port), CONNECT_TIMEOUT_MILLIS);
        return requestSummary(new PeerLink(plain, tls.client(plain)));
      } catch (IOException _) {
        if (!plain.isConnected()) {
          break;
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Requests the director's connections, as a peer would, because the response starts with the
   * summary. The connections are never read.
   */
  private static Optional<DirectorSummary> requestSummary(PeerLink link) throws IOException {
    link.send(VersionNegotiation.createHello(new SecureRandom().nextLong()));
    SyncMessage _ = link.read(SyncTiming.SILENCE_TIMEOUT_NANOS);
    link.send(SyncMessage.Ack.NOTHING);
    SyncMessage response = link.read(SyncTiming.SILENCE_TIMEOUT_NANOS);
    if (response instanceof SyncMessage.WallClock) {
      response = link.read(SyncTiming.SILENCE_TIMEOUT_NANOS);
    }
    return response instanceof SyncMessage.Summary(DirectorSummary summary)
        ? Optional.of(summary)
        : Optional.empty();
  }
}
