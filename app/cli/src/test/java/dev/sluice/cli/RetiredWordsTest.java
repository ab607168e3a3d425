package dev.sluice.cli;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Keeps the worst retired words out of the identifiers of the production Java and C. The terms to
 * use instead are in docs/development/glossary.md.
 */
class RetiredWordsTest {
  /** Maps each retired word to the usual term. */
  private static final Map<String, String> RETIRED =
      Map.ofEntries(
          entry("most", "max"),
          entry("longest", "max"),
          entry("patience", "timeout"),
          entry("patient", "timeout or deadline"),
          entry("look", "poll or sample"),
          entry("looks", "polls or samples"),
          entry("looked", "polled"),
          entry("standard", "default"),
          entry("standing", "state or capability"),
          entry("judge", "evaluate"),
          entry("judged", "evaluated"),
          entry("judging", "evaluating"),
          entry("hear", "receive"),
          entry("hears", "receives"),
          entry("heard", "received"),
          entry("tell", "send or publish"),
          entry("tells", "sends"),
          entry("told", "sent"),
          entry("untold", "unsent"),
          entry("mend", "repair"),
          entry("anew", "again"),
          entry("rival", "other master or candidate"),
          entry("barred", "ineligible"),
          entry("fate", "impact"),
          entry("inquiry", "query"),
          entry("news", "update"));

  /** The identifiers that produce names of released interfaces, as "file: identifier". */
  private static final Set<String> RELEASED =
      Set.of(
          "Checker.java: tells",
          "ConnectionLimits.java: STANDARD",
          "DesiredServiceBuilder.java: STANDARD",
          "Event.java: UNTOLD",
          "FullNat.java: tells",
          "Invariant.java: JUDGE",
          "Layout.java: TOLD",
          "NotifyScripts.java: tellsDeleted",
          "RecordLayout.java: TOLD",
          "StatusReport.java: untold",
          "Step.java: LOOK",
          "VrrpReport.java: standing",
          "client_addr_filter.h: EVENT_UNTOLD",
          "client_addr_options.h: EVENT_UNTOLD",
          "record_types.h: told",
          "tc_client_addr.h: EVENT_UNTOLD",
          "tc_client_addr.h: sluice_tc_tell",
          "verdict.h: EVENT_UNTOLD",
          "xdp_client_addr.h: EVENT_UNTOLD",
          "xdp_client_addr.h: sluice_xdp_tell");

  /** These phrases contain a retired word, but are ordinary technical terms. */
  private static final Pattern USUAL_TERMS =
      Pattern.compile(
          "^Standard(?=[A-Z])|(?i:look_?up|at_?most|longest_?(prefix|match)|standard_?(in|out|err))");

  /**
   * Matches literals, comments and selected members, so that they are skipped, and captures all
   * other identifiers. A member is checked in the file that declares it.
   */
  private static final Pattern TOKEN =
      Pattern.compile(
          "(?s)\"\"\".*?\"\"\"|\"(?:\\\\.|[^\"\\\\])*+\"|'(?:\\\\.|[^'\\\\])++'|//[^\n]*|/\\*.*?\\*/"
              + "|(?:\\.|::|(?<=\\w)->)\\w+|(\\w+)");

  private static final Pattern WORD = Pattern.compile("[A-Z]+(?![a-z])|[A-Z]?[a-z]+");

  /** Most identifiers occur in many files. */
  private static final Map<String, Boolean> HAS_RETIRED_WORD = new HashMap<>();

  @Test
  void onlyReleasedIdentifiersContainRetiredWords() throws IOException {
    var findings = new TreeSet<String>();
    var stillUsed = new TreeSet<String>();
    for (Path file : productionSources()) {
      for (String identifier : retiredIdentifiers(Files.readString(file))) {
        String finding = file.getFileName() + ": " + identifier;
        if (RELEASED.contains(finding)) {
          stillUsed.add(finding);
        } else {
          findings.add(
              finding + " should use " + retiredWords(identifier).map(RETIRED::get).toList());
        }
      }
    }
    assertThat(findings).as("see docs/development/glossary.md").isEmpty();
    assertThat(stillUsed).as("exceptions that are still needed").isEqualTo(RELEASED);
  }

  @Test
  void findsWordsInIdentifiersButNotInCommentsOrLiterals() {
    String source =
        """
        int MOST_BYTES = lookUp(almost, '"', plane.untold(), lastLook); // patience
        /* rival */ String text = "the \\"news\\""; struct told_header header;
        """;
    assertThat(retiredIdentifiers(source)).containsExactly("MOST_BYTES", "lastLook", "told_header");
  }

  private static List<String> retiredIdentifiers(String source) {
    return TOKEN
        .matcher(source)
        .results()
        .filter(token -> token.start(1) >= 0)
        .map(MatchResult::group)
        .distinct()
        .filter(identifier ->
            HAS_RETIRED_WORD.computeIfAbsent(
                identifier, key -> retiredWords(key).findAny().isPresent()))
        .toList();
  }

  private static Stream<String> retiredWords(String identifier) {
    return WORD.matcher(USUAL_TERMS.matcher(identifier).replaceAll("_"))
        .results()
        .map(word -> word.group().toLowerCase(Locale.ROOT))
        .filter(RETIRED::containsKey);
  }

  private static List<Path> productionSources() throws IOException {
    Path root = ArchitectureTest.root();
    var sources = new TreeSet<Path>();
    var modules =
        Pattern.compile("<module>(.*)</module>").matcher(Files.readString(root.resolve("pom.xml")));
    while (modules.find()) {
      try (var files = Files.walk(root.resolve(modules.group(1)).resolve("src/main"))) {
        files
            .filter(file -> file.toString().matches(".*/src/main/(java|bpf)/.*\\.(java|c|h)"))
            .forEach(sources::add);
      }
    }
    assertThat(sources).isNotEmpty();
    return List.copyOf(sources);
  }
}
