package dev.sluice.daemon.process;

import dev.sluice.linux.loop.SignalFd;
import dev.sluice.linux.loop.SignalRestart;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The signals that the daemon handles, with the same numbers as in keepalived. Each constant also
 * has the name by which keepalived's option {@code --signum} looks up the signal's number.
 */
public enum DaemonSignal {
  HUP(SignalFd.HUP, "RELOAD"),
  TERM(SignalFd.TERM, "STOP"),
  /** Stops the daemon, like {@link #TERM}. keepalived's {@code --signum} has no name for it. */
  INT(SignalFd.INT, null),
  USR1(SignalFd.USR1, "DATA"),
  USR2(SignalFd.USR2, "STATS"),
  JSON(SignalFd.RTMIN + 2, "JSON"),
  /**
   * Ends the daemon for a planned restart. keepalived has no such signal. A version that does not
   * know it dies from it as from SIGKILL, so a package can send it to any version.
   */
  RESTART(SignalFd.RTMIN + 3, null),
  STATS_CLEAR(SignalFd.RTMAX - 1, "STATS_CLEAR");

  private final int number;
  private final @Nullable String signumName;

  DaemonSignal(int number, @Nullable String signumName) {
    this.number = number;
    this.signumName = signumName;
  }

  /** Returns the signal's number for kill(2). */
  public int number() {
    return number;
  }

  /** Returns the numbers of all signals. */
  public static int[] numbers() {
    return Arrays.stream(values()).mapToInt(DaemonSignal::number).toArray();
  }

  /**
   * Ensures that these signals are blocked, so that the daemon can read them from a signalfd
   * however it was started. This may re-execute the process, so a daemon must call it before
   * anything else.
   */
  public static void ensureBlocked() {
    if (!Arrays.stream(numbers()).allMatch(SignalFd::blocked)) {
      SignalRestart.restartProcess(numbers());
    }
  }

  /** Returns the signal with this number. */
  public static Optional<DaemonSignal> of(int number) {
    return Arrays.stream(values()).filter(s -> s.number == number).findFirst();
  }

  /** Returns the signal that has this name in keepalived's {@code --signum}. */
  public static Optional<DaemonSignal> bySignumName(String name) {
    return Arrays.stream(values()).filter(s -> name.equals(s.signumName)).findFirst();
  }

  /** Returns all names that {@link #bySignumName} accepts. */
  public static List<String> signumNames() {
    return Arrays.stream(values()).map(s -> s.signumName).filter(r -> r != null).toList();
  }
}
