package dev.sluice.cli.command;

import dev.sluice.api.command.CommandException;
import picocli.CommandLine.Model.CommandSpec;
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
    Declare.value(
        spec, "-o", "--output", "FORM", "the output format: table, wide or json (default: table)");
    Declare.flag(spec, "--json", "the same as -o json");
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
