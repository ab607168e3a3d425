package dev.sluice.api.problem;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A new code needs a test that raises and ends it with {@code ProblemLifecycle}. */
class CodeCoverageTest {
  private static final Pattern MODULE = Pattern.compile("<module>(.+)</module>");
  private static final Pattern RAISED =
      Pattern.compile("[rR]aised\\(\\s*(?:ProblemCode\\.)?([A-Z_]+),");

  @Test
  void everyCodeHasATest() throws IOException {
    Set<String> tested = new HashSet<>();
    Path root = Path.of(System.getProperty("sluice.root"));
    for (MatchResult module :
        MODULE.matcher(Files.readString(root.resolve("pom.xml"))).results().toList()) {
      for (Path file : tests(root.resolve(module.group(1)))) {
        String source = Files.readString(file);
        if (source.contains("assertEnded") || source.contains("awaitEnded")) {
          RAISED.matcher(source).results().forEach(match -> tested.add(match.group(1)));
        }
      }
    }
    assertThat(Stream.of(ProblemCode.values()).filter(code -> !tested.contains(code.name())))
        .isEmpty();
  }

  private static List<Path> tests(Path module) throws IOException {
    try (Stream<Path> all = Files.walk(module.resolve("src"))) {
      return all.filter(path -> path.toString().endsWith("Test.java")).toList();
    }
  }
}
