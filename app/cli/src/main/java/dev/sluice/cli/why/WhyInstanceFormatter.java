package dev.sluice.cli.why;

import dev.sluice.api.status.VrrpReport.Decision;
import dev.sluice.api.status.VrrpReport.Transition;
import dev.sluice.api.why.Why;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.text.ProblemAndSymptomFormatter;
import dev.sluice.cli.text.RemedyDeduplicator;
import dev.sluice.cli.text.TextTable;
import java.time.Instant;

/**
 * Formats the output of {@code sluice why instance} and {@code sluice why vip} for a VRRP instance.
 * It shows the instance's state, each factor that led to that state with the deciding one marked,
 * and the history of decisions and transitions.
 */
final class WhyInstanceFormatter {
  private final Why why;
  private final Instant now;

  WhyInstanceFormatter(Why why, Instant now) {
    this.why = why;
    this.now = now;
  }

  /**
   * Returns the conclusion, followed by the factors that led to it, the past decisions, and the
   * state transitions.
   *
   * <pre>
   * VI_1 is BACKUP for 3m; 10.0.0.2 is MASTER: 10.0.0.2 has the higher priority (150 against …
   *     fault     none
   *     priority  100 = base 100
   *   > election  10.0.0.2 has the higher priority (150 against our 100)
   * </pre>
   */
  String text() {
    var text = new StringBuilder();
    text.append(why.instance())
        .append(" is ")
        .append(why.state().wireName())
        .append(" for ")
        .append(HumanUnits.since(why.since(), now))
        .append("; ")
        .append(why.verdict());
    if (!why.signs().isEmpty()) {
      text.append("; but ")
          .append(why.signs().getFirst().fact())
          .append('\n')
          .append(
              ProblemAndSymptomFormatter.symptomParagraphs(
                  why.signs(), "  ! ", new RemedyDeduplicator()));
    } else {
      text.append('\n');
    }
    text.append('\n');
    var terms = new TextTable("");
    for (Why.Term term : why.chain()) {
      terms.row((term.decides() ? "  > " : "    ") + term.name().replace('_', ' '), term.text());
      if (term.remedy() != null) {
        terms.row("", "remedy: " + term.remedy());
      }
    }
    text.append(terms.text());
    if (!why.decisions().isEmpty()) {
      text.append("\nDecisions, oldest first\n");
      var decisions = new TextTable("  ");
      for (Decision d : why.decisions()) {
        decisions.row(
            d.at(), d.state().wireName(), "priority " + d.priority() + " = " + d.terms(), d.text());
      }
      text.append(decisions.text());
    }
    if (!why.history().isEmpty()) {
      text.append("\nHistory, newest first\n");
      var history = new TextTable("  ");
      for (Transition t : why.history()) {
        history.row(
            t.at(),
            t.from().wireName() + " -> " + t.to().wireName(),
            "priority " + t.priority() + " = " + t.terms(),
            t.cause());
      }
      text.append(history.text());
    }
    return text.toString();
  }
}
