package dev.sluice.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each figure names its benchmark, and each benchmark backs a figure or a target. */
class DocumentedBenchmarksTest {
  private static final Path ROOT = Path.of(System.getProperty("sluice.root"));
  private static final Path METHODS = ROOT.resolve("docs/development/benchmarks.md");

  /** The names in a command end at its first option. */
  private static final Pattern COMMAND = Pattern.compile("dev bench((?: [a-z][a-z-]*)+)");

  private static final Pattern FIRST_CELL = Pattern.compile("(?m)^\\| (`[^|]*)\\|");
  private static final Pattern FIGURE = Pattern.compile("\\| [\\d,.]+ |\\d ?(ms|MB|%)");

  @Test
  void eachBacksAFigureOrATarget() throws IOException {
    List<String> backing = new ArrayList<>(rows("Targets"));
    for (String section : sections()) {
      if (FIGURE.matcher(section).find()) {
        backing.addAll(names(COMMAND, section));
      }
    }
    assertThat(backing).containsAll(Main.names());
  }

  @Test
  void eachHasItsMethod() throws IOException {
    assertThat(rows("Methods")).containsExactlyInAnyOrderElementsOf(Main.names());
  }

  @Test
  void eachThatAPageNamesExists() throws IOException {
    assertThat(rows("Targets")).isNotEmpty().isSubsetOf(Main.names());
    assertThat(names(COMMAND, String.join("\n", sections()))).isNotEmpty().isSubsetOf(Main.names());
  }

  /** The sections of the README and of all pages but that of the methods. */
  private static List<String> sections() throws IOException {
    List<String> sections = new ArrayList<>(sections(ROOT.resolve("README.md")));
    try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
      for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        if (!page.equals(METHODS)) {
          sections.addAll(sections(page));
        }
      }
    }
    return sections;
  }

  private static List<String> sections(Path page) throws IOException {
    return List.of(Files.readString(page).split("\n#+ ", -1));
  }

  /** The benchmarks in the first column of the table under a heading. */
  private static List<String> rows(String heading) throws IOException {
    return sections(METHODS).stream()
        .filter(section -> section.startsWith(heading + "\n"))
        .flatMap(section -> names(FIRST_CELL, section).stream())
        .toList();
  }

  private static List<String> names(Pattern where, String text) {
    return where
        .matcher(text)
        .results()
        .flatMap(found -> Stream.of(found.group(1).split("[ ,`]+", -1)))
        .filter(name -> !name.isEmpty())
        .toList();
  }
}
