package dev.sluice.cli.text;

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

  public RemedyDeduplicator() {}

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
