package dev.sluice.cli.help;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.cli.CommandLine;
import dev.sluice.cli.ipvsadm.IpvsadmSyntax;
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
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** The help, the man pages and the command reference are complete, and their examples are valid. */
class HelpTest {
  /** Options that programs use, or that are refused or ignored. All others must be documented. */
  private static final Map<String, Set<String>> INTERNAL_OPTIONS =
      Map.of(
          "help", Set.of("--names", "--write-share"),
          "apply", Set.of("--agent"),
          "run", Set.of("-n", "--dont-fork", "-l", "--log-console", "--pid-file"));

  /** Commands that are normally run without any argument. */
  private static final Set<String> WITHOUT_EXAMPLE =
      Set.of("top", "connection-log", "metrics", "stop", "version");

  private static final Pattern CALL = Pattern.compile("(?m)^  (?:source <\\()?sluice ([^|)\\n]+)");

  /** The names of the options that the parser accepts, except the internal ones. */
  static List<String> publicOptions(String verb) {
    Set<String> internal = INTERNAL_OPTIONS.getOrDefault(verb, Set.of());
    return SubcommandRunner.spec(verb).optionsMap().keySet().stream()
        .filter(name -> !internal.contains(name))
        .toList();
  }

  @Test
  void theOverviewListsEveryCommandUnderItsTask() throws IOException {
    String source = Files.readString(Path.of("src/main/java/dev/sluice/cli/help/Subcommands.java"));
    List<String> runnable =
        Pattern.compile("case \"(\\S+)\" -> new ")
            .matcher(source)
            .results()
            .map(m -> m.group(1))
            .toList();
    CommandLine help = CommandLine.run("help");

    assertThat(help.exitCode()).isZero();
    assertThat(Subcommands.names()).containsExactlyInAnyOrderElementsOf(runnable);
    assertThat(help.out())
        .contains(runnable.stream().map(verb -> "\n  " + verb + " ").toList())
        .contains(
            "\nDrain and fail over:\n  drain KIND [NAME] ",
            "  realserver add|remove|script VIP... ");
    assertThat(help.out().lines()).allMatch(line -> line.length() <= 100);
  }

  @Test
  void theHelpOfACommandHasSynopsisOptionsAndExamples() {
    String help = CommandLine.run("help", "status").out();

    assertThat(help)
        .isEqualTo(
            """
            Usage: sluice status [OPTIONS]

            Shows the state of the running daemon: problems first, then VRRP, peers, services and forwarding.

              -o, --output FORM  the output format: table, wide or json (default: table)
              --json             the same as -o json
              --watch[=TIME]     print again on every change, at most once a second or once per TIME
              -h, --help         show the help of this command
              --runtime-dir DIR  the daemon's runtime directory (default: SLUICE_RUNTIME_DIR, or /run/sluice)
              --pid-file FILE    select the daemon that was started with keepalived's option -p FILE

            Examples:
              # Show the state of this director
              sluice status
              # Show all details, and update them when something changes
              sluice status -o wide --watch
            """);
    assertThat(CommandLine.run("status", "--help").out()).isEqualTo(help);
  }

  @Test
  void theHelpAndTheManPageListEveryOption() {
    for (String verb : Subcommands.names()) {
      String help = CommandLine.run("help", verb).out();
      String man = new ManualPages(Map.of()).commandPage(verb).replace("\\-", "-");
      for (String option : publicOptions(verb)) {
        assertThat(help).containsPattern("(?m)^  (-\\S+, )*" + option + "(?![\\w-])");
        assertThat(man).containsPattern("(?m)^\\\\fB(-\\S+, )*" + option + "(?![\\w-])");
      }
    }
  }

  /** ManualTest goes further: it runs those of the reference's examples that change nothing. */
  @Test
  void everyPrintedExampleParses() {
    assertThat(examples("help")).isNotEmpty().allSatisfy(line -> assertThat(error(line)).isEmpty());
    for (String verb : Subcommands.names()) {
      List<String> examples = examples("help", verb);

      assertThat(examples.isEmpty()).as(verb).isEqualTo(WITHOUT_EXAMPLE.contains(verb));
      assertThat(examples).allSatisfy(line -> assertThat(error(line)).isEmpty());
    }
  }

  @Test
  void aFaultyExampleWouldBeFound() {
    assertThat(Stream.of("stats", "status --wide", "drain host web1", "why server", "ipvsadm -A"))
        .allSatisfy(line -> assertThat(error(line)).isPresent());
  }

  @Test
  void theCommandReferenceIsCurrent() throws IOException {
    Path file = Path.of("../../docs/reference/command-reference.md");
    if (Boolean.getBoolean("sluice.golden.update")) {
      Files.writeString(file, ManualPages.commandReference());
    }

    assertThat(Files.readString(file))
        .as("run ./dev docs")
        .isEqualTo(ManualPages.commandReference())
        .contains(Subcommands.names().stream().map(verb -> "\n### " + verb + "\n").toList());
  }

  /** The calls of sluice in the examples of a help page, without the word "sluice". */
  private static List<String> examples(String... helpCommand) {
    String help = CommandLine.run(helpCommand).out().replaceAll(" \\\\\n +", " ");
    int start = help.indexOf("\nExamples:\n");
    return start < 0
        ? List.of()
        : CALL.matcher(help.substring(start)).results().map(m -> m.group(1).strip()).toList();
  }

  private static Optional<String> error(String line) {
    List<String> arguments = new ArrayList<>(List.of(line.split(" ", -1)));
    String verb = arguments.removeFirst();
    if (!Subcommands.names().contains(verb)) {
      return Optional.of("unknown command");
    }
    if (verb.equals("ipvsadm")) {
      return IpvsadmSyntax.error(arguments);
    }
    try {
      ParseResult result =
          SubcommandRunner.spec(verb).commandLine().parseArgs(arguments.toArray(String[]::new));
      for (PositionalParamSpec argument : result.matchedPositionals()) {
        if (argument.completionCandidates() != null) {
          List<String> unknown = new ArrayList<>(argument.originalStringValues());
          argument.completionCandidates().forEach(unknown::remove);
          if (!unknown.isEmpty()) {
            return Optional.of("unknown words " + unknown);
          }
        }
      }
      return Optional.empty();
    } catch (ParameterException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }
}
