package dev.sluice.check;

import dev.sluice.check.CheckOutcome.Failure;
import dev.sluice.check.conversation.AnswerVerdict;
import dev.sluice.check.conversation.Conversation;
import dev.sluice.check.protocol.ProxyHeader;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.WeightReport;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.SourceAddress;
import dev.sluice.linux.socket.ConnectedDatagram;
import dev.sluice.linux.socket.StreamSocket;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A try over TCP, in the loop.
 *
 * <pre>
 *   start      connect; failed at once: ended
 *   CONNECTING writable: no conversation: passed; else it begins: TALKING
 *              with any_answer we send a FIN instead, and whatever comes back passes
 *              refused, timeout: failed
 *   TALKING    bytes both ways until the conversation has a verdict
 *              silent for the timeout, or longer than the whole may last: failed
 *   ended      descriptor closed, timer cancelled, outcome reported
 * </pre>
 *
 * <p>As with keepalived, {@code connect_timeout} bounds the connecting and then every wait for more
 * bytes. A server that drips for ever is bounded by {@code wholeNanos} (keepalived waits on), one
 * that pours by {@link #MOST_BESIDE}.
 */
final class ConnectionAttempt extends LoopAttempt {

  /**
   * Limit for everything but the body of a page that a server may send before there is a verdict: a
   * protocol can repeat headers, TLS tickets and notices for ever. Web servers' heads are a few
   * kilobytes long, chains of certificates ten.
   */
  static final int MOST_BESIDE = 128 * 1024;

  /** Portions read in one turn, so that one huge body does not hold up the other checks. */
  private static final int READS_PER_TURN = 8;

  /**
   * HAProxy 2.6 in {@code mode tcp} answers a FIN at once only if it comes after the accept. An
   * earlier one waits for the connection to a server, which may be unreachable.
   */
  private static final long FIN_DELAY_NANOS = 20_000_000;

  private final SharedBuffer scratch;
  private final Checker.Connection target;
  private final @Nullable Conversation conversation;
  private final long wholeNanos;
  private final EventLoop.Timer timer;

  private @Nullable StreamSocket socket;
  private EventLoop.@Nullable Watch watch;
  private boolean connected;
  private boolean peerClosed;
  private boolean halfOpen;
  private boolean anyAnswer;
  private boolean finDue;
  private long received;

  /** Whether a RST ends the connection. */
  private boolean abruptly = true;

  private long silentSinceNanos;
  private long connectNanos = -1;
  private long firstByteNanos = -1;

  /**
   * Creates a try.
   *
   * @param scratch memory for reads and writes, shared by all tries of the loop
   * @param conversation null: the check only connects
   */
  ConnectionAttempt(
      EventLoop loop,
      SharedBuffer scratch,
      Checker.Connection target,
      @Nullable Conversation conversation,
      long wholeNanos) {
    super(loop);
    this.scratch = scratch;
    this.target = target;
    this.conversation = conversation;
    this.wholeNanos = wholeNanos;
    this.timer = loop.timer(guarded(this::late));
  }

  /**
   * Creates a try that only connects. With {@code half_open} the kernel holds the last ACK of the
   * handshake back for 200 ms, and a reset leaves in its place.
   */
  ConnectionAttempt(EventLoop loop, SharedBuffer scratch, Checker.Tcp check) {
    this(loop, scratch, check.connection(), null, Long.MAX_VALUE / 4);
    halfOpen = check.halfOpen();
    anyAnswer = check.anyAnswer();
  }

  @Override
  void begin() {
    if (conversation != null) {
      conversation.whenProgressed(guarded(this::progressed));
    }
    silentSinceNanos = startedNanos();
    Conversation talk = conversation;
    boolean speakFirst = talk != null && speaksAtOnce(talk);
    StreamSocket s;
    try {
      s =
          speakFirst || halfOpen
              ? StreamSocket.connectToAsk(target.address(), target.port(), options())
              : StreamSocket.connect(target.address(), target.port(), options());
    } catch (SyscallException e) {
      close(faults(e));
      return;
    }
    socket = s;
    if (s.startError() != 0) {
      refused(s, s.startError());
      return;
    }
    try {
      if (speakFirst && talk != null) {
        talk.begin();
        // Over loopback, and to a container of this machine, the connection stands already.
        int n = s.write(scratch.memory(), 0, scratch.fill(talk.toSend()));
        if (n < 0 && n != -Errno.EAGAIN) {
          refused(s, -n);
          return;
        }
        if (n >= 0) {
          talk.toSend().position(talk.toSend().position() + n);
          stands();
        }
      }
      boolean sent = connected && talk != null && !talk.toSend().hasRemaining();
      watch = loop.watch(s.fd(), sent ? EventLoop.READ : EventLoop.WRITE, whenReady(this::ready));
    } catch (SyscallException e) {
      close(faults(e));
      return;
    }
    arm();
  }

  /** Whether the request goes out with the handshake; a PROXY header has to come before it. */
  private boolean speaksAtOnce(Conversation talk) {
    return talk.speakFirst() && !target.tells().isHeader();
  }

  /** Sends the PROXY header, which a new socket has room for; false: the try has ended. */
  private boolean introduce(StreamSocket s) {
    var to = new InetSocketAddress(target.address(), target.port());
    ByteBuffer header =
        ProxyHeader.of(target.tells(), Objects.requireNonNullElse(s.localEnd(), to), to);
    int n = s.write(scratch.memory(), 0, scratch.fill(header));
    if (n < 0) {
      end(false, "cannot send the PROXY header: " + Errno.text(-n));
    }
    return n >= 0;
  }

  private StreamSocket.Options options() {
    return SourceAddress.settled(
        target.address(),
        new StreamSocket.Options(
            target.bindAddress(),
            target.bindPort(),
            target.bindInterface(),
            target.fwmark(),
            scratch.path().swap(target)));
  }

  private static End faults(SyscallException e) {
    String why = e.getMessage() == null ? Errno.text(e.errno()) : e.getMessage();
    if (LocalFaults.noDescriptor(e.errno())) {
      return new End.Exhausted(why);
    }
    return LocalFaults.isOne(e.errno(), false)
        ? new End.Inconclusive(why)
        : new End.Judged(new CheckOutcome(false, null, why, -1, -1, 0));
  }

  private void stands() {
    connected = true;
    connectNanos = System.nanoTime() - startedNanos();
    silentSinceNanos = startedNanos() + connectNanos;
  }

  private void ready(int events) {
    StreamSocket s = socket;
    if (s == null) {
      return;
    }
    if (!connected) {
      boolean trouble = (events & (EventLoop.ERROR | EventLoop.HANGUP)) != 0;
      int errno = trouble ? s.connectError() : 0;
      // Only a connection that was accepted can be reset, and that is an answer.
      if (errno != 0 && !(anyAnswer && (errno == Errno.ECONNRESET || errno == Errno.EPIPE))) {
        refused(s, errno);
        return;
      }
      stands();
      if (target.tells().isHeader() && !halfOpen && !introduce(s)) {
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
      if (!speaksAtOnce(conversation)) {
        conversation.begin();
      }
      if (flush(s, conversation)) {
        settle(conversation);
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
      if (conversation.verdict() == null && !flush(s, conversation)) {
        return;
      }
      settle(conversation);
    }
  }

  private void progressed() {
    StreamSocket s = socket;
    if (s != null && conversation != null) {
      silentSinceNanos = System.nanoTime(); // it waited for us
      if (conversation.verdict() == null && !flush(s, conversation)) {
        return;
      }
      settle(conversation);
    }
  }

  /** Reads what has arrived; false: the try has ended. */
  private boolean read(StreamSocket s, Conversation talk) {
    for (int i = 0; i < READS_PER_TURN && talk.verdict() == null && reads(talk); i++) {
      int n = s.read(scratch.memory());
      if (n == -Errno.EAGAIN) {
        return true;
      }
      if (n < 0) {
        end(false, Errno.text(-n) + (talk.answering() ? " while answering" : ""), Failure.of(-n));
        return false;
      }
      if (n == 0) {
        peerClosed = true;
        talk.closed();
        return true;
      }
      silentSinceNanos = System.nanoTime();
      talk.received(scratch.filled(n));
      received += n;
      // A body in tiny portions has more around it than in it.
      if (received - 2 * talk.pageBytes() > MOST_BESIDE && talk.verdict() == null) {
        end(
            false,
            "the " + talk.awaited() + " is still incomplete after " + MOST_BESIDE + " bytes");
        return false;
      }
      if (firstByteNanos < 0 && talk.answering()) {
        firstByteNanos = silentSinceNanos - startedNanos();
      }
    }
    return true;
  }

  private static boolean reads(Conversation talk) {
    return !talk.sendsFirst() || !talk.toSend().hasRemaining();
  }

  /** Sends what waits; false: the try has ended. */
  private boolean flush(StreamSocket s, Conversation talk) {
    ByteBuffer out = talk.toSend();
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

  private void settle(Conversation talk) {
    AnswerVerdict verdict = talk.verdict();
    if (verdict != null) {
      end(verdict.passed(), verdict.evidence());
      return;
    }
    if (watch != null) {
      int write = talk.toSend().hasRemaining() ? EventLoop.WRITE : 0;
      watch.interest(peerClosed || !reads(talk) ? write : write | EventLoop.READ);
    }
    arm();
  }

  private long deadlineNanos() {
    long silence = silentSinceNanos + target.timeout().toNanos();
    long whole = startedNanos() + wholeNanos;
    return connected && whole - silence < 0 ? whole : silence;
  }

  private void arm() {
    long deadline = deadlineNanos();
    if (!timer.armed() || timer.deadlineNanos() != deadline) {
      timer.at(deadline);
    }
  }

  private void late() {
    if (!connected) {
      end(false, CheckOutcome.CONNECT_TIMEOUT + Durations.duration(target.timeout().toNanos()));
      return;
    }
    if (finDue && socket != null) {
      finDue = false;
      int _ = socket.endOutput(); // if that fails, the connection has ended, which the read shows
      arm();
      return;
    }
    if (conversation != null && conversation.working()) {
      timer.after(target.timeout().toNanos()); // this machine is slow, not the server
      return;
    }
    AnswerVerdict enough = conversation == null ? null : conversation.late();
    if (enough != null) {
      end(enough.passed(), enough.evidence());
      return;
    }
    String awaited = conversation == null ? "answer" : conversation.awaited();
    boolean answering = conversation != null && conversation.answering();
    if (System.nanoTime() - (silentSinceNanos + target.timeout().toNanos()) < 0) {
      end(false, "the " + awaited + " was not complete within " + Durations.duration(wholeNanos));
    } else {
      String timeout = Durations.duration(target.timeout().toNanos());
      end(
          false,
          answering ? "the answer stopped for " + timeout : "no " + awaited + " within " + timeout,
          answering ? Failure.OTHER : Failure.SILENT);
    }
  }

  private void refused(StreamSocket s, int errno) {
    boolean connecting = s.failedCall().equals("connect");
    String why = connecting ? Errno.text(errno) : s.failedCall() + ": " + Errno.text(errno);
    if (LocalFaults.isOne(errno, connecting) && !(errno == Errno.EADDRNOTAVAIL && sourceless())) {
      close(new End.Inconclusive(why));
    } else if (errno == Errno.ECONNREFUSED && s.takeIcmpError()) {
      end(false, "connection refused by an ICMP error", Failure.REJECTED);
    } else {
      end(false, why, connecting ? Failure.of(errno) : Failure.OTHER);
    }
  }

  /**
   * Whether this machine has no address at all to reach the server from, which lasts; TCP has the
   * same errno when no port is free, which passes. Sends nothing.
   */
  private boolean sourceless() {
    try (var probe = ConnectedDatagram.udp(target.address(), target.port(), options())) {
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
        new End.Judged(
            new CheckOutcome(
                passed, null, evidence, connectNanos, firstByteNanos, total, failure, report)));
  }

  private void close(End how) {
    // After a complete answer a RST saves both sides the closing handshake.
    boolean answered = conversation != null && conversation.speakFirst() && !peerClosed;
    boolean failed = how instanceof End.Judged(CheckOutcome outcome) && !outcome.passed();
    abruptly = halfOpen || (connected && (answered || failed));
    finish(how);
  }

  @Override
  public boolean isConnected() {
    return connected;
  }

  @Override
  void release() {
    timer.cancel();
    if (conversation != null) {
      conversation.abandoned();
    }
    if (watch != null) {
      watch.closeWithDescriptor();
      watch = null;
    }
    if (socket != null) {
      if (abruptly) {
        socket.reset();
      }
      socket.close();
      socket = null;
    }
  }
}
