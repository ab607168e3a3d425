package dev.sluice.cli.config;

import dev.sluice.api.ExitCode;
import dev.sluice.api.config.DriftAnswer;
import dev.sluice.api.config.DriftState;
import dev.sluice.cli.text.TextTable;
import dev.sluice.linux.ObjectNames;
import java.io.PrintStream;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Formats the result of {@code sluice diff --peer}, and derives the exit status. The result lists
 * the drift: the differences between this director's services and those of each peer.
 */
final class PeerDiffFormatter {
  private PeerDiffFormatter() {}

  /**
   * Prints the differences to {@code out}, and reports peers that cannot be compared to {@code
   * printError}.
   */
  static void print(DriftAnswer answer, PrintStream out, Consumer<String> printError) {
    for (DriftAnswer.Peer peer : answer.peers()) {
      String name =
          peer.name() == null ? peer.address() : peer.name() + " (" + peer.address() + ")";
      String note = peer.reason() == null ? "" : " (" + peer.reason() + ")";
      switch (peer.result()) {
        case SAME -> out.println(name + " has the same services" + note);
        case DIFFERENT -> out.print(name + " differs" + note + ":\n" + table(peer));
        default -> printError.accept("cannot compare with " + name + ": " + peer.reason());
      }
    }
  }

  private static String table(DriftAnswer.Peer peer) {
    var table = new TextTable("  ");
    table.row("SERVICE", "SETTING", "HERE", "THERE");
    for (DriftAnswer.Difference difference : peer.differences()) {
      table.row(
          ObjectNames.label(difference.serviceName(), difference.service()),
          difference.real() == null
              ? difference.setting()
              : difference.setting()
                  + " "
                  + ObjectNames.label(difference.realName(), difference.real()),
          Objects.requireNonNullElse(difference.here(), "-"),
          Objects.requireNonNullElse(difference.there(), "-"));
    }
    return table.text() + (peer.more() ? "  and more\n" : "");
  }

  /**
   * Returns the exit status. One peer that differs decides it, even if other peers cannot be
   * compared.
   */
  static int exitStatus(DriftAnswer answer) {
    List<DriftState> results = answer.peers().stream().map(DriftAnswer.Peer::result).toList();
    if (results.contains(DriftState.DIFFERENT)) {
      return ExitCode.NO;
    }
    return !results.isEmpty() && results.stream().allMatch(result -> result == DriftState.SAME)
        ? ExitCode.OK
        : ExitCode.FAILED;
  }
}
