package dev.sluice.config.read.service;

import dev.sluice.config.table.Args;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.Word;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A file that the daemon writes for others, who do not know its working directory. */
record AbsoluteFile(String keyword, String example) implements ValueType<Path> {
  static final AbsoluteFile CONNECTION_LOG =
      new AbsoluteFile("connection_log", "/var/log/sluice/connections.log");

  @Override
  public String syntax() {
    return "FILE";
  }

  @Override
  public @Nullable Path read(Args args) {
    Word word = args.require("a file");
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
      return null; // the locale cannot encode it
    }
  }

  @Override
  public List<String> accepted() {
    return List.of(example);
  }

  @Override
  public List<String> refused() {
    return List.of("relative", "/run/");
  }
}
