package dev.sluice.config.read;

import dev.sluice.config.table.Args;
import dev.sluice.config.table.Context;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import java.util.Collection;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The names of blocks at the outermost level, each of which is given once. */
public final class BlockNames {
  private BlockNames() {}

  /** keepalived stops reading where one of these has no name; the others it skips. */
  private static final Set<String> DEADLY_WITHOUT_NAME =
      Set.of(
          "vrrp_script",
          "vrrp_track_process",
          "track_file",
          "bfd_instance",
          "virtual_server_group");

  /** keepalived takes several of one name without a message, and only the first is tracked. */
  private static final Set<String> SEVERAL =
      Set.of("vrrp_script", "vrrp_track_process", "track_file");

  /** The name behind a block's keyword; null when it is missing or taken. */
  public static @Nullable Word claim(Collection<String> taken, Args args, String block) {
    Word word = args.poll();
    if (word == null && DEADLY_WITHOUT_NAME.contains(block)) {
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
    if (taken.contains(word.text()) && SEVERAL.contains(block)) {
      args.rest();
      args.diagnostics()
          .lint(
              word.at(),
              "duplicate-name",
              block + " '" + word.text() + "' is defined twice",
              "only the first one is tracked",
              "give it a name of its own",
              Diagnostics.first(args.context().positions().get(block + " " + word.text())));
      return null;
    }
    if (taken.contains(word.text())) {
      args.rest();
      args.diagnostics()
          .error(
              word.at(),
              "duplicate-name",
              block + " '" + word.text() + "' is defined twice",
              "the second one is skipped",
              block.equals("virtual_server_group")
                  ? "for its real servers: virtual_server group " + word.text() + " {"
                  : "give it a name of its own",
              Diagnostics.first(args.context().positions().get(block + " " + word.text())));
      return null;
    }
    args.context().positions().put(block + " " + word.text(), Diagnostics.position(word.at()));
    return word;
  }

  /** Reports that a block lacks the line without which it means nothing. */
  public static void leftOut(
      Context context, Object builder, TextSpan at, String what, String keyword) {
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
