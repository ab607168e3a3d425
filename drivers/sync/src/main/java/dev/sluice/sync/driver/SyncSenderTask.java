package dev.sluice.sync.driver;

import dev.sluice.lvs.connection.PlaneSyncSettings.Recipient;
import dev.sluice.lvs.connection.SipHashKey;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.machine.SendingLink;
import dev.sluice.sync.machine.SyncTiming;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The task of a sender thread, which sends the local connections to one director that has
 * connected, the <em>receiver</em> (the outbound direction of connection sync).
 *
 * <p>It performs the TLS handshake, exchanges hellos, and then answers each acknowledgment with a
 * <em>round</em>, the batch of connections that have changed since, until the link ends. It also
 * registers the receiver's request for sync records (UDP reports of new connections). This class
 * does the I/O; the state machine {@link SendingLink} decides what to send. {@link PeerAcceptor}
 * starts one thread for each accepted socket.
 */
final class SyncSenderTask implements Runnable {
  private final SyncDriverContext context;
  private final Socket accepted;
  private final Runnable onHandshakeDone;
  private @Nullable DerivedKey cachedKey;

  /**
   * The key that was derived for the last request for sync records. It is cached because the peer
   * repeats its request every second.
   */
  private record DerivedKey(PeerTls tls, long channel, @Nullable SipHashKey key) {}

  /**
   * Creates the task for an accepted socket.
   *
   * @param onHandshakeDone called when the other side has proved that it has the key, or has gone;
   *     it may be called twice
   */
  SyncSenderTask(SyncDriverContext context, Socket accepted, Runnable onHandshakeDone) {
    this.context = context;
    this.accepted = accepted;
    this.onHandshakeDone = onHandshakeDone;
  }

  @Override
  public void run() {
    InetAddress remoteAddress = accepted.getInetAddress();
    try {
      PeerLink link = performHandshake();
      onHandshakeDone.run();
      if (link != null) {
        exchangeHellosAndServe(link, remoteAddress);
      }
    } catch (IOException e) {
      context.refusals.report(
          remoteAddress, context.peers.contains(remoteAddress), SyncLinkErrorFormatter.of(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      context.reportBug(e);
    } finally {
      onHandshakeDone.run();
      PeerLink.close(accepted);
    }
  }

  private @Nullable PeerLink performHandshake() throws IOException {
    PeerTls tls = context.keys.tls();
    return tls == null ? null : new PeerLink(accepted, tls.server(accepted));
  }

  private void exchangeHellosAndServe(PeerLink link, InetAddress remoteAddress)
      throws IOException, InterruptedException {
    SyncMessage first = link.read(SyncTiming.SILENCE_TIMEOUT_NANOS);
    SendingLink sending = context.receivers.accept(remoteAddress, first, link);
    if (sending == null || !(first instanceof SyncMessage.Hello hello)) {
      return;
    }
    context.keys.closeIfKeyDropped(link);
    context.refusals.forget(remoteAddress);
    String reason = "";
    try {
      serve(link, sending, hello.incarnationId());
    } catch (IOException e) {
      reason = link.failureReason(e);
    } finally {
      sending.onClosed(reason);
      if (context.recipients.remove(link)) {
        context.onSyncRecordSettingsChanged();
      }
    }
  }

  private void serve(PeerLink link, SendingLink sending, long incarnationId)
      throws IOException, InterruptedException {
    long lastScan = context.scanner.addReceiver(link);
    try {
      sending.start(lastScan);
      while (true) {
        if (sending.isSending()) {
          sending.sendPage();
        } else if (sending.hasPendingRequest()) {
          sending.respond(
              context.scanner.awaitScanAfter(
                  sending.lastScan(), sending.nanosUntilRoundDue(), sending::hasUrgentChanges));
        } else {
          SyncMessage message = readFromReceiver(link);
          if (message instanceof SyncMessage.SyncRecordRequest request) {
            onSyncRecordRequest(link, incarnationId, request);
            context.scanner.setLossless(link, request.lossless());
          }
          sending.onMessage(message);
        }
      }
    } finally {
      context.scanner.removeReceiver(link);
    }
  }

  private void onSyncRecordRequest(
      PeerLink link, long incarnationId, SyncMessage.SyncRecordRequest request) {
    long now = System.nanoTime();
    PeerTls keys = context.keys.cachedTls();
    // The channel is the ID that the records must carry, and 0 cancels the request.
    SipHashKey key =
        keys == null || request.channel() == 0
            ? null
            : deriveRecordKey(link, keys, request.channel());
    boolean changed =
        key == null
            ? context.recipients.remove(link)
            : context.recipients.onRequest(link, incarnationId, recipient(request, key, now), now);
    if (changed) {
      context.onSyncRecordSettingsChanged();
    }
  }

  private @Nullable SipHashKey deriveRecordKey(PeerLink link, PeerTls keys, long channel) {
    DerivedKey last = cachedKey;
    if (last == null || last.channel != channel || !last.tls.equals(keys)) {
      last = new DerivedKey(keys, channel, keys.recordKey(link.secured(), channel));
      cachedKey = last;
    }
    return last.key;
  }

  /**
   * Describes where the sync records go: to the link's remote address, and to the sync port, which
   * is the same on all directors.
   */
  private Recipient recipient(
      SyncMessage.SyncRecordRequest request, SipHashKey key, long nowNanos) {
    return new Recipient(
        accepted.getInetAddress(),
        accepted.getLocalAddress(),
        accepted.getLocalPort(),
        request.channel(),
        request.nanos() - nowNanos,
        key);
  }

  private static SyncMessage readFromReceiver(PeerLink link) throws IOException {
    try {
      return link.read(SyncTiming.ACK_TIMEOUT_NANOS);
    } catch (SocketTimeoutException e) {
      throw new IOException(
          "it did not confirm for " + SyncTiming.toSeconds(SyncTiming.ACK_TIMEOUT_NANOS) + " s", e);
    }
  }
}
