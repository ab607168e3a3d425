package dev.sluice.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A page of the users' manual.
 *
 * @param name its path in the repository
 */
record ManualPage(String name, String text) {
  private static final List<String> FOLDERS =
      List.of("getting-started", "how-to", "concepts", "reference", "upgrade-notes");
  private static final Pattern FENCED = Pattern.compile("(?ms)^ *```(\\w*)\\n(.*?)^ *```$");
  private static final Pattern INLINE = Pattern.compile("`([^`\\n]+)`");

  /** sluice in the place of a command, and its arguments up to the shell's next operator. */
  private static final Pattern COMMAND =
      Pattern.compile("(?:^|&& |\\| |<\\(|'|exec sluice )(?:\\./|\\S*/bin/)?sluice ([^#&|<>;)']+)");

  /** A fenced block of code. */
  record Block(String language, String text) {}

  /** The README and every page in the manual's folders. */
  static List<ManualPage> all() throws IOException {
    Path root = Path.of("../..");
    List<Path> files = new ArrayList<>(List.of(root.resolve("README.md")));
    for (String folder : FOLDERS) {
      try (Stream<Path> list = Files.list(root.resolve("docs").resolve(folder))) {
        list.filter(file -> file.toString().endsWith(".md")).sorted().forEach(files::add);
      }
    }
    List<ManualPage> pages = new ArrayList<>();
    for (Path file : files) {
      pages.add(new ManualPage(root.relativize(file).toString(), Files.readString(file)));
    }
    return pages;
  }

  long words() {
    return Pattern.compile("\\S+").matcher(text).results().count();
  }

  List<Block> blocks() {
    return FENCED.matcher(text).results().map(m -> new Block(m.group(1), m.group(2))).toList();
  }

  List<String> configurations() {
    return blocks().stream().filter(b -> b.language().equals("conf")).map(Block::text).toList();
  }

  /** The arguments of each call of sluice, in blocks of commands and in the running text. */
  List<String> commandLines() {
    Stream<String> fenced =
        blocks().stream()
            .filter(block -> List.of("sh", "console").contains(block.language()))
            .flatMap(block ->
                block
                    .text()
                    .lines()
                    .map(String::strip)
                    .filter(line -> block.language().equals("sh") || line.startsWith("$ "))
                    .map(line -> line.replaceFirst("^\\$ ", "")));
    Stream<String> inline =
        INLINE.matcher(FENCED.matcher(text).replaceAll("")).results().map(m -> m.group(1));
    return Stream.concat(fenced, inline)
        .flatMap(line -> COMMAND.matcher(line).results())
        .map(m -> m.group(1).strip())
        .toList();
  }
}
