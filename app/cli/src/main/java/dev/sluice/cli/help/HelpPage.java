package dev.sluice.cli.help;

import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.text.TextTable;
import java.util.ArrayList;
import java.util.List;

/**
 * Renders the terminal help: the overview that {@code sluice help} prints, and the page of one
 * subcommand for {@code sluice help COMMAND} and {@code --help}. The content comes from {@link
 * Subcommands} and {@link SubcommandDocumentation}.
 */
public final class HelpPage {
  private static final int WIDTH = 100;

  /**
   * The maximum width of the option column. A longer option gets a line of its own, so that the
   * descriptions stay wide enough.
   */
  private static final int MAX_TERM_WIDTH = 26;

  /** The commands whose first example is also shown in the overview. */
  private static final List<String> OVERVIEW_EXAMPLE_COMMANDS =
      List.of("init", "apply", "status", "why", "drain", "undrain");

  private HelpPage() {}

  /** Returns the overview of all subcommands. */
  public static String overview() {
    var commands = new TextTable("  ");
    for (Subcommands.Group group : Subcommands.GROUPS) {
      commands.heading("").heading(group.title() + ":");
      for (Subcommands.Entry entry : group.entries()) {
        commands.row(SubcommandDocumentation.of(entry.name()).nameAndArguments(), entry.summary());
      }
    }
    return """
    sluice is a highly available load balancer for TCP and UDP.

    Usage: sluice COMMAND [ARGUMENTS] [OPTIONS]
           sluice -n -l -D -f FILE    (keepalived's options also work)
    """
        + commands.text()
        + examples(
            OVERVIEW_EXAMPLE_COMMANDS.stream()
                .map(name -> SubcommandDocumentation.of(name).examples().getFirst())
                .toList())
        + """

        If several daemons run on this machine, select one with --runtime-dir DIR or --pid-file FILE.
        Exit status: 0 success, 1 failure, 2 invalid command line, 3 negative result (see each command).
        'sluice help COMMAND' shows options and examples. 'sluice help problems' lists the problem codes.
        """;
  }

  /** Returns the help page of one subcommand. */
  static String of(String name) {
    SubcommandDocumentation doc = SubcommandDocumentation.of(name);
    List<SubcommandDocumentation.Term> terms = new ArrayList<>(doc.terms());
    terms.addAll(SubcommandDocumentation.terms(SubcommandRunner.sharedOptions(name)));
    return "Usage: "
        + doc.synopsis()
        + "\n"
        + paragraphs(doc.description())
        + "\n"
        + terms(terms)
        + paragraphs(doc.notes())
        + examples(doc.examples());
  }

  private static String paragraphs(List<String> paragraphs) {
    var text = new StringBuilder();
    for (String paragraph : paragraphs) {
      text.append('\n').append(String.join("\n", wrap(paragraph, " ", WIDTH))).append('\n');
    }
    return text.toString();
  }

  private static String terms(List<SubcommandDocumentation.Term> terms) {
    int termWidth =
        terms.stream()
            .mapToInt(term -> term.syntax().length())
            .filter(n -> n <= MAX_TERM_WIDTH)
            .max()
            .orElse(0);
    String indent = " ".repeat(termWidth + 4);
    var text = new StringBuilder();
    for (SubcommandDocumentation.Term term : terms) {
      text.append("  ").append(term.syntax());
      int gap = termWidth - term.syntax().length();
      text.append(gap < 0 ? "\n" + indent : " ".repeat(gap + 2));
      text.append(String.join("\n" + indent, wrap(term.meaning(), " ", WIDTH - indent.length())));
      text.append('\n');
    }
    return text.toString();
  }

  private static String examples(List<Subcommand.Example> examples) {
    return examples.isEmpty() ? "" : "\nExamples:\n" + exampleLines(examples, WIDTH - 2).indent(2);
  }

  /**
   * Formats examples as shell text. A long command is broken before an option and continues on the
   * next line.
   */
  static String exampleLines(List<Subcommand.Example> examples, int width) {
    var text = new StringBuilder();
    for (Subcommand.Example example : examples) {
      wrap(example.purpose(), " ", width - 2).forEach(line -> text.append("# " + line + "\n"));
      for (String command : example.commands()) {
        text.append(String.join(" \\\n  ", wrap(command, " (?=--)", width - 4))).append('\n');
      }
    }
    return text.toString();
  }

  /** Breaks a text into lines at the spaces that {@code breakPattern} matches. */
  private static List<String> wrap(String text, String breakPattern, int width) {
    List<String> lines = new ArrayList<>();
    for (String part : text.split(breakPattern, -1)) {
      if (lines.isEmpty() || lines.getLast().length() + 1 + part.length() > width) {
        lines.add(part);
      } else {
        lines.add(lines.removeLast() + " " + part);
      }
    }
    return lines;
  }
}
