package dev.sluice.cli.command;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * The output format of a subcommand, selected by {@code -o table|wide|json} or by {@code --json}.
 * {@code WIDE} is the table with more detail.
 */
public enum OutputFormat {
  TABLE,
  WIDE,
  JSON;

  /** Declares both options. */
  public static void declare(CommandSpec spec) {
    spec.addOption(
        OptionSpec.builder("-o", "--output")
            .type(String.class)
            .paramLabel("FORM")
            .description("the output format: table, wide or json (default: table)")
            .build());
    spec.addOption(
        OptionSpec.builder("--json")
            .type(boolean.class)
            .description("the same as -o json")
            .build());
  }

  /** Returns the format that the command line selects. */
  public static OutputFormat of(ParseResult line) {
    if (line.hasMatchedOption("--json")) {
      return JSON;
    }
    String word = line.matchedOptionValue("-o", "table");
    return switch (word) {
      case "table" -> TABLE;
      case "wide" -> WIDE;
      case "json" -> JSON;
      default -> throw CommandException.usage("-o '" + word + "': expected table, wide or json");
    };
  }
}
