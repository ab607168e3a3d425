package dev.sluice.sync.driver;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.SourceAddress;
import dev.sluice.lvs.connection.ConnectionRecord;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.ReceivingLink;
import dev.sluice.sync.machine.ReceivingLink.Step;
import dev.sluice.sync.machine.RecordChannel;
import dev.sluice.sync.machine.Timing;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.SecureRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Receives the connections of one peer: connects to it, again and again. {@link ReceivingLink}
 * decides what to do.
 */
final class ReceiverDriver implements Runnable {
  private static final int CONNECT_MILLIS = (int) (Timing.CONNECT / 1_000_000);
  private static final long LOOK_FOR_PLANE = 50_000_000;

  final ReceivingLink receiving;
  final RecordChannel records =
      new RecordChannel(
          ConnectionRecord.newChannel(new SecureRandom().nextLong()), System.nanoTime());
  private final InetAddress peer;
  private final int port;
  private final DriverContext shared;

  private volatile @Nullable Socket socket;
  private volatile @Nullable PeerLink link;

  /** The last connection, whose key the records have. */
  private volatile @Nullable Socket secured;

  private volatile @Nullable Thread thread;

  ReceiverDriver(DriverContext shared, InetAddress peer, int port) {
    this.shared = shared;
    this.peer = peer;
    this.port = port;
    this.receiving = new ReceivingLink(shared, peer);
  }

  @Override
  public void run() {
    thread = Thread.currentThread();
    while (!receiving.isStopped()) {
      receiving.onConnecting();
      String reason = "a bug in sluice";
      long pause;
      try {
        reason = attempt();
      } finally {
        link = null;
        records.onLinkLost(System.nanoTime());
        pause = receiving.onClosed(reason, ThreadLocalRandom.current().nextDouble());
      }
      rest(System.nanoTime() + pause);
    }
  }

  private void rest(long until) {
    for (long left = until - System.nanoTime(); left > 0 && !receiving.isStopped(); ) {
      LockSupport.parkNanos(left);
      left = until - System.nanoTime();
    }
  }

  /** Connects once, and returns why the connection ended, or never began. */
  private String attempt() {
    try (Socket plain = new Socket()) {
      socket = plain;
      return receiving.isStopped() ? "" : connect(plain);
    } catch (IOException e) {
      PeerLink ended = link;
      return ended == null ? FailureReasons.of(e) : ended.reason(e);
    } catch (RuntimeException e) {
      shared.broken(e);
      return "a bug in sluice";
    }
  }

  private String connect(Socket plain) throws IOException {
    PeerTls tls = shared.keys.tls();
    if (tls == null) {
      receiving.onKeyRefused();
      return "there is no key here: " + shared.keys.fault();
    }
    try {
      plain.setTcpNoDelay(true);
      InetAddress from = SourceAddress.to(peer);
      if (from != null) {
        plain.bind(new InetSocketAddress(from, 0));
      }
      plain.connect(new InetSocketAddress(peer, port), CONNECT_MILLIS);
    } catch (IOException e) {
      return FailureReasons.ofConnecting(e, port);
    } catch (SyscallException e) {
      return String.valueOf(e.getMessage());
    }
    PeerLink made;
    Message hello;
    try {
      made = new PeerLink(plain, tls.client(plain));
      link = made;
      secured = made.secured();
      checkKey();
      made.say(shared.hello());
      hello = made.read(Timing.SILENCE);
    } catch (IOException e) {
      if (e instanceof SSLException || e.getCause() instanceof SSLException) {
        receiving.onKeyRefused();
      }
      return refused(FailureReasons.of(e));
    }
    return receive(made, hello);
  }

  private String refused(String reason) {
    if (!receiving.isStopped()) {
      shared.refusals.report(peer, true, reason);
    }
    return reason;
  }

  private String receive(PeerLink from, Message hello) throws IOException {
    Step step = receiving.onMessage(hello, from);
    while (true) {
      switch (step) {
        case Step.Read _ -> step = read(from);
        case Step.Enter enter -> {
          receiving.onEntered(enter, shared.access.enter(peer, enter.connections()));
          step = read(from);
        }
        case Step.AwaitPlane _ -> {
          LockSupport.parkNanos(LOOK_FOR_PLANE);
          step = receiving.pollPlane(from);
        }
        case Step.Close(String reason, boolean refused) -> {
          return refused ? refused(reason) : reason;
        }
      }
    }
  }

  private Step read(PeerLink from) throws IOException {
    Message message = from.readUnlessSilent(Timing.SILENCE);
    if (message instanceof Message.End) {
      Message request =
          records.onRound(receiving.director(), receiving.wantsRecords(), System.nanoTime());
      if (request != null) {
        from.write(request); // it leaves with the answer to the round
      }
    }
    return receiving.onMessage(message, from);
  }

  /** Ends the connection, and accepts no more records, if its key has been dropped. */
  synchronized void checkKey() {
    PeerTls keys = shared.keys.known();
    Socket last = secured;
    records.key(keys == null || last == null ? null : keys.recordKey(last, records.id()));
    PeerLink now = link;
    if (now != null) {
      shared.keys.check(now);
    }
  }

  void close() {
    receiving.stop();
    Socket now = socket;
    if (now != null) {
      PeerLink.close(now);
    }
    Thread running = thread;
    if (running != null) {
      LockSupport.unpark(running);
    }
  }
}
