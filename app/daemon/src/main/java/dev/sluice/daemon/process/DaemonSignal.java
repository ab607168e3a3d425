package dev.sluice.daemon.process;

import dev.sluice.linux.loop.SignalFd;
import dev.sluice.linux.loop.SignalRestart;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The signals a daemon obeys, keepalived's numbers and names ({@code --signum}). */
public enum DaemonSignal {
  HUP(SignalFd.HUP, "RELOAD"),
  TERM(SignalFd.TERM, "STOP"),
  /** Stops the daemon, too; keepalived has no name for it. */
  INT(SignalFd.INT, null),
  USR1(SignalFd.USR1, "DATA"),
  USR2(SignalFd.USR2, "STATS"),
  JSON(SignalFd.RTMIN + 2, "JSON"),
  STATS_CLEAR(SignalFd.RTMAX - 1, "STATS_CLEAR");

  private final int number;
  private final @Nullable String request;

  DaemonSignal(int number, @Nullable String request) {
    this.number = number;
    this.request = request;
  }

  /** The signal's number for kill(2). */
  public int number() {
    return number;
  }

  /** The numbers of all signals. */
  public static int[] numbers() {
    return Arrays.stream(values()).mapToInt(DaemonSignal::number).toArray();
  }

  /**
   * Makes sure that this process receives these signals, however it was started. May start the
   * process again, so a daemon calls it first.
   */
  public static void heed() {
    if (!Arrays.stream(numbers()).allMatch(SignalFd::blocked)) {
      SignalRestart.restartProcess(numbers());
    }
  }

  /** The signal with this number. */
  public static Optional<DaemonSignal> of(int number) {
    return Arrays.stream(values()).filter(s -> s.number == number).findFirst();
  }

  /** The signal that keepalived's {@code --signum} knows by this name. */
  public static Optional<DaemonSignal> requested(String name) {
    return Arrays.stream(values()).filter(s -> name.equals(s.request)).findFirst();
  }

  /** Every name that {@link #requested} knows. */
  public static List<String> requests() {
    return Arrays.stream(values()).map(s -> s.request).filter(r -> r != null).toList();
  }
}
