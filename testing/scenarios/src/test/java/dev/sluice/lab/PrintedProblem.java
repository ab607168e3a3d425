package dev.sluice.lab;

import dev.sluice.api.problem.ProblemCode;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An entry under <i>Trouble</i>, as a person reads it in the output of {@code sluice status}.
 *
 * @param text the lines below its heading: the summary and the remedy
 */
record PrintedProblem(Director director, ProblemCode code, String text) {
  /** Waits until the director prints a problem of its own with this code. */
  static PrintedProblem await(Director director, ProblemCode code) {
    Pattern entry =
        Pattern.compile("(?m)^  \\w+ " + code.word() + "(?: for .*)?\\n((?:   .*\\n)+)");
    return Await.value(
        code.word() + " in the status of " + director,
        Lab.PATIENCE,
        () ->
            Optional.of(entry.matcher(director.verb("status").out()))
                .filter(Matcher::find)
                .map(found -> new PrintedProblem(director, code, found.group(1))),
        () -> director.verb("status") + "\n" + director.host().lab().logs(20));
  }

  /**
   * The command or configuration line that begins with these words, exactly as it is printed. It
   * ends at its closing quote, or without quotes at a semicolon or the end of the line.
   */
  String advice(String firstWords) {
    Matcher found =
        Pattern.compile("'(%1$s[^'\\n]*)'|(%1$s[^;\\n]*)".formatted(Pattern.quote(firstWords)))
            .matcher(text);
    if (!found.find()) {
      throw new AssertionError(code.word() + " does not advise '" + firstWords + "':\n" + text);
    }
    return found.group(1) != null ? found.group(1) : found.group(2);
  }

  /** Waits until the director no longer has any problem with this code. */
  void awaitEnd() {
    var problems = new LiveProblems(director);
    Await.until(
        "the end of " + code.word() + " after its remedy:\n" + text,
        Lab.PATIENCE,
        () -> problems.all().stream().noneMatch(problem -> problem.is(code)),
        () -> director.verb("status").out());
  }
}
