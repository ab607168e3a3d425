package dev.sluice.lab;

/**
 * Signals a failure in the lab: a command has failed, a wait has timed out, or a step of a demo has
 * not met its expectation. The message says what was attempted and what happened instead.
 */
public final class LabException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public LabException(String message) {
    super(message);
  }

  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }
}
