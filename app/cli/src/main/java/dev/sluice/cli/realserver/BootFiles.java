package dev.sluice.cli.realserver;

import dev.sluice.cli.command.CommandException;
import dev.sluice.linux.TrustedPath;
import dev.sluice.linux.TrustedPath.ForeignPathException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The files that run as root at each boot when a boot script calls this sluice. */
final class BootFiles {
  private BootFiles() {}

  /**
   * Refuses a sluice that another user may change: one in a user's checkout, for example.
   *
   * @param root of the system that will boot
   * @param program the launcher, or java
   * @throws CommandException with the remedy
   */
  static void demandTrusted(Path root, Path program, Path javaHome, String modulePath) {
    List<Path> files =
        new ArrayList<>(List.of(program, javaHome.resolve("bin/java"), javaHome.resolve("lib")));
    files.addAll(inside(program.resolveSibling("tools")));
    for (String entry : modulePath.split(File.pathSeparator, -1)) {
      if (!entry.isEmpty()) {
        files.add(Path.of(entry));
        files.addAll(inside(Path.of(entry)));
      }
    }
    for (Path file : files) {
      try {
        var _ = TrustedPath.of(root, file);
      } catch (ForeignPathException e) {
        throw CommandException.failed(
            "realserver --persist: at each boot root would run "
                + program
                + ", and others may change it: "
                + e.getMessage()
                + "; install sluice's package, and call /usr/bin/sluice. Nothing was changed");
      } catch (IOException e) {
        // It cannot be read; running it will show.
      }
    }
  }

  private static List<Path> inside(Path folder) {
    try (Stream<Path> files = Files.list(folder)) {
      return files.toList();
    } catch (IOException e) {
      return List.of(); // a file, or nothing
    }
  }
}
