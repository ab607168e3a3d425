package dev.sluice.cli.config;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.HistoryAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.text.TextTable;
import dev.sluice.daemon.history.AcceptedConfigStore;
import dev.sluice.daemon.history.ConfigEdit;
import dev.sluice.daemon.process.RuntimeDirCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code sluice history}, which lists the {@link AcceptedConfigStore}. */
public final class HistoryCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Lists the configurations that this director has accepted, the newest first, and marks"
                + " the active one with a star. 'sluice rollback ID' restores one of them. Each"
                + " director has its own IDs.");
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(new Example("See who has changed what, and when", "sluice history"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    OutputFormat output = OutputFormat.of(line);
    Map<String, String> active = activeFiles(context);
    var store = new AcceptedConfigStore(context.runtime());
    List<StoredRevision> all;
    try (var _ = RuntimeDirCheck.actAsDaemon(context.runtime())) {
      all = store.all().toList();
    }
    if (all.isEmpty()) {
      throw CommandException.failed(
          "this user finds no configuration in "
              + store.folder()
              + "; only root and the daemon's user may read them");
    }
    List<HistoryAnswer.Entry> entries = new ArrayList<>();
    for (StoredRevision revision : all) {
      entries.add(
          new HistoryAnswer.Entry(
              revision.number(),
              entries.isEmpty() && revision.matches(active),
              revision.millis() == 0 ? null : revision.time().toString(),
              revision.author().isEmpty() ? null : revision.author(),
              revision.source(),
              summarize(
                  revision,
                  all.stream()
                      .filter(other -> other.number() == revision.parent())
                      .findAny()
                      .orElse(null))));
    }
    if (output == OutputFormat.JSON) {
      context.terminal().out().println(ApiJson.toJson(new HistoryAnswer(entries)));
      return ExitCode.OK;
    }
    var table = new TextTable("").row("ID", "TIME", "AUTHOR", "SUMMARY");
    for (HistoryAnswer.Entry entry : entries) {
      table.row(
          entry.id() + (entry.active() ? " *" : ""),
          Objects.requireNonNullElse(entry.at(), "-"),
          Objects.requireNonNullElse(entry.author(), "-"),
          entry.summary()
              + (output == OutputFormat.WIDE && !entry.source().isEmpty()
                  ? " (from " + entry.source() + ")"
                  : ""));
    }
    context.terminal().out().print(table.text());
    return ExitCode.OK;
  }

  private static Map<String, String> activeFiles(Context context) {
    try {
      RunningFiles running =
          DaemonClient.request(context.runtime(), new Request.ListFiles(), RunningFiles.class);
      if (running.trial() != RunningFiles.Trial.NONE) {
        context
            .terminal()
            .err()
            .println("note: a configuration is on trial, and is listed when it is confirmed");
      }
      return running.checksums();
    } catch (CommandException e) {
      // The history also helps while the daemon does not start.
      context.terminal().err().println("note: " + e.getMessage());
      return Map.of();
    }
  }

  private static String summarize(StoredRevision revision, @Nullable StoredRevision parent) {
    List<String> parts = new ArrayList<>();
    if (parent != null) {
      boolean partial = parent.lacksIncludes() || revision.lacksIncludes();
      List<ConfigEdit> edits =
          ConfigEdit.between(parent.files(), revision.files()).stream()
              .filter(edit -> !partial || edit.file().isEmpty())
              .toList();
      if (!edits.isEmpty()) {
        parts.add(ConfigEdit.describe(edits));
      }
    }
    revision
        .copies()
        .forEach(copy -> parts.add((copy.after() == null ? "removed " : "copied ") + copy.name()));
    String changes =
        !parts.isEmpty()
            ? String.join("; ", parts)
            : parent == null
                ? "no earlier configuration is stored"
                : "no setting of this director has changed";
    String target = Candidate.isRollback(revision.source()) ? " to " + revision.source() : "";
    return (revision.isRollback() ? "rollback" + target + ": " : "") + changes;
  }
}
