package dev.sluice.daemon.history;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.config.ConfigText;
import dev.sluice.daemon.history.ConfigLines.Line;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One line that a change has added, removed or moved. Comparing three versions of a configuration
 * shows whether a new file keeps somebody else's change, whatever else the new file changes.
 *
 * @param file the {@link FileText#name} of the file that has the line
 */
public record ConfigEdit(Kind kind, String file, Line line) {
  private static final int MAX_SHOWN = 5;

  /** What has happened to a line. */
  public enum Kind {
    ADDED("added", "to"),
    REMOVED("removed", "from"),
    MOVED("moved", "in");

    private final String verb;
    private final String preposition;

    Kind(String verb, String preposition) {
      this.verb = verb;
      this.preposition = preposition;
    }
  }

  /** Returns the edits that lead from one version to another. */
  public static List<ConfigEdit> between(FileSet before, FileSet after) {
    return missingFrom(before, before, after);
  }

  /**
   * Returns those edits from {@code before} to {@code after} that {@code offered} does not have.
   */
  public static List<ConfigEdit> missingFrom(FileSet offered, FileSet before, FileSet after) {
    List<ConfigEdit> missing = new ArrayList<>();
    for (String name :
        Stream.concat(before.files().stream(), after.files().stream())
            .map(FileText::name)
            .distinct()
            .sorted()
            .toList()) {
      List<List<String>> texts =
          Stream.of(offered, before, after)
              .map(set -> set.find(name).map(FileText::base64).orElse(List.of()))
              .toList();
      if (!texts.get(2).equals(texts.get(0)) && !texts.get(2).equals(texts.get(1))) {
        List<ConfigLines> lines = ConfigLines.of(texts);
        missing.addAll(missingFrom(name, lines.get(0), lines.get(1), lines.get(2)));
      }
    }
    return missing;
  }

  private static List<ConfigEdit> missingFrom(
      String file, ConfigLines offered, ConfigLines before, ConfigLines after) {
    List<ConfigEdit> missing = new ArrayList<>();
    Set<String> inNewBlocks =
        offered.lines().stream()
            .filter(line -> line.parent().filter(block -> after.count(block) == 0).isPresent())
            .map(Line::text)
            .collect(Collectors.toSet());
    for (Line line : before.lines()) {
      // A removed line also returns if the offered file has it in a block with another name.
      boolean inRenamedBlock =
          inNewBlocks.contains(line.text())
              && line.parent()
                  .filter(block -> after.count(block) > 0 && offered.count(block) == 0)
                  .isPresent();
      if (after.count(line) < before.count(line)
          && (offered.count(line) > after.count(line) || inRenamedBlock)) {
        missing.add(new ConfigEdit(Kind.REMOVED, file, line));
      }
    }
    for (Line line : after.lines()) {
      if (after.count(line) > before.count(line) && offered.count(line) < after.count(line)) {
        missing.add(new ConfigEdit(Kind.ADDED, file, line));
      }
    }
    // The order matters too: that of the directors, for example, sets their priorities.
    Predicate<Line> shared =
        line -> before.count(line) > 0 && after.count(line) > 0 && offered.count(line) > 0;
    List<Line> oldOrder = before.lines().stream().filter(shared).toList();
    List<Line> newOrder = after.lines().stream().filter(shared).toList();
    List<Line> offeredOrder = offered.lines().stream().filter(shared).toList();
    for (int i = 0; i < newOrder.size(); i++) {
      if (!newOrder.get(i).equals(oldOrder.get(i))
          && !newOrder.get(i).equals(offeredOrder.get(i))) {
        missing.add(new ConfigEdit(Kind.MOVED, file, newOrder.get(i)));
        break;
      }
    }
    return missing;
  }

  /** Describes the first few edits, without the contents of an added or removed block. */
  public static String describe(List<ConfigEdit> edits) {
    Set<ConfigEdit> all = Set.copyOf(edits);
    List<ConfigEdit> outermost =
        edits.stream()
            .filter(edit ->
                edit.line
                    .parent()
                    .filter(block -> all.contains(new ConfigEdit(edit.kind, edit.file, block)))
                    .isEmpty())
            .toList();
    return outermost.stream()
            .limit(MAX_SHOWN)
            .map(ConfigEdit::describe)
            .collect(Collectors.joining("; "))
        + (outermost.size() > MAX_SHOWN ? "; and " + (outermost.size() - MAX_SHOWN) + " more" : "");
  }

  private String describe() {
    String place =
        Stream.concat(
                line.blocks().reversed().stream().map(ConfigText::withoutSecrets),
                Stream.of(file).filter(name -> !name.equals(FileText.MAIN)))
            .collect(Collectors.joining(" in "));
    boolean comment = line.text().startsWith("#") || line.text().startsWith("!");
    // The value of a variable may be a password.
    String text = ConfigText.withoutSecrets(line.text()).replaceFirst("(\\$\\w+ ?=).*", "$1...");
    // A comment may be a disabled line with a password, which the masking does not recognize.
    return kind.verb
        + (comment ? " a comment" : " '" + text + "'")
        + (place.isEmpty() ? "" : " " + kind.preposition + " " + place);
  }
}
