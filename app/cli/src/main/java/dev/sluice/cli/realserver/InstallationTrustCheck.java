package dev.sluice.cli.realserver;

import dev.sluice.api.command.CommandException;
import dev.sluice.linux.TrustedPath;
import dev.sluice.linux.TrustedPath.ForeignPathException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A security check for {@code sluice realserver add --persist}, whose boot script runs this
 * installation of sluice as root. It verifies that no other user can change the launcher, the JDK
 * or the modules, because that user could otherwise become root at the next boot.
 */
final class InstallationTrustCheck {
  private InstallationTrustCheck() {}

  /**
   * Refuses an installation of sluice that another user can change, such as one in a user's
   * checkout.
   *
   * @param root the root directory of the system that will boot
   * @param program the launcher script, or the java binary
   * @throws CommandException if a file is not trusted; the message says how to fix that
   */
  static void requireTrusted(Path root, Path program, Path javaHome, String modulePath) {
    List<Path> files =
        new ArrayList<>(List.of(program, javaHome.resolve("bin/java"), javaHome.resolve("lib")));
    files.addAll(listDirectory(program.resolveSibling("tools")));
    for (String entry : modulePath.split(File.pathSeparator, -1)) {
      if (!entry.isEmpty()) {
        files.add(Path.of(entry));
        files.addAll(listDirectory(Path.of(entry)));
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
        // An unreadable file is not refused here. The error appears when the program is run.
      }
    }
  }

  private static List<Path> listDirectory(Path folder) {
    try (Stream<Path> files = Files.list(folder)) {
      return files.toList();
    } catch (IOException e) {
      return List.of(); // The path is a regular file, or does not exist.
    }
  }
}
