package dev.sluice.check;

import dev.sluice.check.tls.TlsSession;
import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.loop.EventLoop;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * A check in the loop: the timer, the place at the gate and the attempts of a {@link CheckCycle}.
 * Only the loop's thread touches it.
 */
final class RunningCheck implements Gate.Waiter, CheckCycle.Driver {
  private static final System.Logger LOG = System.getLogger(RunningCheck.class.getName());

  private final CheckResources tools;

  private final CheckDefinition definition;
  private final Checker checker;
  private final Gate.Target target;
  private final EventLoop.Timer timer;
  private final CheckCycle cycle;
  private EventLoop.@Nullable Timer alarm;

  /** Whether the last try said nothing about the server, because this machine lacked something. */
  private boolean inconclusive;

  private @Nullable Runnable fileChanged;

  /** The URL to ask when the gate opens; negative: not waiting. */
  private int nextUrl = -1;

  private boolean inside;
  private final TlsSession session;
  private final ListenerAttempt.@Nullable History listener;
  private @Nullable Attempt attempt;

  /**
   * Creates a check that has not begun.
   *
   * @param target shared with the other checks that go there
   * @param before the check whose verdict it takes over until it has its own; null: none
   */
  RunningCheck(
      CheckResources tools,
      CheckDefinition definition,
      Gate.Target target,
      @Nullable RunningCheck before) {
    this.tools = tools;

    this.definition = definition;
    this.checker = definition.checker();
    this.target = target;
    this.cycle =
        new CheckCycle(
            checker, before == null ? null : before.cycle, this, tools.listener(), tools.doubts());
    this.timer = tools.loop().timer(cycle::onDue);
    this.session = overTls(checker) ? new TlsSession() : TlsSession.NONE;
    this.listener = ListenerAttempt.History.of(checker);
  }

  void start() {
    if (checker instanceof Checker.FileValue file) {
      Runnable changed = cycle::tryAgain;
      fileChanged = changed;
      watch(file, changed);
    }
    cycle.start(ThreadLocalRandom.current());
  }

  private void watch(Checker.FileValue file, Runnable changed) {
    try {
      tools.files().add(path(file), changed);
    } catch (InvalidPathException e) {
      fileChanged = null; // its tries say so
    }
  }

  private static Path path(Checker.FileValue file) {
    return Path.of(file.file()).toAbsolutePath().normalize();
  }

  CheckCycle cycle() {
    return cycle;
  }

  /** As {@link CheckCycle#verify}; an answer that another check got earlier will not do. */
  void verify() {
    if (checker instanceof Checker.Greeting greeting) {
      tools.shared().expire(greeting.connection());
    }
    cycle.verify();
  }

  void cancel() {
    if (checker instanceof Checker.FileValue file && fileChanged != null) {
      tools.files().remove(path(file), fileChanged);
    }
    timer.cancel();
    if (alarm != null) {
      alarm.cancel();
    }
    cycle.stop();
    if (nextUrl >= 0) {
      nextUrl = -1;
      tools.gate().gone(this);
    }
    cancelAttempt();
    session.end();
    leave();
  }

  private void cancelAttempt() {
    Attempt running = attempt;
    if (running != null) {
      attempt = null;
      running.cancel();
    }
  }

  @Override
  public long nowNanos() {
    return System.nanoTime();
  }

  @Override
  public void wakeAt(long nanos) {
    timer.at(nanos);
  }

  @Override
  public void alarmAt(long nanos) {
    if (alarm == null) {
      alarm = tools.loop().timer(cycle::onAlarm);
    }
    alarm.at(nanos);
  }

  @Override
  public boolean isConnected() {
    return attempt != null && attempt.isConnected();
  }

  @Override
  public void run(int url) {
    nextUrl = url;
    tools.gate().enter(this);
  }

  @Override
  public void abort() {
    cancelAttempt();
    leave();
  }

  @Override
  public boolean waiting() {
    return nextUrl >= 0;
  }

  @Override
  public Gate.Target target() {
    return target;
  }

  @Override
  public Gate.@Nullable Target kind() {
    if (checker instanceof Checker.Misc) {
      return tools.gate().scripts;
    }
    return overTls(checker) ? tools.gate().handshakes : null;
  }

  private static boolean overTls(Checker checker) {
    return (checker instanceof Checker.Http http && http.tls() != null)
        || (checker instanceof Checker.Greeting greeting && greeting.tls());
  }

  @Override
  public void admitted() {
    int url = nextUrl;
    nextUrl = -1;
    inside = true;
    cycle.onBegun();
    tools.began(cycle.isExtraTry() ? 0 : System.nanoTime() - timer.deadlineNanos());
    Attempt next;
    try {
      next = AttemptFactory.of(tools, definition, session, listener, url, (int) cycle.runs());
    } catch (RuntimeException | Error e) {
      ended(Attempt.End.broken(e, 0));
      return;
    }
    attempt = next;
    next.start(this::ended);
  }

  private void leave() {
    if (inside) {
      inside = false;
      tools.gate().leave(this);
    }
  }

  private void ended(Attempt.End end) {
    attempt = null;
    if (end instanceof Attempt.End.Exhausted(String reason)) {
      nextUrl = cycle.onRequeued();
      inside = false;
      tools.gate().exhausted(this, reason);
      return;
    }
    try {
      judge(end);
    } finally {
      leave();
      tools.doubts().settle();
    }
  }

  private void judge(Attempt.End end) {
    switch (end) {
      case Attempt.End.Judged(CheckOutcome result) -> {
        inconclusive = false;

        if (!result.passed()) {
          session.forget();
        }
        for (CheckId reader : cycle.readers()) {
          tools.durations().add(reader.service(), result.totalNanos());
        }
        cycle.onEnded(result);
      }
      case Attempt.End.Inconclusive(String reason) -> {
        if (!inconclusive) {
          inconclusive = true; // ten thousand checks must not say so every second
          LOG.log(
              System.Logger.Level.WARNING,
              "cannot run {0} for {1}; keeping the last result: {2}",
              checker.getClass().getSimpleName(),
              cycle.readers(),
              reason);
        }
        cycle.onInconclusive();
      }
      case Attempt.End.Exhausted(String reason) ->
          throw new IllegalStateException("queued for a file descriptor: " + reason);
    }
  }
}
