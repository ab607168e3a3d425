package dev.sluice.config.table;

import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.TextSpan;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over the tokens of one configuration line. The {@link ConfigParser} creates one for each
 * line and passes it to the keyword's {@link ValueType} or callback, which consumes the arguments
 * and reports missing or invalid ones through it. Used only by the parsing thread.
 */
public final class LineArguments {
  private final ParseContext context;
  private final String subject;
  private final String fallback;
  private final List<ConfigToken> tokens;
  private int next;
  private boolean tolerant;

  /**
   * Creates a cursor over a line.
   *
   * @param subject the name of the value in messages, usually the keyword
   * @param fallback what applies if the value is dropped, such as "default 1 s used"; empty if
   *     unknown
   * @param first the index of the first argument
   */
  public LineArguments(
      ParseContext context, String subject, String fallback, List<ConfigToken> tokens, int first) {
    this.context = context;
    this.subject = subject;
    this.fallback = fallback;
    this.tokens = tokens;
    this.next = first;
    // Every line whose values are stored passes through here.
    context.budget().chargeLine(tokens.size(), /* ofList= */ first == 0);
  }

  public ParseContext context() {
    return context;
  }

  public DiagnosticCollector diagnostics() {
    return context.diagnostics();
  }

  /** The name of the value in messages. */
  public String subject() {
    return subject;
  }

  /**
   * Returns the consequence of dropping this line, for a diagnostic: "ignored", followed by what
   * applies instead.
   */
  public String ignoredConsequence() {
    return fallback.isEmpty() ? "ignored" : "ignored; " + fallback;
  }

  public boolean hasNext() {
    return next < tokens.size();
  }

  /** Returns the next token without consuming it, or null at the end of the line. */
  public @Nullable ConfigToken peek() {
    return next < tokens.size() ? tokens.get(next) : null;
  }

  /** Consumes the next token, or returns null at the end of the line. */
  public @Nullable ConfigToken poll() {
    return next < tokens.size() ? tokens.get(next++) : null;
  }

  /** Consumes the next token if it equals the given text, and returns whether it did. */
  public boolean take(String token) {
    if (next < tokens.size() && tokens.get(next).text().equals(token)) {
      next++;
      return true;
    }
    return false;
  }

  /**
   * Consumes the next token. If there is none, reports a missing parameter and returns null. As in
   * keepalived, that error is fatal unless {@link #tolerant()} was called.
   */
  public @Nullable ConfigToken require(String what) {
    ConfigToken token = poll();
    if (token == null) {
      missing(what);
    }
    return token;
  }

  /**
   * Makes a missing argument an ordinary error instead of a fatal one, for the rest of the line.
   */
  public LineArguments tolerant() {
    tolerant = true;
    return this;
  }

  /** Reports an absent parameter. */
  public void missing(String what) {
    missing(what, "");
  }

  /**
   * Reports a missing parameter.
   *
   * @param remedy the correct form of the line
   */
  public void missing(String what, String remedy) {
    if (tolerant) {
      context
          .diagnostics()
          .error(
              end(),
              "missing-parameter",
              end(tokens) + " is missing its value: " + what,
              ignoredConsequence(),
              remedy);
      return;
    }
    context
        .diagnostics()
        .add(
            dev.sluice.config.Diagnostic.Severity.FATAL,
            DiagnosticCollector.Effect.MISSING_PARAMETER,
            "missing-parameter",
            end(),
            "'" + subject + "' is missing its parameter: " + what,
            "the daemon does not start",
            remedy);
  }

  private static String end(List<ConfigToken> tokens) {
    return "'" + tokens.get(tokens.size() - 1).text() + "'";
  }

  /** Returns all tokens of the line. */
  public List<ConfigToken> tokens() {
    return tokens;
  }

  /** Consumes and returns all remaining tokens. */
  public List<ConfigToken> takeRemaining() {
    List<ConfigToken> rest = tokens.subList(next, tokens.size());
    next = tokens.size();
    return rest;
  }

  /** Returns the span of the first token, at which diagnostics about the whole line point. */
  public TextSpan at() {
    return tokens.get(0).at();
  }

  /** Returns the span of the last token. */
  public TextSpan end() {
    return tokens.get(tokens.size() - 1).at();
  }

  /** Returns the span from the first token to the last. */
  public TextSpan line() {
    ConfigToken first = tokens.get(0);
    return new TextSpan(first.line(), first.from(), tokens.get(tokens.size() - 1).to());
  }

  /** Reports a value that cannot be used. */
  public void invalid(ConfigToken token, String code, String message, String remedy) {
    context.diagnostics().error(token.at(), code, message, ignoredConsequence(), remedy);
  }
}
