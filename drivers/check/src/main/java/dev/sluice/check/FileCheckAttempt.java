package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.track.FileNumber;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.thread.BlockingCalls;
import java.nio.file.Path;

/**
 * An attempt of {@code FILE_CHECK}, which reads a number from a file. The number times the check's
 * weight is added to the server's weight, and a product of -2147483648 or less marks the server
 * down. With weight 0 the file is a switch: any number but 0 marks the server down, or with {@code
 * reverse} only 0 does. These rules were measured with keepalived 2.2.7.
 *
 * <p>The file is read on another thread, because its disk may hang. The check keeps its state until
 * the read returns.
 */
final class FileCheckAttempt extends AbstractCheckAttempt {
  private final Checker.FileValue check;

  FileCheckAttempt(EventLoop loop, Checker.FileValue check) {
    super(loop);
    this.check = check;
  }

  @Override
  void begin() {
    Thread _ =
        Thread.ofVirtual()
            .name("file check")
            .start(() -> {
              End end = readFile();
              loop.execute(() -> finish(end));
            });
  }

  private End readFile() {
    try {
      FileNumber number = BlockingCalls.call(() -> FileNumber.read(Path.of(check.file())));
      return new End.Completed(outcome(check, number, System.nanoTime() - startedNanos()));
    } catch (RuntimeException | Error e) {
      return End.fromException(e, System.nanoTime() - startedNanos());
    }
  }

  /** Translates a number into a weight to add, or into a failure. */
  static CheckOutcome outcome(Checker.FileValue check, FileNumber number, long totalNanos) {
    return check.weight() == 0
        ? outcomeAsSwitch(check, number, totalNanos)
        : outcomeAsWeight(check, number, totalNanos);
  }

  private static CheckOutcome outcomeAsSwitch(
      Checker.FileValue check, FileNumber number, long totalNanos) {
    boolean passed = (number.value() == 0) != check.reverse();
    String evidence =
        number.evidence()
            + (passed ? ": up" : ": down")
            + (check.reverse() ? " by weight 0 reverse" : " by weight 0");
    return new CheckOutcome(passed, passed ? 0 : null, evidence, -1, -1, totalNanos);
  }

  private static CheckOutcome outcomeAsWeight(
      Checker.FileValue check, FileNumber number, long totalNanos) {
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
