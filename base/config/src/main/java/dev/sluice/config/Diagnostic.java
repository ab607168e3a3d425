package dev.sluice.config;

import dev.sluice.linux.LosslessUtf8;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An error, warning or hint about a configuration. The parser returns mistakes as values of this
 * type and never throws them. {@link DiagnosticPrinter} formats them.
 *
 * @param code a stable identifier of the kind of problem, such as {@code unknown-keyword}
 * @param position the location of the problem, or null if it has none, as when the file is missing
 * @param sourceLine the line as written in the file, to print above the caret, or null if it is not
 *     available
 * @param message what is wrong
 * @param consequence what happens instead, such as "ignored; default 1 s used"; empty if that is
 *     evident
 * @param remedy how to fix it, such as "did you mean 'virtual_router_id'?"; empty if there is no
 *     advice
 * @param counted whether keepalived reports this too, so that it affects the exit status of a
 *     configuration test
 * @param notes related locations, such as the use of a definition or the line that included the
 *     file
 * @param subject the script or the include pattern that is missing or unusable, or the tracker
 *     whose weight is wrong; null for other problems
 */
public record Diagnostic(
    Severity severity,
    String code,
    @Nullable SourcePosition position,
    @Nullable String sourceLine,
    String message,
    String consequence,
    String remedy,
    boolean counted,
    List<Note> notes,
    @Nullable String subject) {

  public Diagnostic {
    sourceLine = sourceLine == null ? null : LosslessUtf8.forDisplay(sourceLine);
    message = LosslessUtf8.forDisplay(message);
    consequence = LosslessUtf8.forDisplay(consequence);
    remedy = LosslessUtf8.forDisplay(remedy);
    notes = List.copyOf(notes);
  }

  /** Creates a diagnostic without a subject. */
  public Diagnostic(
      Severity severity,
      String code,
      @Nullable SourcePosition position,
      @Nullable String sourceLine,
      String message,
      String consequence,
      String remedy,
      boolean counted,
      List<Note> notes) {
    this(severity, code, position, sourceLine, message, consequence, remedy, counted, notes, null);
  }

  /** Returns a copy that is about this script, include pattern or tracker. */
  public Diagnostic about(String name) {
    return new Diagnostic(
        severity, code, position, sourceLine, message, consequence, remedy, counted, notes, name);
  }

  /** Returns this diagnostic as an error that affects the exit status. */
  public Diagnostic asError() {
    return new Diagnostic(
        Severity.ERROR,
        code,
        position,
        sourceLine,
        message,
        consequence,
        remedy,
        true,
        notes,
        subject);
  }

  /** How bad it is. */
  public enum Severity {
    /** The message is informational and does not affect the exit status. */
    INFO,
    /** Legal, and probably not what was meant. */
    WARNING,
    /** Something was dropped or corrected; the daemon runs. */
    ERROR,
    /** keepalived would not start with this. */
    FATAL
  }

  /** A related location that helps to understand the diagnostic. */
  public record Note(SourcePosition position, @Nullable String sourceLine, String text) {}
}
