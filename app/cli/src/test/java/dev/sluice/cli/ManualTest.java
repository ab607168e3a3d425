package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.cli.config.ConfigChecker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The examples of the users' manual are valid, and the manual stays short. */
class ManualTest {
  private static final Path DOCS = Path.of("../../docs");

  /** Complaints about the machine that runs the test, rather than about an example. */
  private static final Set<String> ABOUT_THIS_MACHINE =
      Set.of(
          "local-address-absent",
          "interfaces-missing",
          "no-such-interface",
          "server-behind-router",
          "no-sync-key",
          "no-director",
          "no-kubeconfig",
          "api-certificate",
          "script-absent");

  private static final Map<String, String> PLACEHOLDERS =
      Map.of(
          "ADDRESS", "192.0.2.21",
          "CLIENT", "198.51.100.7",
          "VIP", "192.0.2.10",
          "VIP:PORT", "192.0.2.10:80",
          "NAME", "web",
          "CODE", "service_down",
          "COMMAND", "status");

  private static final Pattern STANDS_ALONE =
      Pattern.compile("(?m)^ *(vrrp_instance|virtual_server) ");

  /** A commit's hash, also in a version such as {@code 1.g0a1b2c3}, or a load average. */
  private static final Pattern DIARY =
      Pattern.compile(
          "(?<!digest )\\bg?(?=[0-9]*[a-f])(?=[a-f]*[0-9])[0-9a-f]{7,40}\\b|(?i:load[\\s-]*(average|avg))");

  @TempDir Path folder;

  @Test
  void everyBlockNamesItsLanguageSoThatNoneEscapesTheseTests() throws IOException {
    for (ManualPage page : ManualPage.all()) {
      assertThat(page.blocks())
          .as(page.name())
          .allSatisfy(block ->
              assertThat(block.language()).isIn("conf", "sh", "console", "text", "ini", "yaml"));
    }
  }

  @Test
  void configurationExamplesPassCheck() throws IOException {
    List<String> complaints = new ArrayList<>();
    int examples = 0;
    List<ManualPage> pages = ManualPage.all();
    String firstPair =
        pages.stream()
            .filter(page -> page.name().endsWith("/first-pair.md"))
            .flatMap(page -> page.configurations().stream())
            .findFirst()
            .orElseThrow();
    for (ManualPage page : pages) {
      if (page.name().endsWith("/reference/configuration.md")) {
        continue; // KeywordExamplesTest parses these examples, most of which are parts of a block.
      }
      // An example without instance or service adds to the one before it, or to the first pair.
      String base = firstPair;
      for (String example : page.configurations()) {
        examples++;
        boolean whole = STANDS_ALONE.matcher(example).find();
        base = whole ? example : base;
        complaints(whole ? example : base + example)
            .forEach(text -> complaints.add(page.name() + ": " + text));
      }
    }
    assertThat(complaints).isEmpty();
    assertThat(examples).isGreaterThan(15);
  }

  @Test
  void commandLinesParse() throws IOException {
    List<String> errors = new ArrayList<>();
    int lines = 0;
    for (ManualPage page : ManualPage.all()) {
      for (String line : page.commandLines()) {
        lines++;
        usageError(line).ifPresent(e -> errors.add(page.name() + ": sluice " + line + ": " + e));
      }
    }
    assertThat(errors).isEmpty();
    assertThat(lines).isGreaterThan(150);
  }

  @Test
  void faultyExamplesWouldBeFound() throws IOException {
    assertThat(complaints("vrrp_instance a {\n interface eth0\n priorty 1\n}\n"))
        .anyMatch(text -> text.contains("priorty"));
    var page =
        new ManualPage(
            "faulty",
            """
            Run `sluice stats`, `sluice drain reel ADDRESS` or `sluice --sigmun=DATA`.

               ```console
               $ true && ./sluice status --wide | head
               sluice is only mentioned here
               $ sluice ipvsadm -A -r 192.0.2.1
               ```
            """);
    assertThat(page.commandLines()).hasSize(5).allMatch(line -> usageError(line).isPresent());
  }

  @Test
  void theReadmeStaysShort() throws IOException {
    assertThat(ManualPage.all())
        .filteredOn(page -> page.name().equals("README.md"))
        .singleElement()
        .satisfies(readme -> assertThat(readme.words()).isLessThanOrEqualTo(900));
  }

  @Test
  void noPageNamesACommitOrALoadAverage() throws IOException {
    assertThat(List.of("at 0a1b2c3", "0.1.0~7.g0a1b2c3", "a load\naverage of 3"))
        .allMatch(DIARY.asPredicate());
    for (ManualPage page : ManualPage.all()) {
      assertThat(DIARY.matcher(page.text()).results().map(found -> found.group()))
          .as(page.name())
          .isEmpty();
    }
  }

  /** Ubuntu 22.04 has ufw 0.36.1, which refuses {@code vrrp} and the numbers of protocols. */
  @Test
  void rulesForUfwNameOnlyTcpAndUdp() throws IOException {
    assertThat(Files.readAllLines(DOCS.resolve("how-to/firewall.md")))
        .filteredOn(line -> line.matches("ufw allow .*proto .*"))
        .isNotEmpty()
        .allMatch(line -> line.matches(".*proto (tcp|udp) .*"));
  }

  /** The decisions have an index of their own. */
  @Test
  void theIndexListsEveryPage() throws IOException {
    String index = Files.readString(DOCS.resolve("README.md"));
    try (Stream<Path> files = Files.walk(DOCS)) {
      List<String> pages =
          files
              .map(file -> DOCS.relativize(file).toString())
              .filter(name -> name.endsWith(".md") && !name.matches("README.md|adr/\\d.*"))
              .toList();
      assertThat(pages).contains("how-to/troubleshooting.md");
      assertThat(pages)
          .filteredOn(name -> !index.contains("](" + name + ")"))
          .as("pages that docs/README.md lacks")
          .isEmpty();
    }
  }

  /** Everything that {@code sluice check} says about a text, including warnings. */
  private List<String> complaints(String configuration) throws IOException {
    Path file = Files.writeString(folder.resolve("example.conf"), configuration);
    return ConfigChecker.load(file, null).diagnostics().stream()
        .filter(d -> !ABOUT_THIS_MACHINE.contains(d.code()))
        // Each cluster on IPVS gets this note about a default.
        .filter(d -> !d.code().equals("ipvs-redispatch"))
        // The recipe for Kubernetes API servers explains this note.
        .filter(
            d -> !(d.code().equals("director-as-fnat-server") && configuration.contains("6443")))
        .map(d -> d.code() + ": " + d.message())
        .toList();
  }

  private Optional<String> usageError(String line) {
    List<String> words =
        Stream.of(line.split(" +")).map(word -> PLACEHOLDERS.getOrDefault(word, word)).toList();
    return CommandSyntax.error(words, folder);
  }
}
