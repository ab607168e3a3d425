package dev.sluice.cli.text;

import dev.sluice.api.Remedy;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Plane;
import dev.sluice.api.status.StatusReport.Symptom;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The section <i>Trouble</i> of {@code status} and {@code why}. */
public final class TroubleText {
  /** The most signs, and the most warnings, that are shown: the state of VRRP comes below. */
  private static final int MOST = 30;

  private TroubleText() {}

  /**
   * The section that comes first; nothing when nothing is wrong.
   *
   * <pre>
   * Trouble
   *   192.0.2.10:80/tcp: 8 of 8 connections in the last 9 s were never completed
   *       probably  …
   *       remedy    …
   * </pre>
   */
  public static void write(StatusReport report, StringBuilder out) {
    String title = "\nTrouble\n";
    List<Symptom> signs = report.signs();
    int shown = 0;
    for (Symptom sign : signs) {
      if (shown++ < MOST) {
        out.append(title).append(paragraph(sign, "  ", false));
        title = "";
      }
    }
    if (shown > 0) {
      String vip = signs.getFirst().vip();
      out.append("  ")
          .append(shown > MOST ? "and " + (shown - MOST) + " more; " : "")
          .append("evidence and other fixes: sluice why ")
          .append(signs.getFirst().service() == null ? "vip " : "service ")
          .append(vip == null ? "ADDRESS" : vip)
          .append('\n');
    }
    shown = 0;
    for (String warning : unexplained(report)) {
      if (shown++ < MOST) {
        out.append(title).append("  ").append(onTwoLines(warning)).append('\n');
        title = "";
      }
    }
    if (shown > MOST) {
      out.append("  and " + (shown - MOST) + " more: see sluice status --json\n");
    }
  }

  /** The warnings that do not just repeat a sign. */
  public static List<String> unexplained(StatusReport report) {
    // Both may be ten thousand.
    Set<String> told = new HashSet<>();
    Set<String> remedies = new HashSet<>();
    for (Symptom sign : report.signs()) {
      told.add(sign.fact());
      remedies.add(sign.remedy());
    }
    return report
        .trouble()
        .filter(warning -> {
          // "SUBJECT: FACT. Probably …"
          int fact = warning.indexOf(": ") + 2;
          int end = warning.indexOf(". Probably ", fact);
          return end < 0
              ? Remedy.in(warning).filter(remedies::contains).isEmpty()
              : !told.contains(warning.substring(fact, end));
        })
        .toList();
  }

  public static String onTwoLines(String warning) {
    return Remedy.cut(warning) + Remedy.in(warning).map(r -> "\n      remedy    " + r).orElse("");
  }

  /** A paragraph for each, with all that is known. */
  public static String paragraphs(List<Symptom> signs, String indent) {
    var text = new StringBuilder();
    signs.forEach(sign -> text.append(paragraph(sign, indent, true)));
    return text.toString();
  }

  private static String paragraph(Symptom sign, String indent, boolean all) {

    var table = new TextTable(" ".repeat(indent.length() + 4));
    table.row("probably", sign.likely());
    if (all) {
      table.row("proof", sign.proof());
    }
    table.row("remedy", sign.remedy());
    if (all && !sign.otherwise().isEmpty()) {
      table.row("or", sign.otherwise());
    }
    return indent + sign.subject() + ": " + sign.fact() + "\n" + table.text();
  }

  /** Whether no service gets any packet to its servers, though it should. */
  public static boolean forwardsNothing(Plane plane) {
    return plane.failed() && plane.kind().equals("none");
  }

  /** Behind a service's state; empty: as far as is known it serves. */
  public static String ofService(List<Symptom> signs) {
    if (signs.stream().anyMatch(Symptom::nobody)) {
      return ", clients not served";
    }
    return signs.stream().anyMatch(s -> s.service() == null) ? ", clients go elsewhere" : "";
  }

  /** Before a server's checks; empty: nothing. */
  public static String ofReal(List<Symptom> signs, String real) {
    for (Symptom sign : signs) {
      if (sign.reals().contains(real)) {
        return switch (sign.kind()) {
          case "behind_router" -> "behind a router; ";
          case "returning" -> "sends packets back to the director; ";
          case "no_port" -> "no free local port to it; ";
          case "refused" -> "refuses clients; ";
          // That of a service without any says it for all.
          default -> sign.nobody() ? "" : "its clients are not served; ";
        };
      }
    }
    return "";
  }
}
