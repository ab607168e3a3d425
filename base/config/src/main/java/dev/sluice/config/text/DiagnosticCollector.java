package dev.sluice.config.text;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.Diagnostic.Note;
import dev.sluice.config.Diagnostic.Severity;
import dev.sluice.config.LoadResult;
import dev.sluice.config.LoadVerdict;
import dev.sluice.config.SourcePosition;
import dev.sluice.config.model.script.Secrecy;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the diagnostics of one parse, and computes the exit status that keepalived would give
 * for the same file.
 *
 * <p>It drops duplicates, masks secrets and limits the number of messages. If a line contains
 * {@link StrayCharacters}, one message about that cause replaces the errors that follow from it.
 * Used only by the parsing thread.
 */
public final class DiagnosticCollector {

  /**
   * The effect of a diagnostic on keepalived's exit status. The most severe effect that occurs
   * decides.
   */
  public enum Effect {
    /** keepalived prints no message, or one that does not affect the exit status. */
    NONE,
    /** An ordinary error, with exit status 5. */
    ERROR,
    /** An error with exit status 5 that also keeps the daemon from starting. */
    REFUSED,
    /**
     * Scripts are configured without script security. The exit status is 6, unless an earlier error
     * ends the test.
     */
    SECURITY,
    /** No configuration could be read. The exit status is 6. */
    NO_CONFIGURATION,
    /** A keyword lacks its parameter, which ends keepalived immediately with exit status 2. */
    MISSING_PARAMETER
  }

  /** A binary file or a log may have a stray character in each of millions of lines. */
  private static final int MAX_STRAY_LINES = 100_000;

  private final List<Diagnostic> list = new ArrayList<>();
  private final EnumSet<Effect> effects = EnumSet.noneOf(Effect.class);
  private final Set<String> seen = new HashSet<>();
  private long dropped;
  private Severity worstDropped = Severity.INFO;
  private boolean quiet;
  private boolean limitReported;
  private long remarkCount;
  private final Map<String, StrayCharacterReport> strays = new HashMap<>();
  private final Map<StrayCharacterReport, Integer> strayIndexes = new HashMap<>();
  private final Set<String> definedNames = new HashSet<>();
  private final Map<Line, StrayCharacterReport> strayLines = new HashMap<>();

  private List<LineFault> blockFaults = new ArrayList<>();
  private final List<LineFault> includeFaults = new ArrayList<>();

  /** A line of a file. */
  private record Line(SourceFileCursor source, int number) {
    static Line of(TextOrigin origin) {
      return new Line(origin.source(), origin.line());
    }
  }

  /** Reports that something is dropped or corrected, which keepalived reports too. */
  public void error(
      @Nullable TextSpan at, String code, String message, String consequence, String remedy) {
    add(Severity.ERROR, Effect.ERROR, code, at, message, consequence, remedy);
  }

  /** Reports a fatal error, with which keepalived would not start. */
  public void refused(
      @Nullable TextSpan at, String code, String message, String consequence, String remedy) {
    add(Severity.FATAL, Effect.REFUSED, code, at, message, consequence, remedy);
  }

  /** Reports forbidden content in untrusted text. This diagnostic is never suppressed. */
  void notAllowed(TextSpan at, String message, String remedy) {
    recordEffect(Effect.REFUSED);
    list.add(
        make(Severity.FATAL, Effect.REFUSED, "not-allowed", at, message, "", remedy, List.of()));
  }

  /**
   * Warns about something that is valid but probably unintended. keepalived is silent about it, so
   * the exit status is unaffected.
   */
  public void lint(
      @Nullable TextSpan at, String code, String message, String consequence, String remedy) {
    add(Severity.WARNING, Effect.NONE, code, at, message, consequence, remedy);
  }

  /** Like {@link #error}, with a note that points at a related location. */
  public void error(
      TextSpan at,
      String code,
      String message,
      String consequence,
      String remedy,
      @Nullable Note other) {
    add(Severity.ERROR, Effect.ERROR, code, at, message, consequence, remedy, listOf(other));
  }

  /** Like {@link #lint}, with a note that points at a related location. */
  public void lint(
      TextSpan at,
      String code,
      String message,
      String consequence,
      String remedy,
      @Nullable Note other) {
    add(Severity.WARNING, Effect.NONE, code, at, message, consequence, remedy, listOf(other));
  }

  private static List<Note> listOf(@Nullable Note note) {
    return note == null ? List.of() : List.of(note);
  }

  /**
   * Returns a note that points at the first of two duplicates, or null if its position is unknown.
   */
  public static @Nullable Note firstOccurrenceNote(@Nullable SourcePosition position) {
    return position == null ? null : new Note(position, null, "the first one is here");
  }

  /**
   * Reports a warning that affects the exit status as in keepalived, although nothing is dropped.
   */
  public void warning(
      @Nullable TextSpan at, String code, String message, String consequence, String remedy) {
    add(Severity.WARNING, Effect.ERROR, code, at, message, consequence, remedy);
  }

  /** Reports an informational message. */
  public void info(
      @Nullable TextSpan at, String code, String message, String consequence, String remedy) {
    add(Severity.INFO, Effect.NONE, code, at, message, consequence, remedy);
  }

  /**
   * Records an effect on the exit status without a message, because another diagnostic has
   * explained it.
   */
  public void recordEffect(Effect effect) {
    remarkCount++;
    effects.add(effect);
  }

  /** Records that the variable {@code $NAME} is defined from this line on. */
  void defined(String name) {
    definedNames.add("$" + name);
  }

  /**
   * Reports an accidental character or an unexpanded variable. There is one diagnostic for each
   * kind of character and for each variable name, and it replaces all errors that follow on the
   * same line.
   */
  void stray(StrayCharacters found, TextSpan at) {
    remarkCount++;
    if (strayLines.size() >= MAX_STRAY_LINES || strays.size() >= ExpansionLimits.MAX_DIAGNOSTICS) {
      return;
    }
    Line line = Line.of(at.line().originAt(at.from()));
    String text = at.line().text().substring(at.from(), at.to());
    boolean name = found == StrayCharacters.UNDEFINED;
    StrayCharacters kind = name && definedNames.contains(text) ? StrayCharacters.UNBRACED : found;
    String key = name ? kind + text : kind.name();
    StrayCharacterReport known = strays.get(key);
    if (known == null) {
      // A single character, or a variable's name in braces, cannot reveal a secret.
      boolean secret =
          text.length() > 1
              && !text.matches("\\$\\{\\w+}")
              && SecretRedactor.visibleLength(at) < text.length();
      String shown = !secret ? text : name ? "$" + Secrecy.MASK : Secrecy.MASK;
      known =
          new StrayCharacterReport(
              make(
                  Severity.WARNING,
                  Effect.NONE,
                  kind.code(),
                  at,
                  kind.message(shown),
                  "",
                  kind.remedy(shown, line.source().name()),
                  List.of()));
      strays.put(key, known);
      if (list.size() < ExpansionLimits.MAX_DIAGNOSTICS) {
        strayIndexes.put(known, list.size());
        list.add(known.diagnostic());
      }
      strayLines.put(line, known);
    } else if (strayLines.putIfAbsent(line, known) == null) {
      known.addLine(line.number());
    }
  }

  /**
   * Returns whether a stray character on the line caused this diagnostic, in which case the
   * character is reported instead.
   */
  private boolean causedByStray(
      Severity severity, Effect effect, String code, @Nullable TextSpan at, String consequence) {
    if (at == null || (severity == Severity.INFO && strayLines.isEmpty())) {
      return false;
    }
    StrayCharacterReport report = strayOf(at);
    if (report == null && severity != Severity.INFO && at.to() > at.from()) {
      StrayCharacters.Found found =
          StrayCharacters.findInInvalidText(at.line().text().substring(at.from(), at.to()), code);
      if (found != null) {
        stray(
            found.kind(),
            new TextSpan(at.line(), at.from() + found.from(), at.from() + found.to()));
        report = strayOf(at);
      }
    }
    if (report != null && severity != Severity.INFO) {
      report.absorb(severity, consequence, effect != Effect.NONE);
    }
    return report != null;
  }

  private @Nullable StrayCharacterReport strayOf(TextSpan at) {
    return strayLines.isEmpty() ? null : strayLines.get(Line.of(at.line().originAt(at.from())));
  }

  /**
   * Turns suppression on or off. Suppressed diagnostics still affect the exit status but are not
   * kept, because they follow from an error that was already reported.
   */
  public void quiet(boolean on) {
    quiet = on;
  }

  /** Ends the list of {@link #blockFaults}, because a top-level block begins or the text ends. */
  public void beginBlock() {
    blockFaults = new ArrayList<>();
  }

  /**
   * Returns the faults of the current top-level block. The list grows until the next block begins,
   * so it includes the lines that a surplus brace has cut off.
   */
  public List<LineFault> blockFaults() {
    return blockFaults;
  }

  /** Returns the includes of the whole text that have yielded nothing. */
  public List<LineFault> includeFaults() {
    return includeFaults;
  }

  /** Turns the warnings with this code into errors. */
  public void escalate(String code) {
    for (int i = 0; i < list.size(); i++) {
      if (list.get(i).code().equals(code)) {
        effects.add(Effect.ERROR);
        list.set(i, list.get(i).asError());
      }
    }
  }

  /** Runs an action, and records the subject of the diagnostics that it reports. */
  public void about(String subject, Runnable report) {
    int before = list.size();
    report.run();
    list.subList(before, list.size()).replaceAll(d -> d.about(subject));
  }

  /** Adds a diagnostic with any severity and effect. */
  public void add(
      Severity severity,
      Effect effect,
      String code,
      @Nullable TextSpan at,
      String message,
      String consequence,
      String remedy) {
    add(severity, effect, code, at, message, consequence, remedy, List.of());
  }

  private void add(
      Severity severity,
      Effect effect,
      String code,
      @Nullable TextSpan at,
      String message,
      String consequence,
      String remedy,
      List<Note> also) {
    remarkCount++;
    effects.add(effect);
    boolean fault = severity.compareTo(Severity.ERROR) >= 0 || code.startsWith("include-");
    if (fault && at != null && blockFaults.size() < ExpansionLimits.MAX_DIAGNOSTICS) {
      blockFaults.add(new LineFault(code, at, message));
      if (code.startsWith("include-") && includeFaults.size() < ExpansionLimits.MAX_DIAGNOSTICS) {
        includeFaults.add(blockFaults.getLast());
      }
    }
    // A reload is refused for a limit, so other errors must not hide the first one.
    boolean essential = !limitReported && LoadResult.LIMIT_CODES.contains(code);
    limitReported |= essential;
    if (!essential && (quiet || causedByStray(severity, effect, code, at, consequence))) {
      return;
    }
    if (!essential && list.size() >= maxMessages(severity)) {
      dropped++;
      worstDropped = severity.compareTo(worstDropped) > 0 ? severity : worstDropped;
      return;
    }
    // Duplicates are dropped before the costly formatting, because a generator may repeat an
    // invalid line a million times.
    if (at != null && !seen.add(code + '\n' + position(at) + '\n' + message)) {
      return;
    }
    list.add(make(severity, effect, code, at, message, consequence, remedy, also));
  }

  private static Diagnostic make(
      Severity severity,
      Effect effect,
      String code,
      @Nullable TextSpan at,
      String message,
      String consequence,
      String remedy,
      List<Note> also) {
    boolean counted = effect != Effect.NONE;
    if (at == null) {
      return new Diagnostic(
          severity, code, null, null, message, consequence, remedy, counted, also);
    }
    TextOrigin origin = at.line().originAt(at.from());
    List<Note> notes = new ArrayList<>(also);
    TextOrigin definition = origin.definition();
    if (definition != null) {
      notes.add(
          new Note(
              position(definition, Math.max(1, at.to() - at.from())),
              SecretRedactor.excerpt(at, definition),
              "it comes from this definition"));
    }
    TextOrigin included = origin.source().includedFrom();
    while (included != null && notes.size() < ExpansionLimits.MAX_INCLUDE_DEPTH) {
      notes.add(
          new Note(position(included, included.lineText().length()), null, "included from here"));
      included = included.source().includedFrom();
    }
    return new Diagnostic(
        severity,
        code,
        position(origin, lengthIn(at, origin)),
        SecretRedactor.excerpt(at, origin),
        SecretRedactor.inMessage(at, message),
        consequence,
        SecretRedactor.inMessage(at, remedy),
        counted,
        notes);
  }

  /** Converts a span to its position in the source file. */
  public static SourcePosition position(TextSpan at) {
    TextOrigin origin = at.line().originAt(at.from());
    return position(origin, lengthIn(at, origin));
  }

  private static int lengthIn(TextSpan at, TextOrigin origin) {
    if (at.to() <= at.from()) {
      return 1;
    }
    TextOrigin last = at.line().originAt(at.to() - 1);
    if (last.line() != origin.line() || !Objects.equals(last.source(), origin.source())) {
      return at.to() - at.from();
    }
    return last.column() + Math.max(1, last.length()) - origin.column();
  }

  private static SourcePosition position(TextOrigin origin, int length) {
    return new SourcePosition(
        origin.source().name(),
        origin.line(),
        origin.column(),
        Math.max(1, origin.length() > 0 ? Math.max(origin.length(), length) : length));
  }

  /**
   * Returns how many messages may be kept. Errors have a higher limit, so that a warning repeated
   * for ten thousand services cannot hide a later error.
   */
  private static int maxMessages(Severity severity) {
    return severity.compareTo(Severity.ERROR) < 0
        ? ExpansionLimits.MAX_DIAGNOSTICS
        : 2 * ExpansionLimits.MAX_DIAGNOSTICS;
  }

  /**
   * Returns the diagnostics in the order in which they were reported, followed by a count of those
   * beyond the limit.
   */
  public List<Diagnostic> list() {
    strayIndexes.forEach((report, i) -> list.set(i, report.diagnostic()));
    if (dropped == 0) {
      return list;
    }
    List<Diagnostic> all = new ArrayList<>(list);
    all.add(
        new Diagnostic(
            worstDropped,
            "too-many-messages",
            null,
            null,
            dropped + " more messages are not shown",
            "",
            "fix the first ones and check again",
            worstDropped.compareTo(Severity.ERROR) >= 0,
            List.of()));
    return all;
  }

  /** Returns the number of reports so far, including suppressed and dropped ones. */
  public long remarkCount() {
    return remarkCount;
  }

  /** Whether no further message would be kept. */
  public boolean isFull() {
    return list.size() >= maxMessages(Severity.FATAL);
  }

  /** Returns whether a diagnostic with this effect was reported. */
  public boolean has(Effect effect) {
    return effects.contains(effect);
  }

  /** Returns the exit status that keepalived would give, and whether it would start. */
  public LoadVerdict verdict() {
    if (has(Effect.MISSING_PARAMETER)) {
      return new LoadVerdict(2, false);
    }
    if (has(Effect.NO_CONFIGURATION)) {
      return new LoadVerdict(6, false);
    }
    boolean startable = !has(Effect.REFUSED);
    if (has(Effect.SECURITY)) {
      return new LoadVerdict(6, startable);
    }
    if (has(Effect.ERROR) || has(Effect.REFUSED)) {
      return new LoadVerdict(5, startable);
    }
    return LoadVerdict.CLEAN;
  }
}
