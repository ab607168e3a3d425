package dev.sluice.cli.verbs;

import dev.sluice.cli.command.Verb;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** The documentation of one command, read from the declaration that also parses its arguments. */
record CommandDoc(String name, CommandSpec spec, List<Verb.Example> examples) {
  /** An argument or an option, with its description. */
  record Term(String syntax, String meaning) {}

  /** The command's own declaration, without the options that all commands share. */
  static CommandDoc of(String name) {
    Verb verb = Objects.requireNonNull(Verbs.create(name));
    CommandSpec spec = CommandSpec.create();
    verb.declare(spec);
    return new CommandDoc(name, spec, verb.examples());
  }

  String summary() {
    return Verbs.entry(name).orElseThrow().summary();
  }

  /** The name and the arguments, such as {@code drain KIND [NAME]}. */
  String nameAndArguments() {
    return Stream.concat(
            Stream.of(name), spec.positionalParameters().stream().map(CommandDoc::syntax))
        .collect(Collectors.joining(" "));
  }

  String synopsis() {
    return "sluice " + nameAndArguments() + (spec.options().isEmpty() ? "" : " [OPTIONS]");
  }

  /** The paragraphs that come before the options. */
  List<String> description() {
    return List.of(spec.usageMessage().description());
  }

  /** The paragraphs that come after the options. */
  List<String> notes() {
    return List.of(spec.usageMessage().footer());
  }

  /** The arguments, followed by the options. */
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

  /** The description as plain text; picocli treats it as a format string. */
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
