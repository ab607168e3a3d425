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

/** What {@code sluice diff --peer} prints, and its exit status. */
final class DriftText {
  private DriftText() {}

  /** Differences go to the standard output, and peers that cannot be compared to standard error. */
  static void print(DriftAnswer answer, PrintStream out, Consumer<String> complain) {
    for (DriftAnswer.Peer peer : answer.peers()) {
      String name =
          peer.name() == null ? peer.address() : peer.name() + " (" + peer.address() + ")";
      String note = peer.reason() == null ? "" : " (" + peer.reason() + ")";
      switch (peer.result()) {
        case SAME -> out.println(name + " has the same services" + note);
        case DIFFERENT -> out.print(name + " differs" + note + ":\n" + table(peer));
        default -> complain.accept("cannot compare with " + name + ": " + peer.reason());
      }
    }
  }

  private static String table(DriftAnswer.Peer peer) {
    var table = new TextTable("  ");
    table.row("SERVICE", "SETTING", "HERE", "THERE");
    for (DriftAnswer.Difference one : peer.differences()) {
      table.row(
          ObjectNames.label(one.serviceName(), one.service()),
          one.real() == null
              ? one.setting()
              : one.setting() + " " + ObjectNames.label(one.realName(), one.real()),
          Objects.requireNonNullElse(one.here(), "-"),
          Objects.requireNonNullElse(one.there(), "-"));
    }
    return table.text() + (peer.more() ? "  and more\n" : "");
  }

  /** A difference is certain, whatever the other peers say. */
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
