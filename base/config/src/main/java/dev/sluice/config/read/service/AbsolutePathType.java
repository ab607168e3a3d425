package dev.sluice.config.read.service;

import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.ConfigToken;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses the absolute path of a file that the daemon writes for other programs, such as the
 * connection log. A relative path is rejected, because those programs do not know the daemon's
 * working directory.
 */
record AbsolutePathType(String keyword, String example) implements ValueType<Path> {
  static final AbsolutePathType CONNECTION_LOG =
      new AbsolutePathType("connection_log", "/var/log/sluice/connections.log");

  @Override
  public String syntax() {
    return "FILE";
  }

  @Override
  public @Nullable Path read(LineArguments args) {
    ConfigToken word = args.require("a file");
    Path path = word == null ? null : parse(word.text());
    if (word != null && path == null) {
      args.invalid(
          word,
          keyword.replace('_', '-'),
          "'" + word.text() + "' is not an absolute path of a file",
          keyword + " " + example);
    } else if (word != null && word.text().matches("/dev/(stdout|stderr|null|console|fd/.*)")) {
      args.diagnostics()
          .lint(
              word.at(),
              keyword.replace('_', '-'),
              "'" + word.text() + "' is not a regular file",
              "sluice does not write to it",
              keyword + " " + example);
    }
    return path;
  }

  private static @Nullable Path parse(String text) {
    try {
      return text.matches("/\\P{Cc}*[^/\\p{Cc}]") ? Path.of(text) : null;
    } catch (InvalidPathException _) {
      return null; // The locale's character set cannot encode the path.
    }
  }

  /** Returns examples of valid values, for tests. */
  @Override
  public List<String> validExamples() {
    return List.of(example);
  }

  /** Returns examples of invalid values, for tests. */
  @Override
  public List<String> invalidExamples() {
    return List.of("relative", "/run/");
  }
}
