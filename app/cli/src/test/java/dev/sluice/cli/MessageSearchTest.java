package dev.sluice.cli;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * No decision reads a sentence, and no sentence is rewritten: a reason needs a kind and its facts.
 * The rule knows a message by its name, or by the words that are searched for.
 */
class MessageSearchTest {
  /** The files that search text, with the number of searches. The list may only shrink. */
  private static final Map<String, Integer> EXEMPT =
      Map.ofEntries(
          // The sentences of 0.4.0.
          entry("LegacySentences", 16),
          // The text of other programs, of the kernel, and of file formats.
          entry("BpfObject", 1),
          entry("CheckLimits", 1),
          entry("CloudHttpClient", 1),
          entry("DigitalOceanReservedIpProvider", 1),
          entry("Fabric8Api", 1),
          entry("FrrSessionReader", 1),
          entry("HttpServerLimits", 1),
          entry("LastAdvertFile", 1),
          entry("NftParser", 2),
          entry("PostgresConversation", 2),
          entry("PrivateKeyParser", 1),
          entry("SmtpTransport", 1),
          entry("SocketError", 1),
          entry("SuppliedFile", 1),
          entry("ThreadScheduling", 1),
          entry("TlsError", 8),
          // The lab runs the launcher of any release as another program, and has only its output.
          entry("LabDirector", 1),
          // Foreign text too: these mask secrets or line breaks in any text, and decide nothing.
          entry("BearerTokenApiClient", 1),
          entry("DemoSystemInfo", 1),
          entry("Ec2QueryClient", 1),
          entry("HttpCheckAttempt", 1),
          entry("RolloutProtocolCodec", 1),
          entry("SecretRedactor", 2));

  private static final String MESSAGE =
      "(?:getMessage\\(\\)\\)?|\\b(?:[a-z]+(?:Reason|Message|Refusal)|message|reason|evidence|cause|sentence|summary"
          + "|remedy|refusal|refused|remark|warning|complaint|advice|fault|note|detail|fact|why)(?:\\(\\))?)";
  private static final String SEARCH =
      "\\s*\\.(?:contains|startsWith|endsWith|indexOf|lastIndexOf|matches|replace|replaceAll|replaceFirst)";
  private static final String WORDS = "\"[^\"\\n]*(?:[A-Za-z]:?|(?<=\")) [A-Za-z]{3}";

  private static final Pattern SEARCH_IN_MESSAGE =
      Pattern.compile(
          String.join(
              "|",
              MESSAGE + SEARCH + "\\(",
              MESSAGE + "\\.equals\\(\"",
              "Pattern\\.compile\\(\"[^\"\\n]*sluice [(a-z]",
              "\\.replace\\(command\\b",
              "\\.matcher\\([\\w.]*" + MESSAGE + "\\)",
              "(?:" + SEARCH + "|\\.equals)\\(\\s*" + WORDS));

  private static final Pattern COMMENT = Pattern.compile("(?m)^\\s*(?://|/\\*|\\*).*$");

  static List<Path> productionSources() throws IOException {
    List<Path> sources = new ArrayList<>();
    for (String layer : List.of("base", "forwarding", "drivers", "control", "management", "app")) {
      try (Stream<Path> files = Files.walk(ArchitectureTest.root().resolve(layer))) {
        files.filter(f -> f.toString().matches(".*/src/main/java/.*\\.java")).forEach(sources::add);
      }
    }
    return sources;
  }

  private static List<String> searches(String source) {
    return SEARCH_IN_MESSAGE
        .matcher(COMMENT.matcher(source).replaceAll(""))
        .results()
        .map(MatchResult::group)
        .toList();
  }

  @Test
  void onlyExemptFilesSearchAndEachExemptionIsNeeded() throws IOException {
    Map<String, Integer> counts = new TreeMap<>();
    Map<String, List<String>> unexpected = new TreeMap<>();
    for (Path file : productionSources()) {
      String name = file.getFileName().toString().replace(".java", "");
      List<String> found = searches(Files.readString(file));
      if (!found.isEmpty()) {
        counts.merge(name, found.size(), Integer::sum);
      }
      if (found.size() > EXEMPT.getOrDefault(name, 0)) {
        unexpected.put(name, found);
      }
    }
    assertThat(unexpected).as("give the reason a kind, and decide by that").isEmpty();
    assertThat(counts)
        .as("lower or delete the exemption")
        .containsExactlyInAnyOrderEntriesOf(EXEMPT);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "String.valueOf(e.getMessage()).contains(x)",
        "inbound.reason().startsWith(PREFIX)",
        "e.cause().equals(\"stopping\")",
        "change.contains(\"is drained, too\")",
        "refused\n .replace(HINT, OTHER)",
        "PROCESS.matcher(outcome.evidence())"
      })
  void theRuleKnowsASearch(String code) {
    assertThat(searches(code)).isNotEmpty();
  }
}
