package dev.sluice.cli.doctor;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One line of {@code sluice doctor}.
 *
 * @param subject what was looked at: {@code kernel}, {@code eth0}
 * @param fact what was found
 * @param remedy the one command that mends it; empty when nothing needs mending
 * @param covers the problems of the daemon that it reports, so that they are not listed twice
 */
public record Finding(
    Level level, String subject, String fact, String remedy, Set<Covered> covers) {
  /** The problems with this code and this id of their subject; null: with any. */
  public record Covered(String code, @Nullable String id) {}

  /** One that stands for no problem of the daemon. */
  public Finding(Level level, String subject, String fact, String remedy) {
    this(level, subject, fact, remedy, Set.of());
  }

  /** How bad it is. */
  public enum Level {
    /** As it should be. */
    OK,
    /** Works, but less well, or perhaps not what was meant. */
    WARN,
    /** Does not work. */
    FAIL
  }

  static Finding ok(String subject, String fact) {
    return new Finding(Level.OK, subject, fact, "");
  }

  static Finding warn(String subject, String fact, String remedy) {
    return new Finding(Level.WARN, subject, fact, remedy);
  }

  static Finding fail(String subject, String fact, String remedy) {
    return new Finding(Level.FAIL, subject, fact, remedy);
  }

  static Finding of(Level level, String subject, Problem problem) {
    return new Finding(
        level,
        subject,
        problem.summary(),
        problem.remedy(),
        Set.of(new Covered(problem.code(), problem.subject().id())));
  }

  /**
   * A failure that the status has as a sentence, and also as a problem unless the daemon is older.
   */
  static Finding fail(
      String subject, String sentence, List<Problem> problems, ProblemCode... codes) {
    Problem problem =
        problems.stream()
            .filter(p -> Stream.of(codes).anyMatch(p::is))
            .findFirst()
            .orElseGet(() -> Problem.ofOlderVersion(sentence));
    return new Finding(Level.FAIL, subject, problem.summary(), problem.remedy()).covering(codes);
  }

  /** The same, standing for all problems with these codes. */
  Finding covering(ProblemCode... codes) {
    return new Finding(
        level,
        subject,
        fact,
        remedy,
        Stream.of(codes).map(c -> new Covered(c.word(), null)).collect(Collectors.toSet()));
  }

  /** The same, standing for the problem of one subject; null: of any. */
  Finding covering(ProblemCode code, @Nullable String id) {
    return new Finding(level, subject, fact, remedy, Set.of(new Covered(code.word(), id)));
  }
}
