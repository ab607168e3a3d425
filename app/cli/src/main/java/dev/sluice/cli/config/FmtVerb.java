package dev.sluice.cli.config;

import dev.sluice.api.ExitCode;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.RunSettings;
import dev.sluice.cli.command.Verb;
import dev.sluice.config.Formatter;
import dev.sluice.config.SavedText;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice fmt FILE}: the configuration, laid out the one way. */
public final class FmtVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Prints a configuration file with one statement per line and indented blocks."
                + " Comments are kept, and the meaning does not change.")
        .footer("With --check, the exit status is 3 if the file is not formatted.");
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0")
            .arity("1")
            .required(true)
            .paramLabel("FILE")
            .type(String.class)
            .description("the configuration file")
            .build());
    spec.addOption(
        OptionSpec.builder("-w", "--write")
            .type(boolean.class)
            .description("write the result into the file")
            .build());
    spec.addOption(
        OptionSpec.builder("--check")
            .type(boolean.class)
            .description("print nothing; the exit status shows whether the file is formatted")
            .build());
  }

  @Override
  public List<Example> examples() {
    return List.of(new Example("Format a file in place", "sluice fmt -w sluice.conf"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    Path file = RunSettings.path("fmt", line.matchedPositionalValue(0, ""));
    byte[] bytes = read(file);
    SavedText saved = SavedText.of(bytes);
    // Bytes pass through as they are, whatever their encoding, unless keepalived could not read it.
    Charset charset = saved.plain() ? StandardCharsets.ISO_8859_1 : StandardCharsets.UTF_8;
    String before = saved.plain() ? new String(bytes, charset) : saved.text();
    byte[] after = Formatter.format(before).getBytes(charset);
    boolean formatted = Arrays.equals(after, bytes);
    if (line.hasMatchedOption("--check")) {
      if (!formatted) {
        context
            .terminal()
            .err()
            .println(file + " is not formatted: 'sluice fmt -w " + file + "' fixes it");
      }
      return formatted ? ExitCode.OK : ExitCode.NO;
    }
    if (line.hasMatchedOption("--write")) {
      if (!formatted) {
        write(file, after);
      }
      return ExitCode.OK;
    }
    context.terminal().raw().write(after, 0, after.length);
    context.terminal().raw().flush();
    return ExitCode.OK;
  }

  private static byte[] read(Path file) {
    try {
      return Files.readAllBytes(file);
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot read "
              + file
              + (Files.exists(file)
                  ? ": check its permissions, and that it is a file"
                  : ": there is no such file"));
    }
  }

  /**
   * By rename, so that a daemon that reloads meanwhile sees the old file or the new one. Where that
   * would change the owner, and only root may give a file away, the file itself is written.
   */
  private static void write(Path file, byte[] text) {
    Path draft = null;
    try {
      Path target = file.toRealPath();
      PosixFileAttributes before = Files.readAttributes(target, PosixFileAttributes.class);
      draft =
          Files.createTempFile(
              target.getParent(),
              ".sluice-fmt",
              "",
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      Files.write(draft, text);
      if (ownedAs(draft, before)) {
        Files.setPosixFilePermissions(draft, before.permissions());
        AtomicFile.renameSynced(draft, target);
      } else {
        Files.write(target, text);
      }
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot write " + file + ": " + FileError.reason(e) + "; the file is unchanged");
    } finally {
      remove(draft);
    }
  }

  /** Gives the draft the owner and group of the file; false where this user may not. */
  private static boolean ownedAs(Path draft, PosixFileAttributes file) throws IOException {
    var view = Files.getFileAttributeView(draft, PosixFileAttributeView.class);
    PosixFileAttributes own = view.readAttributes();
    try {
      if (!own.owner().equals(file.owner())) {
        view.setOwner(file.owner());
      }
      if (!own.group().equals(file.group())) {
        view.setGroup(file.group());
      }
      return true;
    } catch (FileSystemException e) {
      return false;
    }
  }

  private static void remove(@Nullable Path draft) {
    try {
      if (draft != null) {
        Files.deleteIfExists(draft);
      }
    } catch (IOException e) {
      // A draft that is left over harms nobody.
    }
  }
}
