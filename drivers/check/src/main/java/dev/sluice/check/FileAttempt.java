package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.track.FileNumber;
import dev.sluice.linux.loop.EventLoop;
import java.nio.file.Path;

/**
 * Reads the number of a FILE_CHECK. Times its weight it is added to the server's; what is less than
 * any weight, -2147483648, takes the server down. Weight 0 makes the file a switch: any number but
 * 0 takes the server down, reversed 0 does (all measured of keepalived 2.2.7). Read off the loop,
 * as a file may lie on a disk that hangs; until it answers, the check keeps its verdict.
 */
final class FileAttempt extends LoopAttempt {
  private final Checker.FileValue check;

  FileAttempt(EventLoop loop, Checker.FileValue check) {
    super(loop);
    this.check = check;
  }

  @Override
  void begin() {
    Thread _ =
        Thread.ofVirtual()
            .name("file check")
            .start(() -> {
              End end = look();
              loop.execute(() -> finish(end));
            });
  }

  private End look() {
    try {
      FileNumber number = FileNumber.read(Path.of(check.file()));
      return new End.Judged(outcome(check, number, System.nanoTime() - startedNanos()));
    } catch (RuntimeException | Error e) {
      return End.broken(e, System.nanoTime() - startedNanos());
    }
  }

  /** Translates a number into a weight to add, or into a failure. */
  static CheckOutcome outcome(Checker.FileValue check, FileNumber number, long totalNanos) {
    return check.weight() == 0
        ? switched(check, number, totalNanos)
        : weighed(check, number, totalNanos);
  }

  private static CheckOutcome switched(
      Checker.FileValue check, FileNumber number, long totalNanos) {
    boolean passed = (number.value() == 0) != check.reverse();
    String evidence =
        number.evidence()
            + (passed ? ": up" : ": down")
            + (check.reverse() ? " by weight 0 reverse" : " by weight 0");
    return new CheckOutcome(passed, passed ? 0 : null, evidence, -1, -1, totalNanos);
  }

  private static CheckOutcome weighed(Checker.FileValue check, FileNumber number, long totalNanos) {
    long bounded = Math.clamp(number.value(), -(1L << 31), (1L << 31) - 1);
    long difference = bounded * check.weight() * (check.reverse() ? -1 : 1);
    boolean passed = difference >= -Integer.MAX_VALUE;
    int weight = Math.clamp(difference, -Integer.MAX_VALUE, Integer.MAX_VALUE);
    String evidence =
        passed
            ? number.evidence() + ": weight " + (weight < 0 ? "" : "+") + weight
            : number.evidence()
                + ": "
                + difference
                + " is below the lowest possible weight, so the server is down";
    return new CheckOutcome(passed, passed ? weight : null, evidence, -1, -1, totalNanos);
  }

  @Override
  void release() {}
}
