package dev.sluice.config.text;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/**
 * The configuration ID of one parse, which decides whether a conditional line ({@code @ID ...})
 * applies, and which is the value of {@code ${_INSTANCE}}. In a cluster with sites, the name of the
 * director's site matches too.
 *
 * <p>A {@code cluster} block can replace the ID with the director's name after earlier lines have
 * used it. {@link #changedLate()} then signals that the file must be parsed again. Used only by the
 * parsing thread.
 */
public final class ConditionalId {
  /**
   * Lines with {@code @sluice} always apply here, while keepalived skips them, so one file can
   * serve both programs.
   */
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
   * @param sites the site of each director; empty if the cluster has no sites
   */
  public void set(String name, SequencedMap<String, String> sites) {
    changedLate |= used && !(name.equals(id) && sites.equals(siteOf));
    id = name;
    siteOf = sites;
  }

  /** Takes over the ID and the sites that an earlier pass over the same file has determined. */
  public void adopt(ConditionalId earlier) {
    set(earlier.id, earlier.siteOf);
  }

  /** Returns the sites of the {@code cluster} block, which may be empty. */
  public Collection<String> sites() {
    used = true;
    return siteOf.values();
  }

  /** Whether earlier lines were read with another ID, so that the file must be read again. */
  public boolean changedLate() {
    return changedLate;
  }

  /** Returns the IDs that conditional lines have used, each with the location of its first use. */
  public Map<String, TextSpan> mentioned() {
    return mentioned;
  }

  boolean applies(LineCondition condition, TextSpan at) {
    if (condition.name().equals(PROGRAM)) {
      return !condition.negated();
    }
    mentioned.putIfAbsent(condition.name(), at);
    return appliesTo(get(), condition);
  }

  boolean appliesTo(String director, LineCondition condition) {
    String name = condition.name();
    return condition.negated()
        != (name.equals(PROGRAM) || name.equals(director) || name.equals(siteOf.get(director)));
  }

  boolean namesSite(LineCondition condition) {
    return siteOf.containsValue(condition.name());
  }

  /**
   * Returns the first director to which lines with this prefix apply, or the local ID if there is
   * none.
   */
  String directorMatching(LineCondition condition) {
    return siteOf.keySet().stream().filter(d -> appliesTo(d, condition)).findFirst().orElse(id);
  }
}
