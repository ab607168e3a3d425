package dev.sluice.config.text;

import java.util.LinkedHashMap;
import java.util.Map;

/** The ID that {@code @ID} lines are compared with, and that {@code ${_INSTANCE}} stands for. */
public final class ConditionalId {
  /** So that one file can serve keepalived and us. */
  private static final String PROGRAM = "sluice";

  private final Map<String, TextSpan> mentioned = new LinkedHashMap<>();
  private String id;
  private boolean used;
  private boolean changedLate;

  ConditionalId(String id) {
    this.id = id;
  }

  public String get() {
    used = true;
    return id;
  }

  /** Replaces the ID with the name of a director. */
  public void set(String name) {
    changedLate |= used && !name.equals(id);
    id = name;
  }

  /** Whether earlier lines were read with another ID, so that the file must be read again. */
  public boolean changedLate() {
    return changedLate;
  }

  /** The IDs of all conditional lines, each with its first place. */
  public Map<String, TextSpan> mentioned() {
    return mentioned;
  }

  boolean matches(String written, TextSpan at) {
    if (written.equals(PROGRAM)) {
      return true;
    }
    mentioned.putIfAbsent(written, at);
    return written.equals(get());
  }
}
