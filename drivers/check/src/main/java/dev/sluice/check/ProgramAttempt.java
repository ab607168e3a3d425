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
 * A try of {@code any_answer} at a program on this machine, where the kernel's list of listening
 * sockets explains a failure.
 *
 * <pre>
 * refused, and it listens on a virtual address that is here    the try is repeated there
 * the same, the address is on another director                 passed, unless it has a backlog
 * silent, and it has a backlog                                 failed, even if it never answered
 * </pre>
 */
final class ProgramAttempt extends LoopAttempt {
  private static final String BACKLOG = "listens, but accepts no connections";

  private final SharedBuffer scratch;
  private final Checker.Tcp check;
  private final int port;
  private @Nullable Attempt current;

  ProgramAttempt(EventLoop loop, SharedBuffer scratch, Checker.Tcp check) {
    super(loop);
    this.scratch = scratch;
    this.check = check;
    this.port = check.connection().port();
  }

  @Override
  void begin() {
    ask(check, check.virtual());
  }

  private void ask(Checker.Tcp at, List<InetAddress> otherwise) {
    var attempt = new ConnectionAttempt(loop, scratch, at);
    current = attempt;
    attempt.start(end -> guarded(() -> onEnded(end, at.connection().address(), otherwise)).run());
  }

  private void onEnded(End end, InetAddress asked, List<InetAddress> otherwise) {
    current = null;
    try {
      if (end instanceof End.Judged(CheckOutcome outcome)) {
        if (outcome.silent() && TcpListeners.read().hasBacklog(asked, port)) {
          finish(false, BACKLOG);
        } else if (outcome.refused()) {
          tryVirtual(otherwise);
        }
      }
    } catch (IOException _) {
      // The outcome stands without an explanation.
    }
    if (!ended() && current == null) {
      finish(end);
    }
  }

  private void tryVirtual(List<InetAddress> addresses) throws IOException {
    TcpListeners listeners = TcpListeners.read();
    List<InetAddress> bound = addresses.stream().filter(a -> listeners.listens(a, port)).toList();
    for (InetAddress vip : bound) {
      if (NetworkInterface.getByInetAddress(vip) != null) {
        var to = new Checker.Connection(vip, port, null, 0, null, 0, check.connection().timeout());
        ask(new Checker.Tcp(to, false, check.pace(), true, List.of()), List.of());
        return;
      }
    }
    // A connection would reach the master's program. Whatever waits here is from our time as
    // master.
    if (bound.stream().anyMatch(vip -> listeners.hasBacklog(vip, port))) {
      finish(false, BACKLOG);
    } else if (!bound.isEmpty()) {
      finish(true, "listens on " + Addresses.text(bound.getFirst()));
    }
  }

  private void finish(boolean passed, String evidence) {
    long took = System.nanoTime() - startedNanos();
    finish(new End.Judged(new CheckOutcome(passed, null, evidence, -1, -1, took)));
  }

  @Override
  void release() {
    Attempt running = current;
    current = null;
    if (running != null) {
      running.cancel();
    }
  }
}
