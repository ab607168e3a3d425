package dev.sluice.cli.ipvsadm;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** Recordings of the real ipvsadm: command line, output, {@code [exit N]}. */
final class Recordings {
  private Recordings() {}

  /** One file's. */
  record Recording(String command, String output, int exitCode) {
    /** Whether what came before it counts: which daemons run. */
    boolean ofDaemons() {
      return command.matches(".*--(start|stop)-daemon.*") || output.contains(" sync daemon ");
    }

    /** The words after {@code ipvsadm}. */
    List<String> words() {
      // ipvsadm-save is a script around -S.
      String line = command.substring(command.indexOf("ipvsadm")).replace("-save", " -S");
      return List.of(line.split(" ", -1)).subList(1, line.split(" ", -1).length);
    }
  }

  /** Another folder than the repository's need not have them all. */
  private static Path existing(String file) {
    String other = System.getProperty("sluice.recordings");
    Path path =
        Path.of(other == null ? "../../testdata/recordings" : other, "ipvs/ipvsadm").resolve(file);
    Assumptions.assumeTrue(other == null || Files.exists(path), () -> "there is no " + path);
    return path;
  }

  /**
   * The names of all that begin so, without their ending. Left out are the kernel module's files in
   * {@code /proc/net}: there is no module here.
   */
  static List<String> names(String beginning) {
    try (Stream<Path> all = Files.list(existing(""))) {
      return all.map(file -> String.valueOf(file.getFileName()))
          .filter(name -> name.matches(beginning + ".*\\.txt"))
          .filter(name -> !lines(name).getFirst().contains(" /proc/net/"))
          .map(name -> name.substring(0, name.length() - ".txt".length()))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static List<String> lines(String file) {
    try {
      return Files.readAllLines(existing(file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static Recording read(String file) {
    List<String> lines = lines(file);
    String exit = lines.getLast();
    var output = new StringBuilder();
    lines.subList(1, lines.size() - 1).forEach(l -> output.append(l).append('\n'));
    return new Recording(
        lines.getFirst().substring(2),
        output.toString(),
        Integer.parseInt(exit.substring("[exit ".length(), exit.length() - 1)));
  }
}
