package dev.sluice.config;

import java.nio.file.Path;

/**
 * Entry point for parsing a configuration once, from a file or a string. Errors in the text are
 * returned as diagnostics in the {@link LoadResult} and are never thrown. For repeated parsing of
 * one file, use {@link ConfigFile}.
 */
public final class ConfigLoader {
  private ConfigLoader() {}

  /**
   * Parses a file and its includes. An unreadable file yields a diagnostic and the exit status 6.
   */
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

  /**
   * Reads a text, and returns it with the defaults written out, as {@link ConfigFile#expand} does.
   */
  public static String expand(String fileName, String text, ConfigEnvironment environment) {
    return ConfigFile.ofText(fileName, text).expand(environment);
  }
}
