package dev.sluice.cli.command;

import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Adds the common kinds of options and arguments to a subcommand's picocli declaration. */
public final class Declare {
  private Declare() {}

  /** Adds an option without a value. */
  public static void flag(CommandSpec spec, String name, String description) {
    spec.addOption(OptionSpec.builder(name).type(boolean.class).description(description).build());
  }

  /** Adds an option without a value that also has a short name. */
  public static void flag(CommandSpec spec, String shortName, String name, String description) {
    spec.addOption(
        OptionSpec.builder(shortName, name).type(boolean.class).description(description).build());
  }

  /** Adds an option with one value, which the help calls {@code label}. */
  public static void value(CommandSpec spec, String name, String label, String description) {
    add(spec, OptionSpec.builder(name).type(String.class), label, description);
  }

  /** Adds an option with one value that also has a short name. */
  public static void value(
      CommandSpec spec, String shortName, String name, String label, String description) {
    add(spec, OptionSpec.builder(shortName, name).type(String.class), label, description);
  }

  /** Adds an option that may be repeated, and whose values form a list. */
  public static void values(CommandSpec spec, String name, String label, String description) {
    var option = OptionSpec.builder(name).type(List.class).auxiliaryTypes(String.class);
    add(spec, option, label, description);
  }

  private static void add(
      CommandSpec spec, OptionSpec.Builder option, String label, String description) {
    spec.addOption(option.paramLabel(label).description(description).build());
  }

  /**
   * Adds an argument after those that are already declared.
   *
   * @param arity "1" or "0..1" for a string; "1..*" or "0..*" for a list of all remaining words
   */
  public static void argument(CommandSpec spec, String label, String arity, String description) {
    argument(spec, label, arity, description, null);
  }

  /** Adds an argument for which the shell's completion offers {@code candidates}. */
  public static void argument(
      CommandSpec spec,
      String label,
      String arity,
      String description,
      @Nullable Iterable<String> candidates) {
    boolean list = arity.endsWith("*");
    var argument =
        PositionalParamSpec.builder()
            .index(spec.positionalParameters().size() + (list ? "..*" : ""))
            .arity(arity)
            .required(!arity.startsWith("0"))
            .paramLabel(label)
            .type(list ? List.class : String.class)
            .auxiliaryTypes(String.class)
            .completionCandidates(candidates)
            .description(description);
    spec.addPositional(argument.build());
  }
}
