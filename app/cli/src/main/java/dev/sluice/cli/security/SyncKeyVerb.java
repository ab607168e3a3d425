package dev.sluice.cli.security;

import dev.sluice.api.ExitCode;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.RunSettings;
import dev.sluice.cli.command.Verb;
import dev.sluice.sync.key.KeyChange;
import dev.sluice.sync.key.KeyFileException;
import java.nio.file.Path;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice sync-key FILE}: the key by which directors know each other. */
public final class SyncKeyVerb implements Verb {
  private static final String ADD = "--add";
  private static final String DROP_OLD = "--drop-old";
  private static final String SPREAD =
      "'sluice apply /etc/sluice/sluice.conf --all' sends it to the directors of a cluster block;"
          + " copy it to any others and reload each";

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Creates the key file with which directors authenticate each other for"
                + " connection sync ('key FILE' in the connection_sync block). Copy the same"
                + " file to every director. It never expires.")
        .footer(
            "",
            "To rotate the key without interrupting connection sync:",
            "  1. sluice sync-key --add FILE",
            "  2. sluice apply /etc/sluice/sluice.conf --all",
            "  3. sluice sync-key --drop-old FILE",
            "  4. sluice apply /etc/sluice/sluice.conf --all",
            "Directors outside the cluster block need a copy of FILE and a reload instead of"
                + " steps 2 and 4.",
            "",
            "The file is PKCS #12 with the password 'sluice'; only its file mode protects it.");
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0")
            .arity("1")
            .required(true)
            .paramLabel("FILE")
            .type(String.class)
            .description("the key file, such as /etc/sluice/sync.key")
            .build());
    spec.addOption(
        OptionSpec.builder(ADD)
            .type(boolean.class)
            .description("add a new key and keep the old one")
            .build());
    spec.addOption(
        OptionSpec.builder(DROP_OLD).type(boolean.class).description("remove the old key").build());
  }

  @Override
  public int run(ParseResult line, Context context) {
    Path file = RunSettings.path("sync-key", line.matchedPositionalValue(0, ""));
    boolean add = line.hasMatchedOption(ADD);
    boolean drop = line.hasMatchedOption(DROP_OLD);
    if (add && drop) {
      throw CommandException.usage(
          "sync-key: "
              + ADD
              + " and "
              + DROP_OLD
              + " are two steps: every director has to get the file in between");
    }
    String done;
    try {
      if (add) {
        KeyChange.add(file);
        done =
            " now has the old and a new key: "
                + SPREAD
                + "; then run 'sluice sync-key "
                + DROP_OLD
                + " "
                + file
                + "'";
      } else if (drop) {
        KeyChange.dropOld(file);
        done = " now has only the new key: " + SPREAD;
      } else {
        KeyChange.make(file);
        done =
            " was created: copy it to every director ('sluice apply --all' does; scp -p keeps its mode)";
      }
    } catch (KeyFileException e) {
      throw CommandException.failed(String.valueOf(e.getMessage()));
    }
    context.terminal().out().println(file + done);
    return ExitCode.OK;
  }
}
