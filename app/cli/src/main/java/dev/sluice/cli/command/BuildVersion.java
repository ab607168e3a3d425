package dev.sluice.cli.command;

import java.util.Optional;

/** Identifies this build: the module descriptor has the version, and the launcher the commit. */
public final class BuildVersion {
  private BuildVersion() {}

  /** Returns the version, or {@code development} when sluice runs from class files. */
  public static String text() {
    var descriptor = BuildVersion.class.getModule().getDescriptor();
    return descriptor == null ? "development" : descriptor.rawVersion().orElse("development");
  }

  /**
   * Returns the commit's hash, followed by {@code -modified} if the build had uncommitted changes.
   * It is unknown if the sources came neither from git nor from {@code git archive}.
   */
  public static Optional<String> commit() {
    return Optional.ofNullable(System.getProperty("sluice.commit"))
        .filter(commit -> commit.matches("[0-9a-f]+(-modified)?"));
  }
}
