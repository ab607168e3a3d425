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
record PrintedProblem(LabDirector director, ProblemCode code, String text) {
  /** Waits until the director prints a problem of its own with this code. */
  static PrintedProblem await(LabDirector director, ProblemCode code) {
    Pattern entry =
        Pattern.compile("(?m)^  \\w+ " + code.wireName() + "(?: for .*)?\\n((?:   .*\\n)+)");
    return Await.value(
        code.wireName() + " in the status of " + director,
        Lab.AWAIT_TIMEOUT,
        () ->
            Optional.of(entry.matcher(director.runCommand("status").out()))
                .filter(Matcher::find)
                .map(found -> new PrintedProblem(director, code, found.group(1))),
        () -> director.runCommand("status") + "\n" + director.host().lab().logs(20));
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
      throw new AssertionError(code.wireName() + " does not advise '" + firstWords + "':\n" + text);
    }
    return found.group(1) != null ? found.group(1) : found.group(2);
  }

  /** Waits until the director no longer has any problem with this code. */
  void awaitEnd() {
    var problems = new LiveProblems(director);
    Await.until(
        "the end of " + code.wireName() + " after its remedy:\n" + text,
        Lab.AWAIT_TIMEOUT,
        () -> problems.all().stream().noneMatch(problem -> problem.is(code)),
        () -> director.runCommand("status").out());
  }
}
