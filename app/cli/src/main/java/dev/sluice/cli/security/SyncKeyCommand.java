package dev.sluice.cli.security;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.sync.key.KeyFileException;
import dev.sluice.sync.key.KeyRotation;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice sync-key FILE}, which creates or rotates the shared key with which
 * directors authenticate each other for connection sync. A rotation has two steps, {@code --add}
 * and {@code --drop-old}, and all directors must get the file after each step. The subcommand
 * changes only the local file.
 */
public final class SyncKeyCommand implements Subcommand {
  private static final String ADD = "--add";
  private static final String DROP_OLD = "--drop-old";
  private static final String DISTRIBUTION_HINT =
      "'sluice apply /etc/sluice/sluice.conf --all' sends it to the directors of a cluster block;"
          + " copy it to any others and reload each";

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Creates the key file with which directors authenticate each other for"
                + " connection sync. The line 'key FILE' in the cluster or connection_sync block"
                + " names the file. Every director needs the same file, and the key never"
                + " expires.",
            "'apply --all' copies the file to the directors of a cluster block. For any"
                + " other director, copy the file yourself and reload.")
        .footer(
            "The file is in PKCS #12 format with the password 'sluice', so only its file"
                + " mode protects it.");
    Declare.argument(spec, "FILE", "1", "the key file, such as /etc/sluice/sync.key");
    Declare.flag(spec, ADD, "add a new key and keep the old one");
    Declare.flag(spec, DROP_OLD, "remove the old key");
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Create a key", "sluice sync-key /etc/sluice/sync.key"),
        new Example(
            "Rotate the key without interrupting connection sync",
            "sluice sync-key --add /etc/sluice/sync.key",
            "sluice apply /etc/sluice/sluice.conf --all",
            "sluice sync-key --drop-old /etc/sluice/sync.key",
            "sluice apply /etc/sluice/sluice.conf --all"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    Path file = OptionParsers.path("sync-key", line.matchedPositionalValue(0, ""));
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
    try (var _ = DaemonUser.at(file)) {
      if (add) {
        KeyRotation.add(file);
        done =
            " now has the old and a new key: "
                + DISTRIBUTION_HINT
                + "; then run 'sluice sync-key "
                + DROP_OLD
                + " "
                + file
                + "'";
      } else if (drop) {
        KeyRotation.dropOld(file);
        done = " now has only the new key: " + DISTRIBUTION_HINT;
      } else {
        KeyRotation.create(file);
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
