package dev.sluice.cli.command;

/** The version of this build. */
public final class BuildVersion {
  private BuildVersion() {}

  /** As the build stamped the module; {@code development} when run from class files. */
  public static String text() {
    var descriptor = BuildVersion.class.getModule().getDescriptor();
    return descriptor == null ? "development" : descriptor.rawVersion().orElse("development");
  }
}
