package dev.sluice.lvs.golden;

import dev.sluice.lvs.scheduler.SchedulerKind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/** Recordings of the kernel's IPVS: changes of a table and the server of each new connection. */
public final class IpvsVectors {
  /** Another folder than the repository's, which need not have them all. */
  private static final @Nullable String OTHER = System.getProperty("sluice.recordings");

  private static final Path FOLDER =
      Path.of(OTHER == null ? "../../testdata/recordings" : OTHER, "ipvs");

  private IpvsVectors() {}

  /** A recording, nearly always of one service. */
  public record Vector(String id, String description, List<Step> steps) {
    /** The scheduler's name. */
    public String scheduler() {
      return steps.stream()
          .filter(s -> s instanceof Change c && c.line().command().equals("-A"))
          .map(s -> ((Change) s).line().scheduling().name())
          .findFirst()
          .orElse("none");
    }

    /** Why it cannot be replayed; empty: it can. */
    public Optional<String> obstacle() {
      if (SchedulerKind.named(scheduler()).isEmpty()) {
        return Optional.of("there is no scheduler " + scheduler());
      }
      return steps.stream()
          .filter(s -> s instanceof Unknown)
          .map(s -> "has a step that is not replayed: " + ((Unknown) s).line())
          .findFirst();
    }
  }

  /** One line of a recording. */
  public sealed interface Step {}

  /** The table changes. */
  public record Change(IpvsadmLine line) implements Step {}

  /**
   * A new connection.
   *
   * @param number by which it is closed later
   * @param held false: reset at once
   * @param chosen {@code REFUSED} where no server was usable, {@code TIMEOUT} where none answered
   */
  public record Open(
      int number,
      String client,
      int clientPort,
      String destination,
      int port,
      boolean held,
      String chosen)
      implements Step {}

  /** A datagram; those with one source port are one flow. */
  public record Datagram(String client, int clientPort, String destination, int port, String chosen)
      implements Step {}

  /** Time goes by. */
  public record Sleep(double seconds) implements Step {}

  /** One of {@code net.ipv4.vs.*} changes; the name is without these words. */
  public record Sysctl(String name, int value) implements Step {}

  /** The client closes or resets a connection. */
  public record Close(int number, boolean reset) implements Step {}

  /** The servers' connections in a listing of {@code ipvsadm -Ln}. */
  public record Listing(List<Load> loads) implements Step {
    public Listing {
      loads = List.copyOf(loads);
    }
  }

  /** One server's. */
  public record Load(String server, int active, int inactive) {}

  /** Something that matters to other schedulers. */
  public record Unknown(String line) implements Step {}

  /** A recording by its name. */
  public static Path file(String name) {
    Path file = FOLDER.resolve(name);
    Assumptions.assumeTrue(OTHER == null || Files.exists(file), () -> "there is no " + file);
    return file;
  }

  /** All that is in the folder, sorted by name. */
  public static List<Path> files() {
    Assumptions.assumeTrue(OTHER == null || Files.exists(FOLDER), () -> "there is no " + FOLDER);
    try (Stream<Path> all = Files.list(FOLDER)) {
      return all.filter(Files::isRegularFile).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list " + FOLDER, e);
    }
  }

  /** A file in the folder of a test's class. */
  public static Path resource(Class<?> test, String name) {
    try {
      return Path.of(Objects.requireNonNull(test.getResource(name), name).toURI());
    } catch (URISyntaxException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Whether it is in the format of {@link #read}, whatever its name. */
  public static boolean isVectors(Path file) {
    return file.toString().endsWith(".tsv")
        && lines(file).stream().anyMatch(l -> l.startsWith("vector\t"));
  }

  /** The lines of a recording. */
  public static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + file, e);
    }
  }

  /** All recordings of a file. */
  public static List<Vector> read(Path file) {
    List<Vector> vectors = new ArrayList<>();
    List<Step> steps = new ArrayList<>();
    List<Load> loads = new ArrayList<>();
    String[] title = {};
    for (String line : lines(file)) {
      String[] f = line.split("\t", -1);
      if (!f[0].equals("|") && !loads.isEmpty()) {
        steps.add(new Listing(loads));
        loads.clear();
      }
      if (f[0].equals("vector")) {
        if (title.length > 0) {
          vectors.add(new Vector(title[1], title[2], List.copyOf(steps)));
        }
        title = f;
        steps.clear();
      } else if (f[0].equals("|")) {
        load(f[1]).ifPresent(loads::add);
      } else if (!line.isBlank() && !line.startsWith("#")) {
        step(f, line).ifPresent(steps::add);
      }
    }
    if (title.length > 0) {
      vectors.add(new Vector(title[1], title[2], List.copyOf(steps)));
    }
    return vectors;
  }

  private static Optional<Step> step(String[] f, String line) {
    return switch (f[0]) {
      case "ipvsadm" -> {
        // A line that the kernel refused changed nothing.
        boolean refused = f.length > 2 && f[2].contains("\"rc\"") && !f[2].contains("\"rc\":0");
        yield refused ? Optional.empty() : Optional.of(new Change(IpvsadmLine.of(f[1])));
      }
      case "open" -> Optional.of(open(f, 2, Integer.parseInt(f[1]), true));
      case "probe" -> Optional.of(open(f, 1, 0, false));
      case "udp" ->
          Optional.of(
              new Datagram(
                  f[2], Integer.parseInt(f[3]), f[4], Integer.parseInt(f[5]), server(f[6])));
      case "sleep" -> Optional.of(new Sleep(Double.parseDouble(f[1])));
      case "sysctl" -> {
        String[] setting = f[1].split("=", -1);
        String name = setting[0].substring(setting[0].lastIndexOf('.') + 1);
        yield setting.length == 2 && setting[1].matches("-?\\d+")
            ? Optional.of(new Sysctl(name, Integer.parseInt(setting[1])))
            : Optional.of(new Unknown(line));
      }
      case "close", "rst" -> Optional.of(new Close(Integer.parseInt(f[1]), f[0].equals("rst")));
      // Their output is read from the lines behind them.
      case "list", "ip_vs_conn" -> Optional.empty();
      default -> Optional.of(new Unknown(line));
    };
  }

  private static Open open(String[] f, int at, int number, boolean held) {
    return new Open(
        number,
        f[at],
        Integer.parseInt(f[at + 1]),
        f[at + 2],
        Integer.parseInt(f[at + 3]),
        held,
        server(f[at + 4]));
  }

  /** As a server's key prints itself, or a word in capitals. */
  private static String server(String text) {
    return text.matches("[A-Z]+") ? text : IpvsadmLine.endpoint(text, 0).toString();
  }

  /** A server's line of a listing: its last two numbers are its connections. */
  private static Optional<Load> load(String line) {
    String[] words = line.strip().split("\\s+", -1);
    if (words.length < 5 || !words[0].equals("->") || !words[words.length - 1].matches("\\d+")) {
      return Optional.empty();
    }
    return Optional.of(
        new Load(
            server(words[1]),
            Integer.parseInt(words[words.length - 2]),
            Integer.parseInt(words[words.length - 1])));
  }
}
