package dev.sluice.cli.config;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.config.ConfigFormatter;
import dev.sluice.config.DecodedFileText;
import dev.sluice.linux.FileError;
import dev.sluice.linux.LimitedFile;
import dev.sluice.linux.LosslessUtf8;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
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
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice fmt FILE}, which formats a configuration file in the canonical layout.
 * It prints the result, rewrites the file ({@code -w}), or only checks the file ({@code --check}).
 */
public final class FmtCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Prints a configuration file with one statement per line and indented blocks."
                + " Comments are kept, and the meaning does not change.")
        .footer("With --check, the exit status is 3 if the file is not formatted.");
    Declare.argument(spec, "FILE", "1", "the configuration file");
    Declare.flag(spec, "-w", "--write", "write the result into the file");
    Declare.flag(
        spec, "--check", "print nothing; the exit status shows whether the file is formatted");
  }

  @Override
  public List<Example> examples() {
    return List.of(new Example("Format a file in place", "sluice fmt -w sluice.conf"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    Path file = OptionParsers.path("fmt", line.matchedPositionalValue(0, ""));
    byte[] bytes = read(file);
    String before = DecodedFileText.of(bytes).text();
    if (before.indexOf('\0') >= 0) {
      // Formatting would damage a file in UTF-32, or in UTF-16 without a byte order mark.
      throw CommandException.failed(file + " contains a NUL byte: save it as plain UTF-8 first");
    }
    byte[] after = LosslessUtf8.bytes(ConfigFormatter.format(before));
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
    try (var _ = DaemonUser.at(file)) {
      return LimitedFile.read(file);
    } catch (LimitedFile.TooLargeException e) {
      throw CommandException.failed("cannot read " + file + ": " + e.getMessage());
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
   * Replaces the file by an atomic rename, so that a daemon that reloads meanwhile sees either the
   * old or the new file. If the temporary file cannot get the original's owner, which only root may
   * set, the file is overwritten in place.
   */
  private static void write(Path file, byte[] text) {
    Path tempFile = null;
    try (var _ = DaemonUser.at(file)) {
      Path target = file.toRealPath();
      PosixFileAttributes before = Files.readAttributes(target, PosixFileAttributes.class);
      tempFile =
          Files.createTempFile(
              target.getParent(),
              ".sluice-fmt",
              "",
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      Files.write(tempFile, text);
      if (tryCopyOwnership(tempFile, before)) {
        Files.setPosixFilePermissions(tempFile, before.permissions());
        AtomicFile.renameSynced(tempFile, target);
      } else {
        Files.write(target, text);
      }
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot write " + file + ": " + FileError.reason(e) + "; the file is unchanged");
    } finally {
      remove(tempFile);
    }
  }

  /**
   * Gives the temporary file the owner and group of the original. Returns false if this user may
   * not do that.
   */
  private static boolean tryCopyOwnership(Path tempFile, PosixFileAttributes file)
      throws IOException {
    var view = Files.getFileAttributeView(tempFile, PosixFileAttributeView.class);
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

  private static void remove(@Nullable Path tempFile) {
    try {
      if (tempFile != null) {
        Files.deleteIfExists(tempFile);
      }
    } catch (IOException e) {
      // A leftover temporary file is harmless.
    }
  }
}
