package dev.sluice.cli.help;

import dev.sluice.cli.command.Subcommand;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * The documentation of one subcommand: its synopsis, description, options and examples. It is read
 * from the same picocli declaration that parses the arguments, so the two always agree. {@link
 * HelpPage} and {@link ManualPages} render it.
 */
record SubcommandDocumentation(String name, CommandSpec spec, List<Subcommand.Example> examples) {
  /** An argument or an option, with its description. */
  record Term(String syntax, String meaning) {}

  /**
   * Returns the documentation of the named subcommand, without the options that all subcommands
   * share.
   */
  static SubcommandDocumentation of(String name) {
    Subcommand subcommand = Objects.requireNonNull(Subcommands.create(name));
    CommandSpec spec = CommandSpec.create();
    subcommand.declare(spec);
    return new SubcommandDocumentation(name, spec, subcommand.examples());
  }

  String summary() {
    return Subcommands.entry(name).orElseThrow().summary();
  }

  /** Returns the subcommand's name followed by its arguments, such as {@code drain KIND [NAME]}. */
  String nameAndArguments() {
    return Stream.concat(
            Stream.of(name),
            spec.positionalParameters().stream().map(SubcommandDocumentation::syntax))
        .collect(Collectors.joining(" "));
  }

  String synopsis() {
    return "sluice " + nameAndArguments() + (spec.options().isEmpty() ? "" : " [OPTIONS]");
  }

  /** Returns the paragraphs that come before the options. */
  List<String> description() {
    return List.of(spec.usageMessage().description());
  }

  /** Returns the paragraphs that come after the options. */
  List<String> notes() {
    return List.of(spec.usageMessage().footer());
  }

  /** Returns the positional arguments, followed by the visible options. */
  List<Term> terms() {
    return Stream.concat(
            spec.positionalParameters().stream().map(p -> new Term(p.paramLabel(), meaning(p))),
            terms(spec.options()).stream())
        .toList();
  }

  static List<Term> terms(List<OptionSpec> options) {
    return options.stream()
        .filter(o -> !o.hidden())
        .map(o -> new Term(syntax(o), meaning(o)))
        .toList();
  }

  /**
   * Returns an argument's description as plain text. The declaration doubles percent signs, because
   * picocli treats it as a format string.
   */
  static String meaning(ArgSpec argument) {
    return String.join(" ", argument.description()).replace("%%", "%");
  }

  private static String syntax(PositionalParamSpec argument) {
    String label = argument.paramLabel() + (argument.arity().max() > 1 ? "..." : "");
    return argument.arity().min() == 0 ? "[" + label + "]" : label;
  }

  private static String syntax(OptionSpec option) {
    String names = String.join(", ", option.names());
    if (option.arity().max() == 0) {
      return names;
    }
    String label = option.paramLabel();
    return names + (option.arity().min() == 0 ? "[=" + label + "]" : " " + label);
  }
}
