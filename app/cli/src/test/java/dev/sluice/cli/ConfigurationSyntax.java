package dev.sluice.cli;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.KeywordDocs;
import dev.sluice.config.KeywordDocs.Entry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Passes a single configuration line to the parser, inside the blocks that have its keyword. */
final class ConfigurationSyntax {
  private static final Map<String, List<Entry>> PLACES = places();

  /** The parser must complain about this word. Otherwise it has skipped the line before it. */
  private static final String END_MARKER = "end_of_the_line_under_test";

  /** Errors about an empty block, of which the message only quotes the first line. */
  private static final Set<String> ABOUT_AN_EMPTY_BLOCK =
      Set.of("floating-address", "no-real-server", "no-protocol", "no-scheduler", "no-method");

  private static final Map<String, String> HEADERS =
      Map.of(
          "virtual_server", "192.0.2.10 80",
          "real_server", "192.0.2.21 80",
          "floating_address", "192.0.2.10");

  private ConfigurationSyntax() {}

  private static Map<String, List<Entry>> places() {
    Map<String, List<Entry>> places = new HashMap<>();
    for (Entry entry : KeywordDocs.all()) {
      for (List<String> names :
          List.of(List.of(entry.keyword()), entry.aliases(), entry.oldNames())) {
        names.forEach(name -> places.computeIfAbsent(name, _ -> new ArrayList<>()).add(entry));
      }
    }
    return places;
  }

  static Set<String> keywords() {
    return PLACES.keySet();
  }

  /** What is wrong with the line; empty if at least one block accepts it. */
  static Optional<String> error(String line) {
    List<Entry> places = PLACES.get(line.split(" ", 2)[0]);
    if (places == null) {
      // The names in this block are not in the table of keywords.
      return error("lvs_settings { " + line + " }")
          .map(_ -> "neither a keyword nor a valid line of lvs_settings");
    }
    Optional<String> error = Optional.empty();
    for (Entry place : places.reversed()) {
      error = error(line, place);
      if (error.isEmpty()) {
        break;
      }
    }
    return error;
  }

  private static Optional<String> error(String line, Entry place) {
    List<String> file = new ArrayList<>();
    place.path().forEach(block -> file.add(block + " " + header(block) + " {"));
    file.add(place.opensBlock() && !line.contains("{") ? line + " { }" : line);
    int number = file.size();
    file.add(END_MARKER);
    place.path().forEach(_ -> file.add("}"));
    List<Diagnostic> all =
        ConfigLoader.parse("remedy.conf", String.join("\n", file), ConfigEnvironment.simulated())
            .diagnostics();
    if (all.stream().noneMatch(d -> d.message().contains(END_MARKER))) {
      return Optional.of("the parser did not reach the end of " + file);
    }
    return all.stream()
        .filter(d -> d.position() != null && d.position().line() == number)
        .filter(d ->
            d.severity().compareTo(Diagnostic.Severity.ERROR) >= 0
                || d.code().matches("extra-words|deprecated"))
        .filter(d -> !ABOUT_AN_EMPTY_BLOCK.contains(d.code()))
        .map(d -> d.code() + ": " + d.message())
        .findFirst();
  }

  private static String header(String block) {
    boolean named =
        PLACES.get(block).stream().anyMatch(e -> e.opensBlock() && e.syntax().startsWith("NAME"));
    return HEADERS.getOrDefault(block, named ? "example" : "");
  }
}
