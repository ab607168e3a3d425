package dev.sluice.sync.driver;

import dev.sluice.linux.SocketError;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.SourceAddressSelector;
import dev.sluice.lvs.connection.SyncRecord;
import dev.sluice.sync.SyncSnapshot.ConnectFailure;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.machine.ReceivingLink;
import dev.sluice.sync.machine.ReceivingLink.Step;
import dev.sluice.sync.machine.SyncRecordChannel;
import dev.sluice.sync.machine.SyncTiming;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.security.SecureRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * The task of a receiver thread, which pulls the connections of one peer (the inbound direction of
 * connection sync).
 *
 * <p>It connects to the peer, reads its messages, inserts the connections into the data plane, and
 * reconnects with a backoff after any failure. This class does the I/O; the state machine {@link
 * ReceivingLink} decides each step. {@link SyncDriver} starts one thread for each configured peer,
 * and calls {@link #checkKey} and {@link #close} from other threads.
 */
final class SyncReceiverTask implements Runnable {
  private static final int CONNECT_TIMEOUT_MILLIS =
      (int) (SyncTiming.CONNECT_TIMEOUT_NANOS / 1_000_000);
  private static final long PLANE_POLL_INTERVAL_NANOS = 50_000_000;

  final ReceivingLink receiving;
  final SyncRecordChannel records =
      new SyncRecordChannel(
          SyncRecord.newChannel(new SecureRandom().nextLong()), System.nanoTime());
  private final InetAddress peer;
  private final int port;
  private final SyncDriverContext context;

  private volatile @Nullable Socket socket;
  private volatile @Nullable PeerLink link;

  /**
   * The TLS socket of the most recent link. It is kept after the link ends, because the peer's data
   * plane keeps sending sync records (UDP reports of new connections), and signs them with a key
   * derived from this link's key.
   */
  private volatile @Nullable Socket secured;

  private volatile @Nullable Thread thread;

  SyncReceiverTask(SyncDriverContext context, InetAddress peer, int port) {
    this.context = context;
    this.peer = peer;
    this.port = port;
    this.receiving = new ReceivingLink(context, peer);
  }

  @Override
  public void run() {
    thread = Thread.currentThread();
    while (!receiving.isStopped()) {
      receiving.onConnecting();
      String reason = "a bug in sluice";
      long backoffNanos;
      try {
        reason = runAttempt();
      } finally {
        link = null;
        records.onLinkLost(System.nanoTime());
        backoffNanos = receiving.onClosed(reason, ThreadLocalRandom.current().nextDouble());
      }
      sleepUntil(System.nanoTime() + backoffNanos);
    }
  }

  private void sleepUntil(long deadline) {
    for (long remainingNanos = deadline - System.nanoTime();
        remainingNanos > 0 && !receiving.isStopped(); ) {
      LockSupport.parkNanos(remainingNanos);
      remainingNanos = deadline - System.nanoTime();
    }
  }

  /**
   * Connects once and receives until the link ends. Returns why the link ended, or could not be
   * established.
   */
  private String runAttempt() {
    try (Socket plain = new Socket()) {
      socket = plain;
      return receiving.isStopped() ? "" : connect(plain);
    } catch (IOException e) {
      PeerLink failedLink = link;
      return failedLink == null ? SyncLinkErrorFormatter.of(e) : failedLink.failureReason(e);
    } catch (RuntimeException e) {
      context.reportBug(e);
      return "a bug in sluice";
    }
  }

  private String connect(Socket plain) throws IOException {
    PeerTls tls = context.keys.tls();
    if (tls == null) {
      receiving.onKeyRefused();
      return "there is no key here: " + context.keys.fault();
    }
    try {
      plain.setTcpNoDelay(true);
      InetAddress sourceAddress = SourceAddressSelector.to(peer);
      if (sourceAddress != null) {
        plain.bind(new InetSocketAddress(sourceAddress, 0));
      }
      plain.connect(new InetSocketAddress(peer, port), CONNECT_TIMEOUT_MILLIS);
    } catch (IOException e) {
      return onConnectFailed(e);
    } catch (SyscallException e) {
      return String.valueOf(e.getMessage());
    }
    PeerLink newLink;
    SyncMessage hello;
    try {
      newLink = new PeerLink(plain, tls.client(plain));
      link = newLink;
      secured = newLink.secured();
      checkKey();
      newLink.send(context.hello());
      hello = newLink.read(SyncTiming.SILENCE_TIMEOUT_NANOS);
    } catch (IOException e) {
      if (e instanceof SSLException || e.getCause() instanceof SSLException) {
        receiving.onKeyRefused();
      }
      return reportRefusal(SyncLinkErrorFormatter.of(e));
    }
    return receive(newLink, hello);
  }

  /** Records why no TCP connection could be established, and returns that as a message. */
  private String onConnectFailed(IOException e) {
    if (e instanceof SocketTimeoutException) {
      var timeout = new ConnectFailure.Timeout(port);
      receiving.onConnectFailed(timeout);
      return "it " + timeout.phrase();
    }
    if (SocketError.CONNECTION_REFUSED.caused(e)) {
      receiving.onConnectFailed(new ConnectFailure.PortClosed());
      return "nothing listens at its TCP port "
          + port
          + ": does sluice run there, with connection_sync?";
    }
    return e instanceof NoRouteToHostException
        ? "there is no route to it, or a firewall rejects TCP port " + port
        : "it cannot be reached: " + e.getMessage();
  }

  private String reportRefusal(String reason) {
    if (!receiving.isStopped()) {
      context.refusals.report(peer, true, reason);
    }
    return reason;
  }

  private String receive(PeerLink peerLink, SyncMessage hello) throws IOException {
    Step step = receiving.onMessage(hello, peerLink);
    while (true) {
      switch (step) {
        case Step.Read _ -> step = read(peerLink);
        case Step.Insert insert -> {
          receiving.onInserted(
              insert, context.access.insert(peer, insert.connections(), insert.admission()));
          step = read(peerLink);
        }
        case Step.AwaitPlane _ -> {
          LockSupport.parkNanos(PLANE_POLL_INTERVAL_NANOS);
          step = receiving.pollPlane(peerLink);
        }
        case Step.Close(String reason, boolean refused) -> {
          return refused ? reportRefusal(reason) : reason;
        }
      }
    }
  }

  private Step read(PeerLink peerLink) throws IOException {
    SyncMessage message = peerLink.readWithIdleTimeout(SyncTiming.SILENCE_TIMEOUT_NANOS);
    if (message instanceof SyncMessage.RoundEnd) {
      SyncMessage request =
          records.onRoundEnd(
              receiving.incarnationId(), receiving.wantsSyncRecords(), System.nanoTime());
      if (request != null) {
        peerLink.write(request); // flushed with the acknowledgment of this round of changes
      }
    }
    return receiving.onMessage(message, peerLink);
  }

  /**
   * Updates the key for the peer's sync records. If the link's key has been removed from the key
   * file, it closes the link and stops accepting records.
   */
  synchronized void checkKey() {
    PeerTls keys = context.keys.cachedTls();
    Socket last = secured;
    records.key(keys == null || last == null ? null : keys.recordKey(last, records.id()));
    PeerLink current = link;
    if (current != null) {
      context.keys.closeIfKeyDropped(current);
    }
  }

  void close() {
    receiving.stop();
    Socket current = socket;
    if (current != null) {
      PeerLink.close(current);
    }
    Thread running = thread;
    if (running != null) {
      LockSupport.unpark(running);
    }
  }
}
