package dev.sluice.api.problem;

import dev.sluice.linux.Diagnosis;
import io.avaje.jsonb.Json;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * Something that needs an operator. It stays the same problem while its code and its subject do.
 *
 * @param code stable; {@code sluice help CODE} explains it, and later versions may add codes
 * @param since ISO-8601, UTC; null: an older version reported it
 * @param summary what was observed, for people
 * @param remedy how to fix it, for people
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record Problem(
    String code,
    Severity severity,
    Subject subject,
    @Nullable String since,
    String summary,
    String remedy) {
  private static final String OLD_REMEDY = "; remedy: ";

  /** The identity of a problem. Renaming its subject does not change it. */
  public record Key(String code, Subject.Kind kind, String id) {}

  /** A sentence of a peer or a daemon whose version has no codes. */
  public static Problem ofOlderVersion(String sentence) {
    int at = sentence.indexOf(OLD_REMEDY);
    return at < 0
        ? ProblemCode.UNCLASSIFIED.of(Subject.DIRECTOR, sentence)
        : ProblemCode.UNCLASSIFIED.of(
            Subject.DIRECTOR,
            sentence.substring(0, at),
            sentence.substring(at + OLD_REMEDY.length()));
  }

  /** Its identity. */
  public Key key() {
    return new Key(code, subject.kind(), subject.id());
  }

  /** Whether it has this code. */
  public boolean is(ProblemCode other) {
    return code.equals(other.word());
  }

  /** Critical if clients fail because of it now, else a warning. */
  public Problem criticalIf(boolean clientsFail) {
    return with(clientsFail ? Severity.CRITICAL : Severity.WARNING);
  }

  /** The same with another severity. */
  public Problem with(Severity other) {
    return new Problem(code, other, subject, since, summary, remedy);
  }

  /** The same with the time when it began. */
  public Problem begunAt(Instant time) {
    String iso = time.truncatedTo(ChronoUnit.MILLIS).toString();
    return new Problem(code, severity, subject, iso, summary, remedy);
  }

  /** Summary and remedy in one line, as {@code warnings} has them. */
  public String sentence() {
    return new Diagnosis(summary, remedy).sentence();
  }
}
