package dev.sluice.check;

import dev.sluice.check.CheckOutcome.Failure;
import dev.sluice.check.conversation.DatagramCheckProtocol;
import dev.sluice.check.conversation.ResponseEvaluation;
import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.SourceAddressSelector;
import dev.sluice.linux.socket.ConnectedDatagramSocket;
import dev.sluice.linux.socket.TcpClientSocket;
import java.net.Inet6Address;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A health check attempt that sends a datagram and waits for the response, for DNS, UDP and ping
 * checks. This class handles the socket and the timeout on the check thread, and a {@link
 * DatagramCheckProtocol} supplies the protocol.
 *
 * <pre>
 *   start    binds, connects and sends; an error fails the attempt
 *   waiting  a datagram that the exchange recognizes: the exchange's result
 *            an ICMP error: fails
 *            connect_timeout expires: fails if the request is still waiting for ARP;
 *            otherwise the exchange decides what silence means
 * </pre>
 *
 * <p>One attempt sends the request only {@link DatagramCheckProtocol#copies} times. Packet loss is
 * otherwise left to the operator's {@code retry} setting.
 */
final class DatagramCheckAttempt extends AbstractCheckAttempt {
  /**
   * Limits the datagrams read in one loop iteration, so that a flood does not delay the other
   * checks.
   */
  private static final int READS_PER_ITERATION = 8;

  /** Opens the attempt's UDP or ICMP socket. */
  @FunctionalInterface
  interface Opener {
    ConnectedDatagramSocket open(TcpClientSocket.Options options);
  }

  private final CheckIoBuffer scratch;
  private final Checker.Connection target;
  private final Opener opener;
  private final DatagramCheckProtocol exchange;
  private final EventLoop.Timer timer;
  private @Nullable ConnectedDatagramSocket socket;
  private EventLoop.@Nullable Watch watch;
  private long sentNanos = -1;
  private long repliedNanos = -1;
  private int sent;

  DatagramCheckAttempt(
      EventLoop loop,
      CheckIoBuffer scratch,
      Checker.Connection target,
      Opener opener,
      DatagramCheckProtocol exchange) {
    super(loop);
    this.scratch = scratch;
    this.target = target;
    this.opener = opener;
    this.exchange = exchange;
    this.timer = loop.timer(guarded(this::onTimer));
  }

  @Override
  void begin() {
    ConnectedDatagramSocket s;
    try {
      s =
          opener.open(
              SourceAddressSelector.withBindAddress(
                  target.address(),
                  new TcpClientSocket.Options(
                      target.bindAddress(),
                      target.bindPort(),
                      target.bindInterface(),
                      target.fwmark())));
    } catch (SyscallException e) {
      String why = e.getMessage() == null ? Errno.text(e.errno()) : e.getMessage();
      if (LocalResourceErrors.isOutOfDescriptors(e.errno())) {
        finish(new End.Exhausted(why));
      } else if (LocalResourceErrors.isLocalFault(e.errno(), false)) {
        finish(new End.Inconclusive(why));
      } else {
        end(new ResponseEvaluation(false, why));
      }
      return;
    }
    socket = s;
    int errno = s.startError();
    if (errno != 0) {
      onSyscallError(errno, s.failedCall());
      return;
    }
    if (send(s)) {
      sentNanos = System.nanoTime() - startedNanos();
      watch = loop.watch(s.fd(), EventLoop.READ, guardedHandler(this::onReady));
    }
  }

  /** Sends one copy of the request. Returns false if that failed and ended the attempt. */
  private boolean send(ConnectedDatagramSocket s) {
    int n = s.write(scratch.memory(), 0, scratch.fill(ByteBuffer.wrap(exchange.request())));
    if (n < 0) {
      onSyscallError(-n, "send");
      return false;
    }
    timer.at(startedNanos() + target.timeout().toNanos() / exchange.copies() * ++sent);
    return true;
  }

  private void onTimer() {
    if (socket != null && sent < exchange.copies()) {
      boolean _ = send(socket);
    } else {
      onTimeout();
    }
  }

  private void onSyscallError(int errno, String call) {
    if (LocalResourceErrors.isLocalFault(errno, false)) {
      finish(new End.Inconclusive(call + ": " + Errno.text(errno)));
    } else if (call.equals("connect") || call.equals("send")) {
      fail(errno);
    } else {
      end(new ResponseEvaluation(false, call + ": " + Errno.text(errno)));
    }
  }

  private void onReady(int events) {
    ConnectedDatagramSocket s = socket;
    for (int i = 0; s != null && i < READS_PER_ITERATION; i++) {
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
      ResponseEvaluation result = exchange.received(datagram);
      if (result != null) {
        repliedNanos = System.nanoTime() - startedNanos();
        end(result);
        return;
      }
    }
  }

  /**
   * Ends an attempt that got no response. The kernel sends three neighbor requests a second apart,
   * and reports an unreachable host only after them. That can be too late for a short timeout, so
   * this method also tests whether the datagram is still queued.
   */
  private void onTimeout() {
    String waited = CheckDurationFormatter.format(target.timeout().toNanos());
    ConnectedDatagramSocket s = socket;
    int errno = s == null ? 0 : s.pendingError();
    if (errno != 0) {
      fail(errno);
    } else if (s != null && s.hasUnsentData()) {
      String asked = target.address() instanceof Inet6Address ? "neighbour discovery" : "ARP";
      end(new ResponseEvaluation(false, "no answer to " + asked + " within " + waited));
    } else {
      end(exchange.resultOnTimeout(waited));
    }
  }

  private void fail(int errno) {
    end(new ResponseEvaluation(false, Errno.text(errno)), Failure.of(errno));
  }

  private void end(ResponseEvaluation result) {
    end(result, Failure.OTHER);
  }

  private void end(ResponseEvaluation result, Failure failure) {
    long total = System.nanoTime() - startedNanos();
    finish(
        new End.Completed(
            new CheckOutcome(
                result.passed(),
                null,
                result.evidence(),
                sentNanos,
                repliedNanos,
                total,
                failure)));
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
