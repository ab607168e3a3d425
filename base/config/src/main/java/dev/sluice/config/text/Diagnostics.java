package dev.sluice.config.text;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.Diagnostic.Note;
import dev.sluice.config.Diagnostic.Severity;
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

/** Collects the messages of one load, and the grounds of keepalived's verdict. */
public final class Diagnostics {

  /** What a message means for keepalived's exit status; the highest present class decides. */
  public enum Effect {
    /** keepalived says nothing, or says it without counting it. */
    NONE,
    /** A message: 5. */
    ERROR,
    /** A message (5) about something without which the daemon ends at once. */
    REFUSED,
    /** Scripts without script security: 6 when nothing stops the run before. */
    SECURITY,
    /** No configuration could be read: 6. */
    NO_CONFIGURATION,
    /** A keyword has no parameter: ends keepalived on the spot, 2. */
    MISSING_PARAMETER
  }

  private final List<Diagnostic> list = new ArrayList<>();
  private final EnumSet<Effect> effects = EnumSet.noneOf(Effect.class);
  private final Set<String> seen = new HashSet<>();
  private long dropped;
  private Severity worstDropped = Severity.INFO;
  private boolean quiet;
  private long remarks;
  private final Map<String, StrayReport> strays = new HashMap<>();
  private final Map<StrayReport, Integer> strayPlaces = new HashMap<>();
  private final Set<String> definedNames = new HashSet<>();
  private final Map<Line, StrayReport> strayLines = new HashMap<>();

  /** A line of a file. */
  private record Line(SourceText source, int number) {
    static Line of(Origin origin) {
      return new Line(origin.source(), origin.line());
    }
  }

  /** Something is dropped or corrected; keepalived says so, too. */
  public void error(
      @Nullable TextSpan at, String code, String message, String consequence, String remedy) {
    add(Severity.ERROR, Effect.ERROR, code, at, message, consequence, remedy);
  }

  /** keepalived would not start. */
  public void refused(
      @Nullable TextSpan at, String code, String message, String consequence, String remedy) {
    add(Severity.FATAL, Effect.REFUSED, code, at, message, consequence, remedy);
  }

  /** Text from outside has something that it may not have. Nothing suppresses this message. */
  void notAllowed(TextSpan at, String message, String remedy) {
    silently(Effect.REFUSED);
    list.add(
        make(Severity.FATAL, Effect.REFUSED, "not-allowed", at, message, "", remedy, List.of()));
  }

  /** Legal, probably not meant; keepalived says nothing. */
  public void lint(
      @Nullable TextSpan at, String code, String message, String consequence, String remedy) {
    add(Severity.WARNING, Effect.NONE, code, at, message, consequence, remedy);
  }

  /** {@link #error} about what has to do with another place, too. */
  public void error(
      TextSpan at,
      String code,
      String message,
      String consequence,
      String remedy,
      @Nullable Note other) {
    add(Severity.ERROR, Effect.ERROR, code, at, message, consequence, remedy, listOf(other));
  }

  /** {@link #lint} about what has to do with another place, too. */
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

  /** Where the first one of two stands; null: not known. */
  public static @Nullable Note first(@Nullable SourcePosition position) {
    return position == null ? null : new Note(position, null, "the first one is here");
  }

  /** Worth a message of keepalived's that counts, though nothing is dropped. */
  public void warning(
      @Nullable TextSpan at, String code, String message, String consequence, String remedy) {
    add(Severity.WARNING, Effect.ERROR, code, at, message, consequence, remedy);
  }

  /** Worth knowing. */
  public void info(
      @Nullable TextSpan at, String code, String message, String consequence, String remedy) {
    add(Severity.INFO, Effect.NONE, code, at, message, consequence, remedy);
  }

  /** Counts an effect that another message has already explained. */
  public void silently(Effect effect) {
    remarks++;
    effects.add(effect);
  }

  /** From here on {@code $NAME} stands for something. */
  void defined(String name) {
    definedNames.add("$" + name);
  }

  /**
   * Something stands on this line by accident: reported once for each kind (for each name, where a
   * name is not replaced), and in place of all messages that follow from it on the same line.
   */
  void stray(StrayCharacters found, TextSpan at) {
    remarks++;
    Line line = Line.of(at.line().originAt(at.from()));
    String text = at.line().text().substring(at.from(), at.to());
    boolean name = found == StrayCharacters.UNDEFINED;
    StrayCharacters kind = name && definedNames.contains(text) ? StrayCharacters.UNBRACED : found;
    String key = name ? kind + text : kind.name();
    StrayReport known = strays.get(key);
    if (known == null) {
      // One character, or a variable's name in braces, gives nothing away.
      boolean secret =
          text.length() > 1
              && !text.matches("\\$\\{\\w+}")
              && SecretWords.visibleLength(at) < text.length();
      String shown = !secret ? text : name ? "$" + Secrecy.MASK : Secrecy.MASK;
      known =
          new StrayReport(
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
      if (list.size() < ExpansionLimits.DIAGNOSTICS) {
        strayPlaces.put(known, list.size());
        list.add(known.diagnostic());
      }
      strayLines.put(line, known);
    } else if (strayLines.putIfAbsent(line, known) == null) {
      known.also(line.number());
    }
  }

  /** Whether a stray character of the line is the cause, which is then reported instead. */
  private boolean causedByStray(
      Severity severity, Effect effect, String code, @Nullable TextSpan at, String consequence) {
    if (at == null || (severity == Severity.INFO && strayLines.isEmpty())) {
      return false;
    }
    StrayReport report = strayOf(at);
    if (report == null && severity != Severity.INFO && at.to() > at.from()) {
      StrayCharacters.Found found =
          StrayCharacters.inFaulty(at.line().text().substring(at.from(), at.to()), code);
      if (found != null) {
        stray(
            found.kind(),
            new TextSpan(at.line(), at.from() + found.from(), at.from() + found.to()));
        report = strayOf(at);
      }
    }
    if (report != null && severity != Severity.INFO) {
      report.take(severity, consequence, effect != Effect.NONE);
    }
    return report != null;
  }

  private @Nullable StrayReport strayOf(TextSpan at) {
    return strayLines.isEmpty() ? null : strayLines.get(Line.of(at.line().originAt(at.from())));
  }

  /**
   * From here on messages count and are not kept, until this is called again: what they would say
   * follows from one that was given.
   */
  public void quiet(boolean on) {
    quiet = on;
  }

  /** Any message. */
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
    remarks++;
    effects.add(effect);
    if (quiet || causedByStray(severity, effect, code, at, consequence)) {
      return;
    }
    if (list.size() >= most(severity)) {
      dropped++;
      worstDropped = severity.compareTo(worstDropped) > 0 ? severity : worstDropped;
      return;
    }
    // Before the message is made: a generator may repeat a faulty line a million times.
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
    Origin origin = at.line().originAt(at.from());
    List<Note> notes = new ArrayList<>(also);
    Origin definition = origin.definition();
    if (definition != null) {
      notes.add(
          new Note(
              position(definition, Math.max(1, at.to() - at.from())),
              SecretWords.excerpt(at, definition),
              "it comes from this definition"));
    }
    Origin included = origin.source().includedFrom();
    while (included != null && notes.size() < ExpansionLimits.INCLUDE_DEPTH) {
      notes.add(
          new Note(position(included, included.lineText().length()), null, "included from here"));
      included = included.source().includedFrom();
    }
    return new Diagnostic(
        severity,
        code,
        position(origin, lengthIn(at, origin)),
        SecretWords.excerpt(at, origin),
        SecretWords.inMessage(at, message),
        consequence,
        SecretWords.inMessage(at, remedy),
        counted,
        notes);
  }

  /** The start of a span, and its length on its line. */
  public static SourcePosition position(TextSpan at) {
    Origin origin = at.line().originAt(at.from());
    return position(origin, lengthIn(at, origin));
  }

  private static int lengthIn(TextSpan at, Origin origin) {
    if (at.to() <= at.from()) {
      return 1;
    }
    Origin last = at.line().originAt(at.to() - 1);
    if (last.line() != origin.line() || !Objects.equals(last.source(), origin.source())) {
      return at.to() - at.from();
    }
    return last.column() + Math.max(1, last.length()) - origin.column();
  }

  private static SourcePosition position(Origin origin, int length) {
    return new SourcePosition(
        origin.source().name(),
        origin.line(),
        origin.column(),
        Math.max(1, origin.length() > 0 ? Math.max(origin.length(), length) : length));
  }

  /** Ten thousand services may have the same remark: that must not hide a mistake after them. */
  private static int most(Severity severity) {
    return severity.compareTo(Severity.ERROR) < 0
        ? ExpansionLimits.DIAGNOSTICS
        : 2 * ExpansionLimits.DIAGNOSTICS;
  }

  /** The messages; those of a text keep its order. */
  public List<Diagnostic> list() {
    strayPlaces.forEach((report, i) -> list.set(i, report.diagnostic()));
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

  /** How often there was something to say, whether it was kept or not. */
  public long remarks() {
    return remarks;
  }

  /** Whether no further message would be kept. */
  public boolean full() {
    return list.size() >= most(Severity.FATAL);
  }

  /** Whether a message of this effect was given. */
  public boolean has(Effect effect) {
    return effects.contains(effect);
  }

  /** keepalived's judgement of what was reported. */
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
