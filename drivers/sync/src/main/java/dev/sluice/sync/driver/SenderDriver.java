package dev.sluice.sync.driver;

import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.SendingLink;
import dev.sluice.sync.machine.Timing;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Sends our connections to one director that has connected, until it is gone. {@link SendingLink}
 * decides what to send.
 */
final class SenderDriver implements Runnable {
  private final DriverContext shared;
  private final Socket accepted;
  private final Runnable known;

  /**
   * Serves a connection that was accepted.
   *
   * @param known called when the other side has shown the key, or is gone
   */
  SenderDriver(DriverContext shared, Socket accepted, Runnable known) {
    this.shared = shared;
    this.accepted = accepted;
    this.known = known;
  }

  @Override
  public void run() {
    InetAddress from = accepted.getInetAddress();
    try {
      PeerLink link = secure();
      known.run();
      if (link != null) {
        greet(link, from);
      }
    } catch (IOException e) {
      shared.refusals.report(from, shared.peers.contains(from), FailureReasons.of(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      shared.broken(e);
    } finally {
      known.run();
      PeerLink.close(accepted);
    }
  }

  private @Nullable PeerLink secure() throws IOException {
    PeerTls tls = shared.keys.tls();
    return tls == null ? null : new PeerLink(accepted, tls.server(accepted));
  }

  private void greet(PeerLink link, InetAddress from) throws IOException, InterruptedException {
    SendingLink sending = shared.receivers.accept(from, link.read(Timing.SILENCE), link);
    if (sending == null) {
      return;
    }
    shared.keys.check(link);
    shared.refusals.forget(from);
    String reason = "";
    try {
      serve(link, sending);
    } catch (IOException e) {
      reason = link.reason(e);
    } finally {
      sending.onClosed(reason);
    }
  }

  private void serve(PeerLink link, SendingLink sending) throws IOException, InterruptedException {
    long lastScan = shared.scanner.join();
    try {
      sending.start(lastScan);
      while (true) {
        if (sending.isSending()) {
          sending.sendPage();
        } else if (sending.isAsked()) {
          sending.answer(
              shared.scanner.after(
                  sending.lastScan(), sending.untilDue(), sending::hasUrgentChanges));
        } else {
          sending.onMessage(hear(link));
        }
      }
    } finally {
      shared.scanner.leave();
    }
  }

  private static Message hear(PeerLink link) throws IOException {
    try {
      return link.read(Timing.PATIENCE);
    } catch (SocketTimeoutException e) {
      throw new IOException("it did not confirm for " + Timing.seconds(Timing.PATIENCE) + " s", e);
    }
  }
}
