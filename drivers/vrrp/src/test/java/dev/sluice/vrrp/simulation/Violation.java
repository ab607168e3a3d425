package dev.sluice.vrrp.simulation;

/** A broken rule. */
final class Violation extends RuntimeException {
  private static final long serialVersionUID = 1;

  Violation(String message) {
    super(message);
  }
}
