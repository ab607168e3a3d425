package dev.sluice.lvs;

import dev.sluice.linux.Diagnosis;
import org.jspecify.annotations.Nullable;

/** A plane could not do what it was asked; the message says what, why, and the remedy. */
public final class PlaneException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String fact;
  private final String remedy;
  private final boolean tableFull;

  /** With the kernel's own refusal as cause. */
  public PlaneException(String message, Throwable cause) {
    this(Diagnosis.of(message), cause);
  }

  /** Without a cause below. */
  public PlaneException(String message) {
    this(Diagnosis.of(message), null);
  }

  /** With a remedy. */
  public PlaneException(Diagnosis diagnosis, @Nullable Throwable cause) {
    this(diagnosis, cause, false);
  }

  private PlaneException(Diagnosis diagnosis, @Nullable Throwable cause, boolean tableFull) {
    super(diagnosis.sentence(), cause);
    fact = diagnosis.fact();
    remedy = diagnosis.remedy();
    this.tableFull = tableFull;
  }

  /** A table has no room. */
  public static PlaneException tableFull(String message) {
    return new PlaneException(Diagnosis.of(message), null, true);
  }

  /** Whether a plane with larger tables could do it. */
  public boolean isTableFull() {
    return tableFull;
  }

  /** The message in its parts. */
  public Diagnosis diagnosis() {
    return new Diagnosis(fact, remedy);
  }
}
