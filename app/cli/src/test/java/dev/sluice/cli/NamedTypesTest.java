package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * The Java types that the contributors' pages name exist, and so do the members that follow them.
 * The test reads each code span that begins with a type's name, and each block of Java.
 */
class NamedTypesTest {
  private static final Path ROOT = Path.of("../..");

  /** The names that the walkthroughs let the reader add. */
  private static final Set<String> EXEMPT =
      Set.of(
          "Layout.Conn.OPENED",
          "Quota",
          "QuotaAnswer.class",
          "QuotaRequestHandler",
          "Request.Quota",
          "Request.Quota.class");

  private static final Pattern FENCED = Pattern.compile("(?ms)^ *```(\\w*)\\n(.*?)^ *```$");
  private static final Pattern SPAN = Pattern.compile("`([^`\\n]+)`");
  private static final Pattern COMMENT_OR_STRING = Pattern.compile("//.*|\"[^\"\\n]*\"");
  private static final Pattern NAME = Pattern.compile("(?<![\\w.])[A-Z][a-z]\\w*(?:[.#]\\w+)*");
  private static final Pattern DECLARATION =
      Pattern.compile("^(?:[a-z-]+ )*(?:class|record|enum|@?interface) ([A-Z]\\w*)");

  /** Maps each type to the files that declare it. The types of libraries have no files. */
  private static final Map<String, List<Path>> TYPES = new HashMap<>();

  @BeforeAll
  static void findTypes() throws IOException {
    List<Path> folders = new ArrayList<>(List.of(ROOT.resolve("tools")));
    for (Path layer : list(ROOT)) {
      for (Path module : list(layer)) {
        if (Files.exists(module.resolve("pom.xml"))) {
          folders.add(module.resolve("src"));
        }
      }
    }
    for (Path folder : folders) {
      try (Stream<Path> files = Files.walk(folder)) {
        for (Path file :
            files.filter(f -> f.toString().endsWith(".java") && Files.isRegularFile(f)).toList()) {
          Files.readString(file).lines().forEach(line -> addType(file, line));
        }
      }
    }
  }

  private static void addType(Path file, String line) {
    if (line.startsWith("import ") && !line.contains("dev.sluice.")) {
      TYPES.putIfAbsent(
          line.substring(line.lastIndexOf('.') + 1).replace(";", ""), new ArrayList<>());
    } else if (line.contains("class ")
        || line.contains("record ")
        || line.contains("enum ")
        || line.contains("interface ")) {
      Matcher declared = DECLARATION.matcher(line.strip());
      if (declared.find()) {
        TYPES.computeIfAbsent(declared.group(1), _ -> new ArrayList<>()).add(file);
      }
    }
  }

  @Test
  void theContributorsPagesNameTypesThatExist() throws IOException {
    List<Path> pages =
        new ArrayList<>(
            List.of(ROOT.resolve("CONTRIBUTING.md"), ROOT.resolve("docs/architecture.md")));
    pages.addAll(list(ROOT.resolve("docs/development")));
    pages.addAll(list(ROOT.resolve("docs/adr")));
    List<String> missing = new ArrayList<>();
    for (Path page : pages) {
      if (page.toString().endsWith(".md")) {
        unknownNames(Files.readString(page))
            .forEach(name -> missing.add(page.getFileName() + ": " + name));
      }
    }
    assertThat(pages).hasSizeGreaterThan(30);
    assertThat(missing).isEmpty();
  }

  @Test
  void staleNamesWouldBeFound() throws IOException {
    String page =
        """
        `Director.reconcile` replaces `Director.reconsider` and `OldDirector`.

        ```java
        List<DirectorEffect> reconcile(OldClock now); // Returns the effects.
        ```
        """;
    assertThat(unknownNames(page))
        .containsExactlyInAnyOrder("Director.reconsider", "OldDirector", "OldClock");
  }

  private static List<String> unknownNames(String page) throws IOException {
    List<String> names = new ArrayList<>();
    FENCED
        .matcher(page)
        .results()
        .filter(block -> block.group(1).equals("java"))
        .flatMap(block ->
            NAME.matcher(COMMENT_OR_STRING.matcher(block.group(2)).replaceAll("")).results())
        .forEach(name -> names.add(name.group()));
    SPAN.matcher(FENCED.matcher(page).replaceAll(""))
        .results()
        .map(span -> span.group(1).replaceFirst("[(<].*", ""))
        .filter(NAME.asMatchPredicate())
        .forEach(names::add);
    List<String> unknown = new ArrayList<>();
    for (String name : names) {
      if (!EXEMPT.contains(name) && !exists(List.of(name.split("[.#]", -1)))) {
        unknown.add(name);
      }
    }
    return unknown;
  }

  private static boolean exists(List<String> parts) throws IOException {
    List<Path> files = TYPES.getOrDefault(parts.getFirst(), List.of());
    for (Path file : files) {
      String source = parts.size() == 1 ? "" : Files.readString(file);
      if (parts.stream()
          .skip(1)
          .allMatch(part ->
              part.equals("java")
                  || part.equals("class")
                  || Pattern.compile("\\b" + part + "\\b").matcher(source).find())) {
        return true;
      }
    }
    return (files.isEmpty() && TYPES.containsKey(parts.getFirst()))
        || Class.forName(Object.class.getModule(), "java.lang." + parts.getFirst()) != null;
  }

  private static List<Path> list(Path folder) throws IOException {
    if (!Files.isDirectory(folder)
        || (!folder.equals(ROOT) && folder.getFileName().toString().startsWith("."))) {
      return List.of();
    }
    try (Stream<Path> entries = Files.list(folder)) {
      return entries.toList();
    }
  }
}
