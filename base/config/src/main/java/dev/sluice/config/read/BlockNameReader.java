package dev.sluice.config.read;

import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.TextSpan;
import java.util.Collection;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the names of top-level blocks, such as {@code vrrp_instance NAME}, and reports names that
 * are missing or already in use. The keyword tables call it when the parser opens such a block.
 */
public final class BlockNameReader {
  private BlockNameReader() {}

  /**
   * The blocks whose missing name makes keepalived stop reading the file. keepalived skips other
   * unnamed blocks.
   */
  private static final Set<String> FATAL_WITHOUT_NAME =
      Set.of(
          "vrrp_script",
          "vrrp_track_process",
          "track_file",
          "bfd_instance",
          "virtual_server_group");

  /**
   * The blocks that keepalived silently accepts several times under one name. Only the first one is
   * tracked.
   */
  private static final Set<String> DUPLICATES_TOLERATED =
      Set.of("vrrp_script", "vrrp_track_process", "track_file");

  /**
   * Reads the name after a block's keyword and records its position. Returns null, after reporting
   * a diagnostic, if the name is missing or is in {@code taken}.
   */
  public static @Nullable ConfigToken readUniqueName(
      Collection<String> taken, LineArguments args, String block) {
    ConfigToken word = args.poll();
    if (word == null && FATAL_WITHOUT_NAME.contains(block)) {
      args.missing("a name", block + " NAME {");
      return null;
    }
    if (word == null) {
      args.diagnostics()
          .error(
              args.at(),
              "no-name",
              block + " has no name",
              "the block is skipped",
              block + " NAME {");
      return null;
    }
    if (taken.contains(word.text()) && DUPLICATES_TOLERATED.contains(block)) {
      args.takeRemaining();
      args.diagnostics()
          .lint(
              word.at(),
              "duplicate-name",
              block + " '" + word.text() + "' is defined twice",
              "only the first one is tracked",
              "give it a name of its own",
              DiagnosticCollector.firstOccurrenceNote(
                  args.context().positions().get(block + " " + word.text())));
      return null;
    }
    if (taken.contains(word.text())) {
      args.takeRemaining();
      args.diagnostics()
          .error(
              word.at(),
              "duplicate-name",
              block + " '" + word.text() + "' is defined twice",
              "the second one is skipped",
              block.equals("virtual_server_group")
                  ? "for its real servers: virtual_server group " + word.text() + " {"
                  : "give it a name of its own",
              DiagnosticCollector.firstOccurrenceNote(
                  args.context().positions().get(block + " " + word.text())));
      return null;
    }
    args.context()
        .positions()
        .put(block + " " + word.text(), DiagnosticCollector.position(word.at()));
    return word;
  }

  /**
   * Reports that a block is dropped because it lacks a required keyword.
   *
   * @param what the block as the message names it
   */
  public static void reportMissingKeyword(
      ParseContext context, Object builder, TextSpan at, String what, String keyword) {
    context
        .diagnostics()
        .error(
            at,
            "no-" + keyword,
            what + context.hasNo(builder, keyword),
            "it is left out",
            "add a '" + keyword + "' line to this block");
  }
}
