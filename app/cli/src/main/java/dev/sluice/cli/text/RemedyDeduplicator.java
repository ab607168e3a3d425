package dev.sluice.cli.text;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.problem.Problem;
import java.util.HashMap;
import java.util.Map;

/**
 * Remembers which remedies (suggested fixes) a command has already printed, so that a repeated
 * remedy is replaced by a reference to its first occurrence. The formatters share one instance per
 * screen of output. It is not thread-safe.
 */
public final class RemedyDeduplicator {
  private final Map<String, String> firstSubjects = new HashMap<>();

  private final Map<String, String> lastRemedies = new HashMap<>();

  private final CommandWording wording;

  public RemedyDeduplicator() {
    this(CommandWording.PLAIN);
  }

  /** Creates an instance that words the commands in the remedies of problems. */
  public RemedyDeduplicator(CommandWording wording) {
    this.wording = wording;
  }

  /** Returns the remedy of a problem, or a reference to it. */
  public String remedyOrReference(Problem problem, String subject) {
    return remedyOrReference(wording.text(problem.diagnosis().advice()), subject);
  }

  /**
   * Returns the remedy the first time, and afterwards a reference to the entry that has it. The
   * remedy is repeated if a reader would first come upon another entry with the same subject.
   *
   * @param subject the words by which a reader finds this entry on the screen
   */
  public String remedyOrReference(String remedy, String subject) {
    String first = firstSubjects.putIfAbsent(remedy, subject);
    boolean refers = first != null && remedy.equals(lastRemedies.get(first));
    lastRemedies.put(subject, remedy);
    return refers ? "the same as for " + first + " above" : remedy;
  }
}
