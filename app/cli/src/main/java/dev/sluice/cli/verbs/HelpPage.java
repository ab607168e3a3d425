package dev.sluice.cli.verbs;

import dev.sluice.cli.command.Verb;
import dev.sluice.cli.text.TextTable;
import java.util.ArrayList;
import java.util.List;

/** The texts of {@code sluice help} and {@code sluice help COMMAND}. */
public final class HelpPage {
  private static final int WIDTH = 100;

  /** A longer option gets a line of its own, so that the descriptions keep their room. */
  private static final int MAX_TERM_WIDTH = 26;

  /** The commands whose first example is also shown in the overview. */
  private static final List<String> COMMON =
      List.of("init", "apply", "status", "why", "drain", "undrain");

  private HelpPage() {}

  /** The overview of all commands. */
  public static String text() {
    var commands = new TextTable("  ");
    for (Verbs.Group group : Verbs.GROUPS) {
      commands.heading("").heading(group.title() + ":");
      for (Verbs.Entry entry : group.entries()) {
        commands.row(CommandDoc.of(entry.name()).nameAndArguments(), entry.summary());
      }
    }
    return """
    sluice is a highly available load balancer for TCP and UDP.

    Usage: sluice COMMAND [ARGUMENTS] [OPTIONS]
           sluice -n -l -D -f FILE    (keepalived's options also work)
    """
        + commands.text()
        + examples(COMMON.stream().map(name -> CommandDoc.of(name).examples().getFirst()).toList())
        + """

        If several daemons run on this machine, select one with --runtime-dir DIR or --pid-file FILE.
        Exit status: 0 success, 1 failure, 2 invalid command line, 3 negative result (see each command).
        'sluice help COMMAND' shows options and examples. 'sluice help problems' lists the problem codes.
        """;
  }

  /** The help of one command. */
  static String of(String name) {
    CommandDoc doc = CommandDoc.of(name);
    List<CommandDoc.Term> terms = new ArrayList<>(doc.terms());
    terms.addAll(CommandDoc.terms(VerbLine.sharedOptions(name)));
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

  private static String terms(List<CommandDoc.Term> terms) {
    int longest =
        terms.stream()
            .mapToInt(term -> term.syntax().length())
            .filter(n -> n <= MAX_TERM_WIDTH)
            .max()
            .orElse(0);
    String indent = " ".repeat(longest + 4);
    var text = new StringBuilder();
    for (CommandDoc.Term term : terms) {
      text.append("  ").append(term.syntax());
      int gap = longest - term.syntax().length();
      text.append(gap < 0 ? "\n" + indent : " ".repeat(gap + 2));
      text.append(String.join("\n" + indent, wrap(term.meaning(), " ", WIDTH - indent.length())));
      text.append('\n');
    }
    return text.toString();
  }

  private static String examples(List<Verb.Example> examples) {
    return examples.isEmpty() ? "" : "\nExamples:\n" + exampleLines(examples, WIDTH - 2).indent(2);
  }

  /** The examples as shell text. A long command continues on the next line, before an option. */
  static String exampleLines(List<Verb.Example> examples, int width) {
    var text = new StringBuilder();
    for (Verb.Example example : examples) {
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
