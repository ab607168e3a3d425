package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.TcpListeners;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An attempt of an {@code any_answer} TCP check of a tracked program, which is a local program that
 * a VRRP instance monitors. It runs a {@link TcpCheckAttempt} on the check thread. If that fails,
 * it consults the kernel's list of listening sockets, because the program may listen only on a VIP,
 * or may have stopped accepting connections.
 *
 * <pre>
 * refused; listens on a VIP that this host has    repeats the attempt at that VIP
 * refused; listens on a VIP of another director   passes, unless clients wait in its backlog
 * no response; clients wait in its backlog        fails, even if it has never responded
 * </pre>
 */
final class AnyAnswerProgramAttempt extends AbstractCheckAttempt {
  private static final String BACKLOG = "listens, but accepts no connections";

  private final CheckIoBuffer scratch;
  private final Checker.Tcp check;
  private final int port;
  private @Nullable CheckAttempt current;

  AnyAnswerProgramAttempt(EventLoop loop, CheckIoBuffer scratch, Checker.Tcp check) {
    super(loop);
    this.scratch = scratch;
    this.check = check;
    this.port = check.connection().port();
  }

  @Override
  void begin() {
    connect(check, check.virtual());
  }

  private void connect(Checker.Tcp at, List<InetAddress> fallbackVips) {
    var attempt = new TcpCheckAttempt(loop, scratch, at);
    current = attempt;
    attempt.start(
        end -> guarded(() -> onEnded(end, at.connection().address(), fallbackVips)).run());
  }

  private void onEnded(End end, InetAddress address, List<InetAddress> fallbackVips) {
    current = null;
    try {
      if (end instanceof End.Completed(CheckOutcome outcome)) {
        if (outcome.silent() && TcpListeners.read().hasBacklog(address, port)) {
          finish(false, BACKLOG);
        } else if (outcome.refused()) {
          tryVirtual(fallbackVips);
        }
      }
    } catch (IOException _) {
      // The listening sockets cannot be read, so the original outcome applies.
    }
    if (!hasEnded() && current == null) {
      finish(end);
    }
  }

  private void tryVirtual(List<InetAddress> addresses) throws IOException {
    TcpListeners listeners = TcpListeners.read();
    List<InetAddress> bound = addresses.stream().filter(a -> listeners.listens(a, port)).toList();
    for (InetAddress vip : bound) {
      if (NetworkInterface.getByInetAddress(vip) != null) {
        var to = new Checker.Connection(vip, port, null, 0, null, 0, check.connection().timeout());
        connect(new Checker.Tcp(to, false, check.pace(), true, List.of()), List.of());
        return;
      }
    }
    // The VIP is elsewhere, so a connection would reach the master's program. Any backlog here is
    // left from when this director was master.
    if (bound.stream().anyMatch(vip -> listeners.hasBacklog(vip, port))) {
      finish(false, BACKLOG);
    } else if (!bound.isEmpty()) {
      finish(true, "listens on " + Addresses.text(bound.getFirst()));
    }
  }

  private void finish(boolean passed, String evidence) {
    long took = System.nanoTime() - startedNanos();
    finish(new End.Completed(new CheckOutcome(passed, null, evidence, -1, -1, took)));
  }

  @Override
  void release() {
    CheckAttempt running = current;
    current = null;
    if (running != null) {
      running.cancel();
    }
  }
}
