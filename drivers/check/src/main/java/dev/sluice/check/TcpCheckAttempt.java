package dev.sluice.check;

import dev.sluice.check.CheckOutcome.Failure;
import dev.sluice.check.conversation.CheckConversation;
import dev.sluice.check.conversation.ResponseEvaluation;
import dev.sluice.check.http.HttpResponseParser;
import dev.sluice.check.protocol.ProxyHeaderEncoder;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.WeightReport;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.SourceAddressSelector;
import dev.sluice.linux.socket.ConnectedDatagramSocket;
import dev.sluice.linux.socket.TcpClientSocket;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A health check attempt over one non-blocking TCP connection, on the check thread. This class
 * handles the socket and the timeouts, and a {@link CheckConversation} supplies the protocol, such
 * as HTTP. Without a conversation, a successful connect is enough.
 *
 * <pre>
 *   start       connects; an immediate error ends the attempt
 *   connecting  established: passes if there is no conversation, else starts it
 *               with any_answer, sends a FIN instead, and any response passes
 *               refused or timed out: fails
 *   exchanging  reads and writes until the conversation has a result
 *               idle for the timeout, or over the total timeout: fails
 *   ended       closes the socket, cancels the timer, and reports the outcome
 * </pre>
 *
 * <p>As in keepalived, {@code connect_timeout} limits the connect and then every wait for more
 * bytes. Unlike in keepalived, {@code totalTimeoutNanos} stops a server that trickles data forever.
 * {@link #MAX_OVERHEAD_BYTES} stops one that sends without end.
 */
final class TcpCheckAttempt extends AbstractCheckAttempt {

  /**
   * Limits the bytes other than an HTTP body that a server may send before there is a result,
   * because a protocol can repeat headers, TLS tickets and notices forever. It leaves room for the
   * longest HTTP headers and a TLS handshake, whose certificate chain takes about ten kilobytes.
   */
  static final int MAX_OVERHEAD_BYTES = HttpResponseParser.MAX_HEAD + 128 * 1024;

  /**
   * Limits the reads in one loop iteration, so that one huge body does not delay the other checks.
   */
  private static final int READS_PER_ITERATION = 8;

  /**
   * The delay before the FIN of an {@code any_answer} check. HAProxy 2.6 in {@code mode tcp}
   * responds to a FIN at once only if it arrives after the accept. An earlier FIN waits for the
   * connection to a backend, which may be unreachable.
   */
  private static final long FIN_DELAY_NANOS = 20_000_000;

  private final CheckIoBuffer scratch;
  private final Checker.Connection target;
  private final @Nullable CheckConversation conversation;
  private final long totalTimeoutNanos;
  private final EventLoop.Timer timer;

  private @Nullable TcpClientSocket socket;
  private EventLoop.@Nullable Watch watch;
  private boolean connected;
  private boolean peerClosed;
  private boolean halfOpen;
  private boolean anyAnswer;
  private boolean finDue;
  private long received;
  private final KeptResponseBytes kept = new KeptResponseBytes();

  /** Whether the connection is ended with a RST instead of a FIN. */
  private boolean closeWithReset = true;

  private long silentSinceNanos;
  private long connectNanos = -1;
  private long firstByteNanos = -1;

  /**
   * Creates an attempt.
   *
   * @param scratch the buffer for reads and writes, which all attempts of the loop share
   * @param conversation the protocol to speak, or null if the check only connects
   */
  TcpCheckAttempt(
      EventLoop loop,
      CheckIoBuffer scratch,
      Checker.Connection target,
      @Nullable CheckConversation conversation,
      long totalTimeoutNanos) {
    super(loop);
    this.scratch = scratch;
    this.target = target;
    this.conversation = conversation;
    this.totalTimeoutNanos = totalTimeoutNanos;
    this.timer = loop.timer(guarded(this::onTimer));
  }

  /**
   * Creates an attempt that only connects. With {@code half_open}, the kernel delays the
   * handshake's last ACK by 200 ms, and a RST is sent instead of it.
   */
  TcpCheckAttempt(EventLoop loop, CheckIoBuffer scratch, Checker.Tcp check) {
    this(loop, scratch, check.connection(), null, Long.MAX_VALUE / 4);
    halfOpen = check.halfOpen();
    anyAnswer = check.anyAnswer();
  }

  @Override
  void begin() {
    if (conversation != null) {
      conversation.setProgressCallback(guarded(this::onBackgroundProgress));
    }
    silentSinceNanos = startedNanos();
    CheckConversation protocol = conversation;
    boolean speakFirst = protocol != null && sendsWithHandshake(protocol);
    TcpClientSocket s;
    try {
      s =
          speakFirst || halfOpen
              ? TcpClientSocket.connectForRequest(target.address(), target.port(), options())
              : TcpClientSocket.connect(target.address(), target.port(), options());
    } catch (SyscallException e) {
      close(endForError(e));
      return;
    }
    socket = s;
    if (s.startError() != 0) {
      onConnectError(s, s.startError());
      return;
    }
    try {
      if (speakFirst && protocol != null) {
        protocol.begin();
        // Try to write at once: over loopback or to a local container, the connection is already
        // established.
        int n = s.write(scratch.memory(), 0, scratch.fill(protocol.toSend()));
        if (n < 0 && n != -Errno.EAGAIN) {
          onConnectError(s, -n);
          return;
        }
        if (n >= 0) {
          protocol.toSend().position(protocol.toSend().position() + n);
          markConnected();
        }
      }
      boolean sent = connected && protocol != null && !protocol.toSend().hasRemaining();
      watch =
          loop.watch(
              s.fd(), sent ? EventLoop.READ : EventLoop.WRITE, guardedHandler(this::onReady));
    } catch (SyscallException e) {
      close(endForError(e));
      return;
    }
    arm();
  }

  /**
   * Returns whether the request is sent together with the TCP handshake. That is impossible if a
   * PROXY header must precede it.
   */
  private boolean sendsWithHandshake(CheckConversation protocol) {
    return protocol.canSendEarly() && !target.tells().isHeader();
  }

  /**
   * Sends the PROXY header, which always fits into a new socket's buffer. Returns false if that
   * failed and ended the attempt.
   */
  private boolean sendProxyHeader(TcpClientSocket s) {
    var to = new InetSocketAddress(target.address(), target.port());
    ByteBuffer header =
        ProxyHeaderEncoder.of(target.tells(), Objects.requireNonNullElse(s.localEnd(), to), to);
    int n = s.write(scratch.memory(), 0, scratch.fill(header));
    if (n < 0) {
      end(false, "cannot send the PROXY header: " + Errno.text(-n));
    }
    return n >= 0;
  }

  private TcpClientSocket.Options options() {
    return SourceAddressSelector.withBindAddress(
        target.address(),
        new TcpClientSocket.Options(
            target.bindAddress(),
            target.bindPort(),
            target.bindInterface(),
            target.fwmark(),
            scratch.path().swap(target)));
  }

  private static End endForError(SyscallException e) {
    String why = e.getMessage() == null ? Errno.text(e.errno()) : e.getMessage();
    if (LocalResourceErrors.isOutOfDescriptors(e.errno())) {
      return new End.Exhausted(why);
    }
    return LocalResourceErrors.isLocalFault(e.errno(), false)
        ? new End.Inconclusive(why)
        : new End.Completed(new CheckOutcome(false, null, why, -1, -1, 0));
  }

  private void markConnected() {
    connected = true;
    connectNanos = System.nanoTime() - startedNanos();
    silentSinceNanos = startedNanos() + connectNanos;
  }

  private void onReady(int events) {
    TcpClientSocket s = socket;
    if (s == null) {
      return;
    }
    if (!connected) {
      boolean trouble = (events & (EventLoop.ERROR | EventLoop.HANGUP)) != 0;
      int errno = trouble ? s.connectError() : 0;
      // Only an accepted connection can be reset, so any_answer counts a reset as a response.
      if (errno != 0 && !(anyAnswer && (errno == Errno.ECONNRESET || errno == Errno.EPIPE))) {
        onConnectError(s, errno);
        return;
      }
      markConnected();
      if (target.tells().isHeader() && !halfOpen && !sendProxyHeader(s)) {
        return;
      }
      if (anyAnswer) {
        Objects.requireNonNull(watch).interest(EventLoop.READ);
        finDue = true;
        timer.after(Math.min(FIN_DELAY_NANOS, target.timeout().toNanos() / 4));
        return;
      }
      if (conversation == null) {
        end(true, "connected");
        return;
      }
      if (!sendsWithHandshake(conversation)) {
        conversation.begin();
      }
      if (flush(s, conversation)) {
        finishOrWait(conversation);
      }
      return;
    }
    if (anyAnswer) {
      int n = s.read(scratch.memory());
      if (n != -Errno.EAGAIN) {
        boolean answered = n >= 0 || n == -Errno.ECONNRESET || n == -Errno.EPIPE;
        end(answered, answered ? "answers" : Errno.text(-n), Failure.of(-n));
      }
    } else if (conversation != null) {
      if ((events & EventLoop.READ) != 0 && !read(s, conversation)) {
        return;
      }
      if (conversation.result() == null && !flush(s, conversation)) {
        return;
      }
      finishOrWait(conversation);
    }
  }

  private void onBackgroundProgress() {
    TcpClientSocket s = socket;
    if (s != null && conversation != null) {
      // Restart the idle timeout, because the server was waiting for us.
      silentSinceNanos = System.nanoTime();
      if (conversation.result() == null && !flush(s, conversation)) {
        return;
      }
      finishOrWait(conversation);
    }
  }

  /** Passes the received bytes to the conversation. Returns false if an error ended the attempt. */
  private boolean read(TcpClientSocket s, CheckConversation protocol) {
    for (int i = 0;
        i < READS_PER_ITERATION && protocol.result() == null && shouldRead(protocol);
        i++) {
      int n = s.read(scratch.memory());
      if (n == -Errno.EAGAIN) {
        return true;
      }
      if (n < 0) {
        ResponseEvaluation enough = protocol.resultOnError();
        if (enough != null) {
          end(enough.passed(), enough.evidence());
        } else {
          end(
              false,
              Errno.text(-n) + (protocol.hasResponseStarted() ? " while answering" : ""),
              Failure.of(-n));
        }
        return false;
      }
      if (n == 0) {
        peerClosed = true;
        protocol.onEndOfStream();
        return true;
      }
      silentSinceNanos = System.nanoTime();
      protocol.received(scratch.filled(n));
      received += n;
      if (!kept.set(protocol.keptBytes()) && protocol.result() == null) {
        close(new End.Exhausted(KeptResponseBytes.SHORTAGE));
        return false;
      }
      // Allow one extra byte per body byte, for the framing of a body that arrives in tiny chunks.
      if (received - 2 * protocol.bodyBytes() > MAX_OVERHEAD_BYTES && protocol.result() == null) {
        end(
            false,
            "the "
                + protocol.describeExpected()
                + " is still incomplete after "
                + MAX_OVERHEAD_BYTES
                + " bytes");
        return false;
      }
      if (firstByteNanos < 0 && protocol.hasResponseStarted()) {
        firstByteNanos = silentSinceNanos - startedNanos();
      }
    }
    return true;
  }

  private static boolean shouldRead(CheckConversation protocol) {
    return !protocol.pausesReadingToSend() || !protocol.toSend().hasRemaining();
  }

  /** Writes the conversation's pending output. Returns false if an error ended the attempt. */
  private boolean flush(TcpClientSocket s, CheckConversation protocol) {
    ByteBuffer out = protocol.toSend();
    while (out.hasRemaining()) {
      int n = s.write(scratch.memory(), 0, scratch.fill(out));
      if (n == -Errno.EAGAIN) {
        return true;
      }
      if (n < 0) {
        end(false, "cannot send the request: " + Errno.text(-n));
        return false;
      }
      out.position(out.position() + n);
    }
    return true;
  }

  private void finishOrWait(CheckConversation protocol) {
    ResponseEvaluation result = protocol.result();
    if (result != null) {
      sendLastOutput(protocol);
      end(result.passed(), result.evidence());
      return;
    }
    if (watch != null) {
      int write = protocol.toSend().hasRemaining() ? EventLoop.WRITE : 0;
      watch.interest(peerClosed || !shouldRead(protocol) ? write : write | EventLoop.READ);
    }
    arm();
  }

  /** Sends what {@link CheckConversation#beforeClose} adds. An error does not change the result. */
  private void sendLastOutput(CheckConversation protocol) {
    int pending = protocol.toSend().remaining();
    protocol.beforeClose();
    if (socket != null && protocol.toSend().remaining() > pending) {
      int _ = socket.write(scratch.memory(), 0, scratch.fill(protocol.toSend()));
    }
  }

  private long deadlineNanos() {
    long idleDeadline = silentSinceNanos + target.timeout().toNanos();
    long totalDeadline = startedNanos() + totalTimeoutNanos;
    return connected && totalDeadline - idleDeadline < 0 ? totalDeadline : idleDeadline;
  }

  private void arm() {
    long deadline = deadlineNanos();
    if (!timer.armed() || timer.deadlineNanos() != deadline) {
      timer.at(deadline);
    }
  }

  private void onTimer() {
    if (!connected) {
      end(
          false,
          "no connection within " + CheckDurationFormatter.format(target.timeout().toNanos()),
          Failure.CONNECT_TIMEOUT);
      return;
    }
    if (finDue && socket != null) {
      finDue = false;
      // If this fails, the connection has ended, which the next read detects.
      int _ = socket.endOutput();
      arm();
      return;
    }
    if (conversation != null && conversation.hasBackgroundWork()) {
      // The delay is on this host, so it must not count against the server.
      timer.after(target.timeout().toNanos());
      return;
    }
    ResponseEvaluation enough = conversation == null ? null : conversation.resultOnTimeout();
    if (enough != null) {
      end(enough.passed(), enough.evidence());
      return;
    }
    String awaited = conversation == null ? "answer" : conversation.describeExpected();
    boolean answering = conversation != null && conversation.hasResponseStarted();
    if (System.nanoTime() - (silentSinceNanos + target.timeout().toNanos()) < 0) {
      end(
          false,
          "the "
              + awaited
              + " was not complete within "
              + CheckDurationFormatter.format(totalTimeoutNanos));
    } else {
      String timeout = CheckDurationFormatter.format(target.timeout().toNanos());
      end(
          false,
          answering ? "the answer stopped for " + timeout : "no " + awaited + " within " + timeout,
          answering ? Failure.OTHER : Failure.SILENT);
    }
  }

  private void onConnectError(TcpClientSocket s, int errno) {
    boolean connecting = s.failedCall().equals("connect");
    String why = connecting ? Errno.text(errno) : s.failedCall() + ": " + Errno.text(errno);
    if (LocalResourceErrors.isLocalFault(errno, connecting)
        && !(errno == Errno.EADDRNOTAVAIL && hasNoSourceAddress())) {
      close(new End.Inconclusive(why));
    } else if (errno == Errno.ECONNREFUSED && s.takeIcmpError()) {
      end(false, "connection refused by an ICMP error", Failure.REJECTED);
    } else {
      end(false, why, connecting ? Failure.of(errno) : Failure.OTHER);
    }
  }

  /**
   * Returns whether this host has no source address for reaching the server, which is a lasting
   * fault. TCP returns the same errno when it temporarily has no free port, so a UDP socket is
   * connected to distinguish the two. No packet is sent.
   */
  private boolean hasNoSourceAddress() {
    try (var probe = ConnectedDatagramSocket.udp(target.address(), target.port(), options())) {
      return probe.startError() == Errno.EADDRNOTAVAIL;
    } catch (SyscallException e) {
      return false;
    }
  }

  private void end(boolean passed, String evidence) {
    end(passed, evidence, Failure.OTHER);
  }

  private void end(boolean passed, String evidence, Failure failure) {
    long total = System.nanoTime() - startedNanos();
    WeightReport report = conversation == null ? WeightReport.NONE : conversation.report();
    close(
        new End.Completed(
            new CheckOutcome(
                passed, null, evidence, connectNanos, firstByteNanos, total, failure, report)));
  }

  private void close(End how) {
    // After a complete response, a RST saves both sides the closing handshake. nginx logs such a
    // request like any other, without an error.
    boolean answered = conversation != null && conversation.canSendEarly() && !peerClosed;
    boolean failed = how instanceof End.Completed(CheckOutcome outcome) && !outcome.passed();
    closeWithReset = halfOpen || (connected && (answered || failed));
    finish(how);
  }

  @Override
  public boolean isConnected() {
    return connected;
  }

  @Override
  void release() {
    boolean _ = kept.set(0);
    timer.cancel();
    if (conversation != null) {
      conversation.onAttemptEnded();
    }
    if (watch != null) {
      watch.closeWithDescriptor();
      watch = null;
    }
    if (socket != null) {
      if (closeWithReset) {
        socket.reset();
      }
      socket.close();
      socket = null;
    }
  }
}
