package dev.sluice.daemon.reload;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.diff.ConfigurationChanges;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.pem.SslProblem;
import dev.sluice.linux.Diagnosis;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a reload is refused. At start we run everything that keepalived would run. A
 * running daemon has something to lose: it also refuses a file whose structure is broken, because a
 * missing brace may silently drop half of the services, and one that would remove everything that
 * runs, because it is probably still being written. An error must not remove anything that runs.
 */
public final class ReloadRule {
  private static final Set<String> BROKEN_STRUCTURE =
      Set.of(
          "missing-close-brace",
          "missing-open-brace",
          "extra-brace",
          "unexpected-brace",
          "unmatched-quote",
          "missing-parameter",
          "include-unreadable",
          "line-too-long",
          "nul-byte",
          "expansion-too-long",
          "expansion-too-deep",
          "too-many-lines",
          "unreadable-file");

  /** Diagnostics of an include without a file, or with an empty one, as a full disk leaves it. */
  private static final Set<String> EMPTY_INCLUDES = Set.of("include-no-match", "include-empty");

  /** Lines of the file that name a script. */
  private static final Pattern SCRIPT =
      Pattern.compile("(vrrp_script|track_script|notify|quorum_|MISC_CHECK).*");

  private ReloadRule() {}

  /**
   * The amount of work of a configuration.
   *
   * @param instances VRRP instances
   * @param services virtual servers
   * @param statics static addresses, routes and rules
   */
  private record Work(int instances, int services, int statics) {
    static Work of(Configuration c, boolean vrrp, boolean checkers) {
      StaticObjects s = c.statics();
      return new Work(
          vrrp ? c.vrrpInstances().size() : 0,
          checkers
              ? c.virtualServers().size()
                  + c.selectedServices().size()
                  + (c.kubernetes() == null ? 0 : 1)
              : 0,
          vrrp ? s.addresses().size() + s.routes().size() + s.rules().size() : 0);
    }

    boolean none() {
      return instances == 0 && services == 0 && statics == 0;
    }

    String words() {
      String words = number(instances, "VRRP instance");
      words += (words.isEmpty() || services == 0 ? "" : " and ") + number(services, "service");
      return words.isEmpty() ? number(statics, "static object") : words;
    }

    private static String number(int n, String what) {
      return n == 0 ? "" : n + " " + what + (n == 1 ? "" : "s");
    }
  }

  /** Whether a diagnostic may cost more than the line that it is about. */
  static boolean breaksStructure(Diagnostic d) {
    return BROKEN_STRUCTURE.contains(d.code());
  }

  /** Why this configuration must not replace any running one; null: it may. */
  public static @Nullable String refusal(LoadResult loaded) {
    for (Diagnostic d : loaded.diagnostics()) {
      if (breaksStructure(d)) {
        return place(d) + d.message();
      }
    }
    if (!loaded.verdict().startable()) {
      return loaded.diagnostics().stream()
          .filter(d -> d.severity().compareTo(Diagnostic.Severity.ERROR) >= 0)
          .max(Comparator.comparing(Diagnostic::severity))
          .map(d -> place(d) + d.message())
          .orElse("it cannot be run");
    }
    return null;
  }

  /**
   * Why this configuration would remove something, probably by mistake: everything that runs; or
   * anything, if the file has a new error, or an {@code include} that newly finds nothing. The line
   * {@code allow_empty_reload} permits that; but not a service that the kernel's IPVS cannot serve.
   *
   * @param vrrp whether instances run at all
   * @param checkers whether services do
   * @param verb whose {@code --force} permits it: {@code reload}, {@code apply}
   * @return null: nothing is lost, or only parts that were removed on purpose
   */
  static @Nullable Diagnosis loss(
      LoadResult running, LoadResult next, boolean vrrp, boolean checkers, String verb) {
    List<Diagnostic> news = news(running, next);
    Diagnostic unserved = first(news, d -> d.code().equals(LoadResult.UNSERVED_BY_IPVS));
    if (unserved != null && checkers) {
      return new Diagnosis(
          place(unserved) + unserved.message() + ": nobody would be served",
          unserved.remedy() + "; if that is intended, " + ReloadAnswer.forceCommand(verb));
    }
    Diagnostic regex = first(news, d -> d.code().equals(LoadResult.INVALID_REGEX));
    if (regex != null && checkers) {
      return new Diagnosis(
          place(regex) + regex.message() + ", and its servers would go down", remedy(regex, verb));
    }
    if (next.configuration().global().files().reload().allowEmpty()) {
      return null;
    }
    List<Diagnostic> scripts = next.scriptsNotRun();
    Diagnostic error = first(news, d -> !scripts.contains(d));
    Diagnostic script = first(news, scripts::contains);
    String cause = error == null ? "" : place(error) + error.message() + ", and ";
    Work before = Work.of(running.configuration(), vrrp, checkers);
    if (!before.none() && Work.of(next.configuration(), vrrp, checkers).none()) {
      return new Diagnosis(
          cause + "everything that is running would be removed (" + before.words() + ")",
          remedy(error, verb));
    }
    Diagnostic ssl = first(news, d -> d.code().equals(SslProblem.UNREADABLE));
    if (ssl != null && checkers && running.configuration().lvs().clientCertificate() != null) {
      return new Diagnosis(
          place(ssl) + ssl.message() + ", and " + ssl.consequence(), remedy(ssl, verb));
    }
    if (error != null || script != null) {
      List<String> lost =
          ConfigurationChanges.lost(running.configuration(), next.configuration(), vrrp, checkers);
      if (error == null) {
        // A script that is missing for the moment affects only its own lines: the rest was removed
        // on purpose.
        lost = lost.stream().filter(line -> SCRIPT.matcher(line).matches()).toList();
      }
      Diagnostic why = error == null ? script : error;
      if (why != null && !lost.isEmpty()) {
        return new Diagnosis(place(why) + why.message() + ", and " + gone(lost), remedy(why, verb));
      }
    }
    return null;
  }

  /** Diagnostics that may cost something, and that the running file did not have. */
  private static List<Diagnostic> news(LoadResult running, LoadResult next) {
    List<Diagnostic> faults = new ArrayList<>();
    next.diagnostics().stream().filter(d -> EMPTY_INCLUDES.contains(d.code())).forEach(faults::add);
    faults.addAll(next.losses());
    faults.addAll(next.scriptsNotRun());
    if (!faults.isEmpty()) {
      Set<String> known =
          running.diagnostics().stream().map(ReloadRule::text).collect(Collectors.toSet());
      faults.removeIf(d -> known.contains(text(d)));
    }
    return faults;
  }

  private static String text(Diagnostic d) {
    return d.code() + " " + d.message();
  }

  private static @Nullable Diagnostic first(List<Diagnostic> of, Predicate<Diagnostic> fits) {
    return of.stream().filter(fits).findFirst().orElse(null);
  }

  private static String gone(List<String> lost) {
    int more = lost.size() - 1;
    return lost.getFirst() + (more == 0 ? "" : " and " + more + " more") + " would be gone";
  }

  private static String remedy(@Nullable Diagnostic of, String verb) {
    String mend = of == null ? "" : of.remedy();
    return mend
        + (mend.isEmpty() ? "if" : mend.endsWith("?") ? " If" : "; if")
        + " that is intended, "
        + ReloadAnswer.forceCommand(verb)
        + ", or the line 'allow_empty_reload' in global_defs";
  }

  private static String place(Diagnostic d) {
    return d.position() == null ? "" : d.position() + ": ";
  }
}
