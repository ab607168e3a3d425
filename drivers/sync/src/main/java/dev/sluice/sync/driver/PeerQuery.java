package dev.sluice.sync.driver;

import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.Greeting;
import dev.sluice.sync.machine.Timing;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Optional;

/** Asks a director once for its summary, which needs the key and no {@code peer} line there. */
public final class PeerQuery {
  private static final int CONNECT_MILLIS = 1_500;

  /** A process's first handshake may take too long on a busy machine. */
  private static final int ATTEMPTS = 2;

  private PeerQuery() {}

  /** Blocks for some seconds at most; empty: it cannot be asked. */
  public static Optional<DirectorSummary> summary(Path key, InetAddress peer, int port) {
    for (int i = 0; i < ATTEMPTS; i++) {
      var plain = new Socket();
      try (plain) {
        PeerTls tls = PeerTls.of(key);
        plain.connect(new InetSocketAddress(peer, port), CONNECT_MILLIS);
        return ask(new PeerLink(plain, tls.client(plain)));
      } catch (IOException _) {
        if (!plain.isConnected()) {
          break;
        }
      }
    }
    return Optional.empty();
  }

  /** A sender begins its first answer with the summary. */
  private static Optional<DirectorSummary> ask(PeerLink link) throws IOException {
    link.say(Greeting.of(new SecureRandom().nextLong()));
    Message _ = link.read(Timing.SILENCE);
    link.say(Message.Have.NOTHING);
    return link.read(Timing.SILENCE) instanceof Message.Summary(DirectorSummary summary)
        ? Optional.of(summary)
        : Optional.empty();
  }
}
