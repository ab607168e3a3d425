package dev.sluice.scenarios;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Builds the command line that runs a main class in a separate JVM, for example on a lab host. The
 * command uses the current JVM's {@code java} with its module path, if it has one (under the
 * launcher), and otherwise with its class path (in tests).
 */
public final class JavaProgram {
  private JavaProgram() {}

  /** The command, with these flags for the JVM. */
  public static List<String> command(Class<?> main, List<String> flags, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(flags);
    Module module = main.getModule();
    String modulePath = System.getProperty("jdk.module.path");
    if (module.isNamed() && modulePath != null) {
      command.add("--enable-native-access=dev.sluice.linux");
      command.addAll(
          List.of("-p", absolute(modulePath), "-m", module.getName() + "/" + main.getName()));
    } else {
      command.addAll(
          List.of("-cp", absolute(System.getProperty("java.class.path")), main.getName()));
    }
    command.addAll(arguments);
    return command;
  }

  private static String absolute(String path) {
    return Arrays.stream(path.split(File.pathSeparator, -1))
        .filter(entry -> !entry.isEmpty())
        .map(entry -> Path.of(entry).toAbsolutePath().toString())
        .collect(Collectors.joining(File.pathSeparator));
  }
}
