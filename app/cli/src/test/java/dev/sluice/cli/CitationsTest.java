package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * What is cited exists: pages and their headings in comments, strings, scripts and packaging, links
 * in pages, and the rules {@code V-nn} of docs/development/vrrp.md and {@code B-nn} of
 * docs/development/bfd.md.
 */
class CitationsTest {
  /** Not in quotes: a program may name any file. */
  private static final Pattern CITED =
      Pattern.compile("(?<![\\w./\"-])([\\w./-]+\\.md)(#[\\w-]+)?");

  /** A page of the manual, wherever it is named: also in a string, or after {@code $root/}. */
  private static final Pattern PAGE = Pattern.compile("\\b(docs/[\\w/-]+\\.md)(#[\\w-]+)?");

  private static final Pattern LINK = Pattern.compile("]\\(([^):]*?)(#[\\w-]+)?\\)");
  private static final Pattern RULE = Pattern.compile("\\b[BV]-\\d\\d\\b");
  private static final Set<String> SOURCES = Set.of("java", "h", "c", "def", "tsv");
  private static final Set<String> NOT_OURS = Set.of("target", "testdata", "node_modules");

  /** Tests run in their module's folder. */
  private final Path root = Path.of("../..").toAbsolutePath().normalize();

  @Test
  void sourcesCitePagesAndHeadingsThatExist() throws IOException {
    List<String> missing = new ArrayList<>();
    for (Path file : files(SOURCES::contains)) {
      var cited = CITED.matcher(Files.readString(file));
      while (cited.find()) {
        check(file, root.resolve(cited.group(1)), cited.group(2), missing);
      }
    }
    assertThat(missing).isEmpty();
  }

  @Test
  void messagesScriptsAndPackagingNamePagesThatExist() throws IOException {
    List<String> missing = new ArrayList<>();
    for (Path file : files(ending -> !ending.equals("md"))) {
      // Latin-1 reads any bytes: some of the files are binary.
      var named = PAGE.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
      while (named.find()) {
        check(file, root.resolve(named.group(1)), named.group(2), missing);
      }
    }
    assertThat(missing).isEmpty();
  }

  @Test
  void pagesLinkToPagesAndHeadingsThatExist() throws IOException {
    List<String> missing = new ArrayList<>();
    for (Path file : files("md"::equals)) {
      var link = LINK.matcher(Files.readString(file));
      while (link.find()) {
        Path page = link.group(1).isEmpty() ? file : file.resolveSibling(link.group(1));
        check(file, page.normalize(), link.group(2), missing);
      }
    }
    assertThat(missing).isEmpty();
  }

  @Test
  void rulesHaveARow() throws IOException {
    Set<String> known = new HashSet<>();
    for (String page : List.of("bfd.md", "vrrp.md")) {
      RULE.matcher(Files.readString(root.resolve("docs/development").resolve(page)))
          .results()
          .forEach(rule -> known.add(rule.group()));
    }
    Set<String> cited = new HashSet<>();
    for (Path file : files(SOURCES::contains)) {
      RULE.matcher(Files.readString(file)).results().forEach(rule -> cited.add(rule.group()));
    }
    assertThat(known).containsAll(cited);
  }

  private void check(Path from, Path page, String heading, List<String> missing)
      throws IOException {
    if (!Files.exists(page)) {
      missing.add(root.relativize(from) + " cites " + page + ", which is not there");
    } else if (heading != null && !headings(page).contains(heading.substring(1))) {
      missing.add(root.relativize(from) + " cites " + heading + ", which " + page + " has not");
    }
  }

  /** As anchors: lower case, blanks become hyphens, punctuation goes. */
  private static Set<String> headings(Path page) throws IOException {
    Set<String> all = new HashSet<>();
    for (String line : Files.readAllLines(page)) {
      if (line.startsWith("#")) {
        all.add(
            line.replaceFirst("^#+ ", "")
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^\\w -]", "")
                .replace(' ', '-'));
      }
    }
    return all;
  }

  private List<Path> files(Predicate<String> endings) throws IOException {
    List<Path> all = new ArrayList<>();
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            String name = folder.getFileName().toString();
            return !folder.equals(root) && (name.startsWith(".") || NOT_OURS.contains(name))
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            String name = file.getFileName().toString();
            if (attributes.isRegularFile()
                && endings.test(name.substring(name.lastIndexOf('.') + 1))) {
              all.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return all;
  }
}
