package dev.sluice.check;

import dev.sluice.config.EchoedSecrets;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.process.ScriptDefect;
import dev.sluice.linux.process.ScriptEnvironment;
import dev.sluice.linux.process.Subprocess;
import org.jspecify.annotations.Nullable;

/**
 * A try by script (MISC_CHECK). Over its timeout the script's group gets SIGTERM, two seconds later
 * SIGKILL; either way it counts as a failure, reported when the script has ended, so that two runs
 * never overlap. A script that survives even SIGKILL (stuck in the kernel) is given up after two
 * more seconds.
 */
final class ScriptAttempt extends LoopAttempt {
  private static final long GRACE_NANOS = 2_000_000_000L;

  private enum At {
    RUNNING,
    TERMINATED,
    KILLED
  }

  private final Checker.Misc check;
  private final @Nullable ScriptUser user;
  private final boolean supplementaryGroups;
  private final EventLoop.Timer timer;
  private @Nullable Subprocess process;
  private At at = At.RUNNING;

  ScriptAttempt(
      EventLoop loop,
      Checker.Misc check,
      @Nullable ScriptUser defaultUser,
      boolean supplementaryGroups) {
    super(loop);
    this.check = check;
    this.user = check.script().user() == null ? defaultUser : check.script().user();
    this.supplementaryGroups = supplementaryGroups;
    this.timer = loop.timer(guarded(this::late));
  }

  @Override
  void begin() {
    Subprocess started =
        Subprocess.start(
            new Subprocess.Spec(
                check.script().command(),
                user == null ? null : user.user(),
                user == null ? null : user.group(),
                ScriptEnvironment.inherited(),
                supplementaryGroups || (user != null && user.supplementaryGroups()),
                false));
    process = started;
    timer.at(startedNanos() + check.timeout().toNanos());
    var _ =
        started
            .exit()
            .whenComplete((status, fault) -> loop.execute(guarded(() -> exited(status, fault))));
  }

  @Override
  void release() {
    timer.cancel();
    if (process != null) {
      process.kill();
      process = null;
    }
  }

  private void late() {
    if (process == null) {
      return;
    }
    switch (at) {
      case RUNNING -> {
        at = At.TERMINATED;
        process.terminate();
        timer.at(loop.nowNanos() + GRACE_NANOS);
      }
      case TERMINATED -> {
        at = At.KILLED;
        process.kill();
        timer.at(loop.nowNanos() + GRACE_NANOS);
      }
      case KILLED -> end(false, null, timedOut() + " and cannot be killed");
    }
  }

  private String timedOut() {
    return "no result within " + Durations.duration(check.timeout().toNanos());
  }

  private void exited(Subprocess.@Nullable Exit exit, @Nullable Throwable fault) {
    Subprocess p = process;
    if (ended() || p == null) {
      return;
    }
    process = null;
    if (at != At.RUNNING) {
      p.kill(); // what is left of its group
      end(false, null, timedOut());
      return;
    }
    if (fault != null && fault.getCause() instanceof SyscallException e) {
      int errno = e.errno();
      String why = String.valueOf(e.getMessage());
      if (LocalFaults.isOne(errno, false) || errno == Errno.EAGAIN) {
        finish(
            LocalFaults.noDescriptor(errno)
                ? new End.Exhausted(why)
                : new End.Inconclusive("the script cannot be run: " + why));
        return;
      }
    }
    ScriptDefect defect = p.defect().orElse(null);
    if (defect != null) {
      // Its exit status is not the script's, so it sets no weight either.
      end(false, null, "the script cannot be run: " + defect.cause());
      return;
    }
    switch (exit) {
      case null -> {
        String why = fault == null ? "its result was lost" : String.valueOf(fault.getMessage());
        end(false, null, "the script cannot be run: " + why);
      }
      case Subprocess.Exit.Exited(int status) when status == 0 -> end(true, null, "exit status 0");
      case Subprocess.Exit.Exited(int status)
          when check.dynamic() && status >= 2 && !launcherFailed(status, p.output()) ->
          end(true, status - 2, "exit status " + status + ": weight " + (status - 2));
      case Subprocess.Exit.Exited(int status) -> {
        String said = lastLine(EchoedSecrets.hide(check.script(), p.output()));
        String shown = said.isEmpty() ? "" : " (" + said + ")";
        end(false, null, "exit status " + status + ", expected 0" + shown);
      }
      case Subprocess.Exit.Signalled killed ->
          // A crashed script must not set a weight.
          end(false, null, killed.words());
    }
  }

  /**
   * Whether the exit status comes from the launcher, which adds a complaint, and not from the
   * script.
   */
  private static boolean launcherFailed(int status, String output) {
    return (status == 126 || status == 127) && output.startsWith("setpriv:");
  }

  private static String lastLine(String output) {
    String text = output.strip();
    String line = text.substring(text.lastIndexOf('\n') + 1).strip();
    return line.length() > 120 ? line.substring(0, 119) + "…" : line;
  }

  private void end(boolean passed, @Nullable Integer weight, String evidence) {
    long total = System.nanoTime() - startedNanos();
    finish(new End.Judged(new CheckOutcome(passed, weight, evidence, -1, -1, total)));
  }
}
