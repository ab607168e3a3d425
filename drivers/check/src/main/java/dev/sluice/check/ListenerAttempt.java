package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.TcpSockets.Listener;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An attempt of {@code half_open} at a program on this machine. The program gets no connection, so
 * a proxy opens none to its backends. The first row that applies decides:
 *
 * <pre>
 * {@link FreezeDetector} reports its listener       failed
 * clients wait in its listener's queue          passed: it is busy or full
 * a SYN is answered                             passed, also without a listener, as in a container
 * it listens on a virtual address only          passed: a backup cannot connect to that
 * a container's published port is silent        as before: its queue may be full
 * anything else                                 failed
 * </pre>
 */
final class ListenerAttempt extends LoopAttempt {
  /** They listen on a published port, while NAT takes its clients past them to the container. */
  private static final Set<String> CONTAINER_RUNTIMES = Set.of("docker-proxy", "dockerd", "conmon");

  /** What the attempts of one check remember. */
  static final class History {
    private final FreezeDetector freeze = new FreezeDetector();

    /** Whether the last attempt passed, and found no listener of the program itself. */
    private boolean passedInContainer;

    private History() {}

    /** Null if the check makes other attempts than these. */
    static @Nullable History of(Checker checker) {
      return checker instanceof Checker.Tcp tcp && tcp.halfOpen() && !tcp.virtual().isEmpty()
          ? new History()
          : null;
    }
  }

  /**
   * What the socket table and /proc say.
   *
   * @param inContainer whether the program has no listener here that we could judge it by
   * @param onlyOn the virtual address that the program listens on instead of the checked one
   * @param frozen why the program is frozen
   */
  private record Findings(
      boolean inContainer,
      @Nullable InetAddress onlyOn,
      boolean clientsWait,
      @Nullable String frozen) {}

  private final CheckResources tools;
  private final Checker.Tcp check;
  private final History history;
  private volatile Findings findings =
      new Findings(
          /* inContainer= */ false,
          /* onlyOn= */ null,
          /* clientsWait= */ false,
          /* frozen= */ null);
  private @Nullable Attempt handshake;

  ListenerAttempt(CheckResources tools, Checker.Tcp check, History history) {
    super(tools.loop());
    this.tools = tools;
    this.check = check;
    this.history = history;
  }

  @Override
  void begin() {
    // Reading /proc in the loop could delay another check's reset until its handshake completes.
    tools.workers().run(() -> findings = inspect(), guarded(this::onInspected));
  }

  private Findings inspect() {
    List<Listener> onPort = tools.listeners().on(check.connection().port());
    List<Listener> listeners = covering(onPort, check.connection().address());
    InetAddress onlyOn = null;
    for (InetAddress vip : check.virtual()) {
      if (listeners.isEmpty()) {
        listeners = covering(onPort, vip);
        onlyOn = listeners.isEmpty() ? null : vip;
      }
    }
    String frozen = history.freeze.examine(listeners, System.nanoTime());
    return new Findings(
        listeners.isEmpty()
            || history.freeze.ownerNames().stream().anyMatch(CONTAINER_RUNTIMES::contains),
        onlyOn,
        listeners.stream().anyMatch(listener -> listener.waiting() > 0),
        frozen);
  }

  private static List<Listener> covering(List<Listener> listeners, InetAddress address) {
    return listeners.stream().filter(listener -> listener.covers(address)).toList();
  }

  private void onInspected() {
    if (ended()) {
      return;
    }
    if (findings.frozen() != null) {
      finish(false, findings.frozen());
    } else if (findings.clientsWait()) {
      finish(true, "listens; clients are waiting to be accepted");
    } else {
      var attempt = new ConnectionAttempt(loop, tools.scratch(), check);
      handshake = attempt;
      attempt.start(end -> guarded(() -> onHandshake(end, findings.onlyOn())).run());
    }
  }

  private void onHandshake(End end, @Nullable InetAddress onlyOn) {
    handshake = null;
    if (!(end instanceof End.Judged(CheckOutcome outcome))) {
      finish(end);
    } else if (outcome.passed()) {
      finish(true, "listens");
    } else if (onlyOn != null) {
      finish(true, "listens on " + Addresses.text(onlyOn));
    } else if (history.passedInContainer
        && findings.inContainer()
        && outcome.evidence().startsWith(CheckOutcome.CONNECT_TIMEOUT)
        && isOwn(check.connection().address())) {
      finish(true, outcome.evidence() + "; the program may only be overloaded, so it counts as up");
    } else {
      history.passedInContainer = false;
      finish(end);
    }
  }

  /** A container that exits takes its own address along, but its published port is then refused. */
  private static boolean isOwn(InetAddress address) {
    try {
      return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException _) {
      return true;
    }
  }

  private void finish(boolean passed, String evidence) {
    history.passedInContainer = passed && findings.inContainer();
    long took = System.nanoTime() - startedNanos();
    finish(new End.Judged(new CheckOutcome(passed, null, evidence, -1, -1, took)));
  }

  @Override
  void release() {
    Attempt running = handshake;
    handshake = null;
    if (running != null) {
      running.cancel();
    }
  }
}
