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
            "  1. on one director:  sluice sync-key --add FILE",
            "  2. copy FILE to every director, and reload each",
            "  3. on one director:  sluice sync-key --drop-old FILE",
            "  4. copy FILE to every director, and reload each",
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
              + " are two steps: copy the file to every director in between");
    }
    String done;
    try {
      if (add) {
        KeyChange.add(file);
        done =
            " now has the old and a new key: copy it to every director and reload each;"
                + " then run 'sluice sync-key "
                + DROP_OLD
                + " "
                + file
                + "'";
      } else if (drop) {
        KeyChange.dropOld(file);
        done = " now has only the new key: copy it to every director and reload each";
      } else {
        KeyChange.make(file);
        done = " was created: copy it to every director (scp -p keeps its mode)";
      }
    } catch (KeyFileException e) {
      throw CommandException.failed(String.valueOf(e.getMessage()));
    }
    context.terminal().out().println(file + done);
    return ExitCode.OK;
  }
}
