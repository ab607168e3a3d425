package dev.sluice.check;

import dev.sluice.check.CheckOutcome.Failure;
import dev.sluice.check.conversation.AnswerVerdict;
import dev.sluice.check.conversation.Exchange;
import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.SourceAddress;
import dev.sluice.linux.socket.ConnectedDatagram;
import dev.sluice.linux.socket.StreamSocket;
import java.net.Inet6Address;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A try by one datagram, in the loop.
 *
 * <pre>
 *   start    bound, connected, sent: WAITING; a fault on the way: failed
 *   WAITING  a datagram that the exchange takes: its verdict
 *            an ICMP error: failed
 *            connect_timeout over: failed if the datagram has not left this machine, as nobody
 *            answers ARP; else what silence means to the exchange
 * </pre>
 *
 * <p>Only {@link Exchange#copies} are sent within a try: {@code retry} is what the operator set for
 * loss.
 */
final class DatagramAttempt extends LoopAttempt {
  /** Limit of datagrams read in one turn, so that a flood does not hold up the other checks. */
  private static final int READS_PER_TURN = 8;

  /** Opens the socket. */
  @FunctionalInterface
  interface Opener {
    ConnectedDatagram open(StreamSocket.Options options);
  }

  private final SharedBuffer scratch;
  private final Checker.Connection target;
  private final Opener opener;
  private final Exchange exchange;
  private final EventLoop.Timer timer;
  private @Nullable ConnectedDatagram socket;
  private EventLoop.@Nullable Watch watch;
  private long sentNanos = -1;
  private int sent;

  DatagramAttempt(
      EventLoop loop,
      SharedBuffer scratch,
      Checker.Connection target,
      Opener opener,
      Exchange exchange) {
    super(loop);
    this.scratch = scratch;
    this.target = target;
    this.opener = opener;
    this.exchange = exchange;
    this.timer = loop.timer(guarded(this::onTimer));
  }

  @Override
  void begin() {
    ConnectedDatagram s;
    try {
      s =
          opener.open(
              SourceAddress.settled(
                  target.address(),
                  new StreamSocket.Options(
                      target.bindAddress(),
                      target.bindPort(),
                      target.bindInterface(),
                      target.fwmark())));
    } catch (SyscallException e) {
      String why = e.getMessage() == null ? Errno.text(e.errno()) : e.getMessage();
      if (LocalFaults.noDescriptor(e.errno())) {
        finish(new End.Exhausted(why));
      } else if (LocalFaults.isOne(e.errno(), false)) {
        finish(new End.Inconclusive(why));
      } else {
        end(new AnswerVerdict(false, why));
      }
      return;
    }
    socket = s;
    int errno = s.startError();
    if (errno != 0) {
      refused(errno, s.failedCall());
      return;
    }
    if (send(s)) {
      sentNanos = System.nanoTime() - startedNanos();
      watch = loop.watch(s.fd(), EventLoop.READ, whenReady(this::ready));
    }
  }

  /** False: the try has ended. */
  private boolean send(ConnectedDatagram s) {
    int n = s.write(scratch.memory(), 0, scratch.fill(ByteBuffer.wrap(exchange.request())));
    if (n < 0) {
      refused(-n, "send");
      return false;
    }
    timer.at(startedNanos() + target.timeout().toNanos() / exchange.copies() * ++sent);
    return true;
  }

  private void onTimer() {
    if (socket != null && sent < exchange.copies()) {
      boolean _ = send(socket);
    } else {
      late();
    }
  }

  private void refused(int errno, String call) {
    if (LocalFaults.isOne(errno, false)) {
      finish(new End.Inconclusive(call + ": " + Errno.text(errno)));
    } else if (call.equals("connect") || call.equals("send")) {
      fail(errno);
    } else {
      end(new AnswerVerdict(false, call + ": " + Errno.text(errno)));
    }
  }

  private void ready(int events) {
    ConnectedDatagram s = socket;
    for (int i = 0; s != null && i < READS_PER_TURN; i++) {
      int n = s.read(scratch.memory());
      if (n == -Errno.EAGAIN) {
        int errno = (events & EventLoop.ERROR) == 0 ? 0 : s.pendingError();
        if (errno != 0) {
          fail(errno);
        }
        return;
      }
      if (n < 0) {
        fail(-n);
        return;
      }
      byte[] datagram = new byte[n];
      scratch.filled(n).get(datagram);
      AnswerVerdict verdict = exchange.received(datagram);
      if (verdict != null) {
        end(verdict);
        return;
      }
    }
  }

  /**
   * Judges a try without an answer. The kernel asks for a neighbour three times, a second apart,
   * and reports its absence only then: later than a short timeout, or together with it.
   */
  private void late() {
    String waited = Durations.duration(target.timeout().toNanos());
    ConnectedDatagram s = socket;
    int errno = s == null ? 0 : s.pendingError();
    if (errno != 0) {
      fail(errno);
    } else if (s != null && s.waitsToLeave()) {
      String asked = target.address() instanceof Inet6Address ? "neighbour discovery" : "ARP";
      end(new AnswerVerdict(false, "no answer to " + asked + " within " + waited));
    } else {
      end(exchange.silence(waited));
    }
  }

  private void fail(int errno) {
    end(new AnswerVerdict(false, Errno.text(errno)), Failure.of(errno));
  }

  private void end(AnswerVerdict verdict) {
    end(verdict, Failure.OTHER);
  }

  private void end(AnswerVerdict verdict, Failure failure) {
    long total = System.nanoTime() - startedNanos();
    finish(
        new End.Judged(
            new CheckOutcome(
                verdict.passed(), null, verdict.evidence(), sentNanos, -1, total, failure)));
  }

  @Override
  void release() {
    timer.cancel();
    if (watch != null) {
      watch.closeWithDescriptor();
      watch = null;
    }
    if (socket != null) {
      socket.close();
      socket = null;
    }
  }
}
