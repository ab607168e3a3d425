package dev.sluice.cli.text;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Plane;
import dev.sluice.api.status.StatusReport.Symptom;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** The section <i>Trouble</i> of {@code status} and {@code why}. */
public final class TroubleText {
  /** The most entries that are shown: the state of VRRP comes below. */
  private static final int MOST = 10;

  private static final Map<Subject.Kind, String> WHY_KINDS =
      Map.of(
          Subject.Kind.SERVICE,
          "service",
          Subject.Kind.ADDRESS,
          "vip",
          Subject.Kind.INSTANCE,
          "instance");

  private TroubleText() {}

  /**
   * The problems, worst first; empty when nothing is wrong.
   *
   * <pre>
   *   CRITICAL service_down for 41s
   *       192.0.2.10:80/tcp is down: …
   *       remedy    …
   * </pre>
   *
   * @param all neither folded nor cut off
   */
  public static String of(StatusReport report, Instant now, boolean all, ShownRemedies remedies) {
    List<ProblemEntry> entries = ProblemEntry.of(report, all);
    if (entries.isEmpty()) {
      return "";
    }
    List<ProblemEntry> shown = all ? entries : entries.stream().limit(MOST).toList();
    var out = new StringBuilder();
    for (ProblemEntry entry : shown) {
      out.append("  ").append(entry.heading(now)).append('\n');
      out.append("      ").append(entry.group().line()).append('\n');
      out.append(
          remedyLine(
              remedies.once(entry.problem().remedy(), entry.problem().code() + entry.where())));
    }
    long hidden = report.problems().size() - shown.stream().filter(e -> e.peer() == null).count();
    if (hidden > 0) {
      out.append("  " + hidden + " not shown: sluice status -o wide\n");
    }
    return out.append(details(entries.getFirst())).toString();
  }

  /** The commands that say more about an entry. */
  private static String details(ProblemEntry entry) {
    Subject subject = entry.problem().subject();
    // Their subjects are a listener, and an instance with a sender: 'why' knows neither.
    boolean unknownToWhy =
        entry.problem().is(ProblemCode.API_FAILED)
            || entry.problem().is(ProblemCode.ADVERT_DROPPED);
    String kind = unknownToWhy ? null : WHY_KINDS.get(subject.kind());
    return "  details"
        + entry.where()
        + ": sluice help "
        + entry.problem().code()
        + (kind == null ? "" : "; sluice why " + kind + " " + quoted(subject.id()))
        + "\n";
  }

  private static String quoted(String word) {
    return word.matches("[\\w.:/-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  /** The line below a fact. */
  public static String remedyLine(String remedy) {
    return "      remedy    " + remedy + "\n";
  }

  /** A paragraph for each, with all that is known. */
  public static String paragraphs(List<Symptom> signs, String indent, ShownRemedies remedies) {
    var text = new StringBuilder();
    signs.forEach(sign -> text.append(paragraph(sign, indent, remedies)));
    return text.toString();
  }

  private static String paragraph(Symptom sign, String indent, ShownRemedies remedies) {

    var table = new TextTable(" ".repeat(indent.length() + 4));
    table.row("probably", sign.likely());
    table.row("proof", sign.proof());
    table.row("remedy", remedies.once(sign.remedy(), sign.subject()));
    if (!sign.otherwise().isEmpty()) {
      table.row("or", remedies.once(sign.otherwise(), sign.subject()));
    }
    return indent + sign.subject() + ": " + sign.fact() + "\n" + table.text();
  }

  /** Whether no service gets any packet to its servers, though it should. */
  public static boolean forwardsNothing(Plane plane) {
    return plane.failed() && plane.kind() == PlaneType.NONE;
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
          case BEHIND_ROUTER -> "behind a router; ";
          case RETURNING -> "sends packets back to the director; ";
          case NO_PORT -> "no free source port for full NAT; ";
          case REFUSED -> "refuses clients; ";
          // That of a service without any says it for all.
          default -> sign.nobody() ? "" : "its clients are not served; ";
        };
      }
    }
    return "";
  }
}
