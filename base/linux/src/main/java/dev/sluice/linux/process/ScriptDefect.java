package dev.sluice.linux.process;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Explains why a script or program cannot run although it exists and is executable: its interpreter
 * or dynamic loader is missing, or it has Windows line endings. For a missing interpreter execve(2)
 * reports "No such file or directory", as if the script itself were missing. {@link #find} is used
 * when a configuration is checked, and after a script has failed.
 *
 * @param cause a sentence that names the file and the defect
 * @param remedy a command or an instruction that fixes the defect
 */
public record ScriptDefect(String cause, String remedy) {
  /** Enough for the first line of a script, and for the program headers of an ELF file. */
  private static final int HEAD_BYTES = 4096;

  private static final String ELF64_LITTLE_ENDIAN = "\177ELF\2\1";
  private static final int PT_INTERP = 3;

  /**
   * Matches the interpreters that treat a carriage return after an option as part of that option.
   */
  private static final Pattern FAILS_ON_CR = Pattern.compile(".*(?:sh|python[\\d.]*)");

  /**
   * Inspects the beginning of a program's file. Returns empty if no defect is found, or if the file
   * cannot be read.
   *
   * @param program a path, or a name to find in the search path
   * @param searchPath the program's PATH, or null for the default
   */
  public static Optional<ScriptDefect> find(String program, @Nullable String searchPath) {
    String path = searchPath == null ? SubprocessSupervisor.DEFAULT_PATH : searchPath;
    Path file = locate(program, path);
    if (file == null) {
      return Optional.empty();
    }
    byte[] head;
    try (InputStream in = Files.newInputStream(file)) {
      head = in.readNBytes(HEAD_BYTES);
    } catch (IOException e) {
      return Optional.empty();
    }
    String text = new String(head, StandardCharsets.UTF_8);
    if (text.startsWith(ELF64_LITTLE_ENDIAN)) {
      return elfInterpreter(head)
          .filter(loader -> locate(loader, path) == null)
          .map(loader -> missing(file, loader, "use a program that was built for this system"));
    }
    int end = text.indexOf('\n');
    return end < 0 && head.length == HEAD_BYTES
        ? Optional.empty()
        : ofFirstLine(file, end < 0 ? text : text.substring(0, end), path);
  }

  private static Optional<ScriptDefect> ofFirstLine(Path file, String line, String path) {
    boolean carriageReturn = line.endsWith("\r");
    if (!line.startsWith("#!")) {
      // execvp(3) passes such a file to /bin/sh, which reports its own errors.
      return Optional.empty();
    }
    // The kernel splits the line only once, so everything after the interpreter is one argument.
    String[] tokens = line.substring(2).strip().split("[ \t]+", 2);
    String interpreter = tokens[0];
    if (interpreter.isEmpty()) {
      return Optional.empty();
    }
    String argument = tokens.length == 2 ? tokens[1] : "";
    boolean viaEnv =
        interpreter.endsWith("/env") && !argument.isEmpty() && argument.charAt(0) != '-';
    // Some interpreters, such as perl, ignore a carriage return behind an option.
    if (carriageReturn
        && (argument.isEmpty() || viaEnv || FAILS_ON_CR.matcher(interpreter).matches())) {
      return crlf(file);
    }
    String remedy = "install the interpreter, or correct the first line of the script";
    // The kernel does not search: a bare name is relative to the working directory.
    if (locate(interpreter, ".") == null) {
      return Optional.of(missing(file, interpreter, remedy));
    }
    return viaEnv && locate(argument, path) == null
        ? Optional.of(missing(file, argument, remedy))
        : Optional.empty();
  }

  private static Optional<ScriptDefect> crlf(Path file) {
    return Optional.of(
        new ScriptDefect(file + " has Windows line ends (CRLF)", "sed -i 's/\\r$//' " + file));
  }

  private static ScriptDefect missing(Path file, String interpreter, String remedy) {
    String shown = interpreter.replaceAll("\\p{Cc}", "?");
    return new ScriptDefect(
        file + " needs the interpreter '" + shown + "', which does not exist", remedy);
  }

  /**
   * Returns the dynamic loader that an ELF file names (elf(5)), or empty if these bytes name none.
   */
  private static Optional<String> elfInterpreter(byte[] head) {
    ByteBuffer elf = ByteBuffer.wrap(head).order(ByteOrder.LITTLE_ENDIAN);
    try {
      int headers = Math.toIntExact(elf.getLong(32));
      int size = Short.toUnsignedInt(elf.getShort(54));
      for (int i = 0; i < Short.toUnsignedInt(elf.getShort(56)); i++) {
        int header = headers + i * size;
        if (elf.getInt(header) == PT_INTERP) {
          int offset = Math.toIntExact(elf.getLong(header + 8));
          int length = Math.toIntExact(elf.getLong(header + 32)) - 1; // without its NUL
          return Optional.of(new String(head, offset, length, StandardCharsets.UTF_8));
        }
      }
      return Optional.empty();
    } catch (IndexOutOfBoundsException | ArithmeticException e) {
      return Optional.empty();
    }
  }

  private static @Nullable Path locate(String program, String searchPath) {
    try {
      if (program.indexOf('/') >= 0) {
        return Files.isRegularFile(Path.of(program)) ? Path.of(program) : null;
      }
      return Arrays.stream(searchPath.split(":", -1))
          .map(directory -> Path.of(directory, program))
          .filter(Files::isRegularFile)
          .findFirst()
          .orElse(null);
    } catch (InvalidPathException e) {
      return null;
    }
  }
}
