package dev.sluice.api.status;

/** The state of a service in the status. */
public enum ServiceCondition {
  UP,
  DEGRADED,
  BELOW_QUORUM,
  DOWN,
  NEVER_REACHED,
  /** A state of a later version. */
  UNKNOWN;

  static ServiceCondition of(String word) {
    for (ServiceCondition condition : values()) {
      if (condition.name().equalsIgnoreCase(word)) {
        return condition;
      }
    }
    return UNKNOWN;
  }
}
