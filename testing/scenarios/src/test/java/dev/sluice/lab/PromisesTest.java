package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;

/** The scenarios of testing/promises exist, and run for every commit. */
class PromisesTest {
  private static final Path ROOT = Requirements.repository();

  /** {@code sluice simulate} needs no daemon, so the module cli runs this page's examples. */
  private static final String WITHOUT_SCENARIO = "docs/how-to/simulate.md";

  record Promise(String page, String words, List<String> scenarios) {
    static Promise parse(String line) {
      String[] parts = line.split("\"", -1);
      assertThat(parts).as("PAGE \"WORDS\" SCENARIO... in testing/promises: %s", line).hasSize(3);
      return new Promise(parts[0].strip(), parts[1], List.of(parts[2].strip().split("\\s+", -1)));
    }
  }

  static List<Promise> promises() throws IOException {
    return Files.readAllLines(ROOT.resolve("testing/promises")).stream()
        .map(line -> line.replace("\uFEFF", "").strip())
        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
        .map(Promise::parse)
        .toList();
  }

  @ParameterizedTest
  @MethodSource("promises")
  void itsScenariosAreNotLong(Promise promise) throws ClassNotFoundException {
    assertThat(ROOT.resolve(promise.page())).content().contains(promise.words());
    for (String scenario : promise.scenarios()) {
      String[] name = scenario.split("#", 2);
      Class<?> type =
          Class.forName("dev.sluice.lab." + name[0], false, getClass().getClassLoader());
      List<Method> tests =
          Stream.of(type.getDeclaredMethods())
              .filter(method -> AnnotationSupport.isAnnotated(method, Testable.class))
              .filter(method -> name.length == 1 || method.getName().equals(name[1]))
              .toList();
      assertThat(tests)
          .as("the tests of %s, which must exist and must not be tagged long", scenario)
          .isNotEmpty()
          .noneMatch(method -> isLong(method) || isLong(type));
    }
  }

  private static boolean isLong(AnnotatedElement test) {
    return AnnotationSupport.findRepeatableAnnotations(test, Tag.class).stream()
        .anyMatch(tag -> tag.value().equals("long"));
  }

  @Test
  void eachHowToHasAScenario() throws IOException {
    try (Stream<Path> pages = Files.list(ROOT.resolve("docs/how-to"))) {
      assertThat(promises())
          .map(Promise::page)
          .as("the pages in testing/promises")
          .containsAll(
              pages
                  .map(page -> ROOT.relativize(page).toString())
                  .filter(page -> page.endsWith(".md") && !page.equals(WITHOUT_SCENARIO))
                  .toList());
    }
  }

  @Test
  void eachFeatureOfTheReadmeHasAScenario() throws IOException {
    String readme = Files.readString(ROOT.resolve("README.md"));
    List<Promise> listed = promises().stream().filter(p -> p.page().equals("README.md")).toList();
    assertThat(readme.split("## Features\n\n", 2)[1].split("\n\n", 2)[0].lines())
        .as("the features, of which testing/promises must quote each")
        .isNotEmpty()
        .allMatch(feature -> listed.stream().anyMatch(p -> feature.contains(p.words())));
  }
}
