package dev.sluice.cli.command;

/** Provides sluice's version, which the build stores in the module descriptor. */
public final class BuildVersion {
  private BuildVersion() {}

  /** Returns the version, or {@code development} when sluice runs from class files. */
  public static String text() {
    var descriptor = BuildVersion.class.getModule().getDescriptor();
    return descriptor == null ? "development" : descriptor.rawVersion().orElse("development");
  }
}
