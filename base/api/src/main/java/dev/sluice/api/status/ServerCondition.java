package dev.sluice.api.status;

/** The state of a real server in the status. */
public enum ServerCondition {
  UP,
  GOING_DOWN,
  DOWN,
  GOING_UP,
  UNCHECKED,
  DRAINING,
  MAINTENANCE,
  /** A state of a later version. */
  UNKNOWN;

  static ServerCondition of(String word) {
    for (ServerCondition condition : values()) {
      if (condition.name().equalsIgnoreCase(word)) {
        return condition;
      }
    }
    return UNKNOWN;
  }
}
