package dev.sluice.sync.driver;

import dev.sluice.lvs.connection.Recording.Recipient;
import dev.sluice.lvs.connection.Secret;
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
  private @Nullable Derived derived;

  /** The key of the last request for records, which the peer repeats every second. */
  private record Derived(PeerTls from, long channel, @Nullable Secret key) {}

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
    Message first = link.read(Timing.SILENCE);
    SendingLink sending = shared.receivers.accept(from, first, link);
    if (sending == null || !(first instanceof Message.Hello hello)) {
      return;
    }
    shared.keys.check(link);
    shared.refusals.forget(from);
    String reason = "";
    try {
      serve(link, sending, hello.director());
    } catch (IOException e) {
      reason = link.reason(e);
    } finally {
      sending.onClosed(reason);
      if (shared.recipients.remove(link)) {
        shared.onRecordingChanged();
      }
    }
  }

  private void serve(PeerLink link, SendingLink sending, long director)
      throws IOException, InterruptedException {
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
          Message message = hear(link);
          if (message instanceof Message.WantRecords request) {
            onRequest(link, director, request);
          }
          sending.onMessage(message);
        }
      }
    } finally {
      shared.scanner.leave();
    }
  }

  private void onRequest(PeerLink link, long director, Message.WantRecords request) {
    long now = System.nanoTime();
    PeerTls keys = shared.keys.known();
    Secret key = keys == null || request.channel() == 0 ? null : key(link, keys, request.channel());
    boolean changed =
        key == null
            ? shared.recipients.remove(link)
            : shared.recipients.onRequest(link, director, recipient(request, key, now), now);
    if (changed) {
      shared.onRecordingChanged();
    }
  }

  private @Nullable Secret key(PeerLink link, PeerTls keys, long channel) {
    Derived last = derived;
    if (last == null || last.channel != channel || !last.from.equals(keys)) {
      last = new Derived(keys, channel, keys.recordKey(link.secured(), channel));
      derived = last;
    }
    return last.key;
  }

  /** Records go where the link comes from, to the port that all directors have. */
  private Recipient recipient(Message.WantRecords request, Secret key, long nowNanos) {
    return new Recipient(
        accepted.getInetAddress(),
        accepted.getLocalAddress(),
        accepted.getLocalPort(),
        request.channel(),
        request.nanos() - nowNanos,
        key);
  }

  private static Message hear(PeerLink link) throws IOException {
    try {
      return link.read(Timing.PATIENCE);
    } catch (SocketTimeoutException e) {
      throw new IOException("it did not confirm for " + Timing.seconds(Timing.PATIENCE) + " s", e);
    }
  }
}
