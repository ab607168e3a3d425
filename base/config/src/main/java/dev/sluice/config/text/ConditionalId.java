package dev.sluice.config.text;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/**
 * The ID that {@code @ID} lines are compared with, and that {@code ${_INSTANCE}} stands for. In a
 * cluster with sites, the name of the director's site matches, too.
 */
public final class ConditionalId {
  /** So that one file can serve keepalived and us. */
  private static final String PROGRAM = "sluice";

  private final Map<String, TextSpan> mentioned = new LinkedHashMap<>();
  private String id;
  private SequencedMap<String, String> siteOf = new LinkedHashMap<>();
  private boolean used;
  private boolean changedLate;

  ConditionalId(String id) {
    this.id = id;
  }

  public String get() {
    used = true;
    return id;
  }

  /**
   * Replaces the ID with the name of a director.
   *
   * @param sites the site of each director; empty: the cluster has none
   */
  public void set(String name, SequencedMap<String, String> sites) {
    changedLate |= used && !(name.equals(id) && sites.equals(siteOf));
    id = name;
    siteOf = sites;
  }

  /** Begins with what an earlier reading of the same file has found out. */
  public void adopt(ConditionalId earlier) {
    set(earlier.id, earlier.siteOf);
  }

  /** The sites of the {@code cluster} block; empty: it has none. */
  public Collection<String> sites() {
    used = true;
    return siteOf.values();
  }

  /** Whether earlier lines were read with another ID, so that the file must be read again. */
  public boolean changedLate() {
    return changedLate;
  }

  /** The IDs of all conditional lines, each with its first place. */
  public Map<String, TextSpan> mentioned() {
    return mentioned;
  }

  boolean applies(Condition condition, TextSpan at) {
    if (condition.name().equals(PROGRAM)) {
      return !condition.negated();
    }
    mentioned.putIfAbsent(condition.name(), at);
    return appliesTo(get(), condition);
  }

  boolean appliesTo(String director, Condition condition) {
    String name = condition.name();
    return condition.negated()
        != (name.equals(PROGRAM) || name.equals(director) || name.equals(siteOf.get(director)));
  }

  boolean namesSite(Condition condition) {
    return siteOf.containsValue(condition.name());
  }

  /** A director that reads the lines with this prefix; this one, if none does. */
  String readerOf(Condition condition) {
    return siteOf.keySet().stream().filter(d -> appliesTo(d, condition)).findFirst().orElse(id);
  }
}
