package dev.sluice.report.source;

/** The version of sluice. */
public final class Version {
  /** The version as {@code sluice version} prints it. */
  public static final String CURRENT = "0.1.0";

  private Version() {}
}
