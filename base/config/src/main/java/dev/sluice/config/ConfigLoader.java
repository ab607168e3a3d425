package dev.sluice.config;

import java.nio.file.Path;

/** Text to model: the one entrance of the language. Never throws for what a file contains. */
public final class ConfigLoader {
  private ConfigLoader() {}

  /** Reads a file and what it includes. A file that cannot be read is a diagnostic, verdict 6. */
  public static LoadResult load(Path file, ConfigEnvironment environment) {
    return new ConfigFile(file).read(environment);
  }

  /**
   * Reads a text.
   *
   * @param fileName what diagnostics call it; relative includes are looked up in its folder
   */
  public static LoadResult parse(String fileName, String text, ConfigEnvironment environment) {
    return ConfigFile.ofText(fileName, text).read(environment);
  }
}
