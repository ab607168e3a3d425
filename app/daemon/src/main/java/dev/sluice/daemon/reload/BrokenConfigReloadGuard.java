package dev.sluice.daemon.reload;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.config.Confinement;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.diff.ConfigurationChanges;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.pem.SslFileProblem;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.Overridable;
import dev.sluice.linux.Wording;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a reload must be refused because the file is probably broken. At the start,
 * sluice runs everything that keepalived would run. A running daemon has clients to lose, so a
 * reload is stricter. It refuses:
 *
 * <ul>
 *   <li>a file whose structure is broken, because a missing brace may silently drop half of the
 *       services;
 *   <li>a file that would remove everything that is running, because it is probably still being
 *       written;
 *   <li>a file that has a new error and would remove something that is running;
 *   <li>a file whose errors hide {@code allow} or {@code deny} lines;
 *   <li>in a cluster, a file with a new unknown keyword or invalid value.
 * </ul>
 *
 * <p>{@link ReloadPreview} applies these rules. They do no I/O.
 */
public final class BrokenConfigReloadGuard {
  private static final Set<String> BROKEN_STRUCTURE_CODES =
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

  /**
   * The codes for an {@code include} that matches no file, or an empty file such as a full disk
   * leaves behind.
   */
  private static final Set<String> EMPTY_INCLUDE_CODES =
      Set.of("include-no-match", "include-empty");

  /** The codes of invalid values that the parser replaces or cuts, so that nothing is dropped. */
  private static final Set<String> CORRECTED_VALUE_CODES =
      Set.of("advert-interval", "extra-words", "hysteresis-too-large");

  /** The codes of errors that depend on the host, and not on the text. */
  private static final Set<String> HOST_CODES =
      Set.of(
          "no-such-interface",
          SslFileProblem.UNREADABLE,
          LoadResult.DEFECTIVE_SCRIPT,
          LoadResult.DEFECTIVE_NOTIFY_SCRIPT);

  /** Matches the configuration lines that name a script. */
  private static final Pattern SCRIPT_LINE =
      Pattern.compile("(vrrp_script|track_script|notify|quorum_|MISC_CHECK).*");

  private BrokenConfigReloadGuard() {}

  /**
   * The numbers of objects that a configuration runs.
   *
   * @param instances the number of VRRP instances
   * @param services the number of virtual servers; a {@code kubernetes} block counts as one
   * @param statics the number of static addresses, routes and rules
   */
  private record ObjectCounts(int instances, int services, int statics) {
    static ObjectCounts of(Configuration c, boolean vrrp, boolean checkers) {
      StaticObjects s = c.statics();
      return new ObjectCounts(
          vrrp ? c.vrrpInstances().size() : 0,
          checkers
              ? c.virtualServers().size()
                  + c.selectedServices().size()
                  + (c.kubernetes() == null ? 0 : 1)
              : 0,
          vrrp ? s.addresses().size() + s.routes().size() + s.rules().size() : 0);
    }

    boolean isEmpty() {
      return instances == 0 && services == 0 && statics == 0;
    }

    String describe() {
      String text = formatCount(instances, "VRRP instance");
      text += (text.isEmpty() || services == 0 ? "" : " and ") + formatCount(services, "service");
      return text.isEmpty() ? formatCount(statics, "static object") : text;
    }

    private static String formatCount(int n, String noun) {
      return n == 0 ? "" : Wording.count(n, noun);
    }
  }

  /** Returns whether a diagnostic means that more than its own line may be lost or misread. */
  static boolean breaksStructure(Diagnostic d) {
    return BROKEN_STRUCTURE_CODES.contains(d.code());
  }

  /**
   * Returns why a file must not replace any running configuration, or null if it may. The file is
   * refused if its structure is broken or if it cannot be started at all.
   */
  public static @Nullable String checkStructure(LoadResult loaded) {
    for (Diagnostic d : loaded.diagnostics()) {
      if (breaksStructure(d) || LoadResult.LIMIT_CODES.contains(d.code())) {
        return locationPrefix(d) + d.message();
      }
    }
    if (!loaded.verdict().startable()) {
      return loaded.diagnostics().stream()
          .filter(d -> d.severity().compareTo(Diagnostic.Severity.ERROR) >= 0)
          .max(Comparator.comparing(Diagnostic::severity))
          .map(d ->
              locationPrefix(d)
                  + d.message()
                  // The operator's own check of the file may run with other rights.
                  + (d.code().equals(Confinement.NEEDS_ROOT) ? "; " + d.remedy() : ""))
          .orElse("it cannot be run");
    }
    return null;
  }

  /**
   * Checks whether a file would remove something by mistake. This is assumed if it removes
   * everything that is running. It is also assumed if it removes anything and has a new error, or
   * an {@code include} that newly finds nothing.
   *
   * <p>The setting {@code allow_empty_reload} permits such removals. It does not permit a service
   * that the kernel's IPVS cannot serve, access lists that are incomplete or do not fit, or a new
   * invalid regular expression.
   *
   * @param vrrp whether this daemon runs VRRP instances
   * @param checkers whether this daemon runs services
   * @param subcommand {@code reload} or {@code apply}, for the hint about {@code --force}
   * @return the reason for a refusal, or null if nothing is removed or the removal appears intended
   */
  static @Nullable Diagnosis checkAccidentalRemoval(
      LoadResult running, LoadResult next, boolean vrrp, boolean checkers, String subcommand) {
    List<Diagnostic> newFaults = findNewFaults(running, next);
    Diagnostic unserved = first(newFaults, d -> d.code().equals(LoadResult.UNSERVED_BY_IPVS));
    if (unserved != null && checkers) {
      return new Overridable(
              locationPrefix(unserved) + unserved.message() + ": nobody would be served",
              unserved.remedy(),
              "; if that is intended, ",
              "")
          .advising(ReloadAnswer.forceCommand(subcommand));
    }
    Diagnostic lists = first(newFaults, d -> d.code().equals(LoadResult.ACCESS_LISTS_TOO_LONG));
    if (lists != null && checkers) {
      return new Diagnosis(lists.message() + ", so clients would be refused", lists.remedy());
    }
    Diagnosis incomplete = checkers ? findIncompleteList(next, subcommand) : null;
    if (incomplete != null) {
      return incomplete;
    }
    Diagnostic regex = first(newFaults, d -> d.code().equals(LoadResult.INVALID_REGEX));
    if (regex != null && checkers) {
      return overridable(
          locationPrefix(regex) + regex.message() + ", and its servers would go down",
          regex,
          subcommand);
    }
    if (next.configuration().global().files().reload().allowEmpty()) {
      return null;
    }
    List<Diagnostic> scripts = next.scriptsNotRun();
    Diagnostic error = first(newFaults, d -> !scripts.contains(d));
    Diagnostic script = first(newFaults, scripts::contains);
    String cause = error == null ? "" : locationPrefix(error) + error.message() + ", and ";
    ObjectCounts before = ObjectCounts.of(running.configuration(), vrrp, checkers);
    if (!before.isEmpty() && ObjectCounts.of(next.configuration(), vrrp, checkers).isEmpty()) {
      return overridable(
          cause + "everything that is running would be removed (" + before.describe() + ")",
          error,
          subcommand);
    }
    Diagnostic ssl = first(newFaults, d -> d.code().equals(SslFileProblem.UNREADABLE));
    if (ssl != null && checkers && running.configuration().lvs().clientCertificate() != null) {
      return overridable(
          locationPrefix(ssl) + ssl.message() + ", and " + ssl.consequence(), ssl, subcommand);
    }
    if (error != null || script != null) {
      List<String> lost =
          ConfigurationChanges.lost(running.configuration(), next.configuration(), vrrp, checkers);
      if (error == null) {
        // A script that is temporarily missing affects only the lines that name it. Everything else
        // was removed on purpose.
        lost = lost.stream().filter(line -> SCRIPT_LINE.matcher(line).matches()).toList();
      }
      Diagnostic culprit = error == null ? script : error;
      if (culprit != null && !lost.isEmpty()) {
        return overridable(
            locationPrefix(culprit) + culprit.message() + ", and " + describeRemoved(lost),
            culprit,
            subcommand);
      }
    }
    return null;
  }

  /** Returns a fault that hides {@code allow} or {@code deny} lines, or null if there is none. */
  static @Nullable Diagnosis findIncompleteList(LoadResult file, String subcommand) {
    return file.keptAccessList()
        .map(kept -> locationPrefix(kept) + kept.message())
        .or(() -> file.unreadableDeny().map(gap -> gap + ", so a deny list is incomplete"))
        .map(fact ->
            new Overridable(
                    fact,
                    "correct or remove that line",
                    "; to apply the rest of the file and keep the previous lines, ",
                    "")
                .advising(ReloadAnswer.forceCommand(subcommand)))
        .orElse(null);
  }

  /**
   * Returns the diagnostics that may cause something not to run, and that the running file does not
   * have.
   */
  private static List<Diagnostic> findNewFaults(LoadResult running, LoadResult next) {
    List<Diagnostic> faults = new ArrayList<>();
    next.diagnostics().stream()
        .filter(d -> EMPTY_INCLUDE_CODES.contains(d.code()))
        .forEach(faults::add);
    faults.addAll(next.losses());
    faults.addAll(next.scriptsNotRun());
    if (!faults.isEmpty()) {
      Set<String> known =
          running.diagnostics().stream()
              .map(BrokenConfigReloadGuard::identity)
              .collect(Collectors.toSet());
      faults.removeIf(d -> known.contains(identity(d)));
    }
    return faults;
  }

  /** Returns the identities of the diagnostics for which a reload can refuse a file. */
  static Set<String> identities(LoadResult file) {
    Set<Diagnostic> scripts = Set.copyOf(file.scriptsNotRun());
    return file.diagnostics().stream()
        .filter(d ->
            d.severity().compareTo(Diagnostic.Severity.ERROR) >= 0
                || scripts.contains(d)
                || breaksStructure(d)
                || EMPTY_INCLUDE_CODES.contains(d.code()))
        .map(BrokenConfigReloadGuard::identity)
        .collect(Collectors.toSet());
  }

  /** Returns the file as if it lacked the errors with these identities. */
  static LoadResult without(Predicate<String> errors, LoadResult file) {
    return new LoadResult(
        file.configuration(),
        file.diagnostics().stream()
            .filter(d -> d.severity() == Diagnostic.Severity.FATAL || !errors.test(identity(d)))
            .toList(),
        file.verdict(),
        file.positions());
  }

  /**
   * Returns why a cluster refuses a file with a new unknown keyword or invalid value, or null. The
   * line would be ignored, although its author expects an effect.
   */
  static @Nullable Diagnosis checkNewMistakes(
      LoadResult running, LoadResult next, String subcommand) {
    if (running.configuration().cluster() == null) {
      return null;
    }
    Set<Diagnostic> losses = Set.copyOf(next.losses());
    return CandidateConfigFaultFinder.newDiagnostics(running, next).stream()
        .filter(d -> losses.contains(d) || CORRECTED_VALUE_CODES.contains(d.code()))
        .filter(d -> !HOST_CODES.contains(d.code()) && !EMPTY_INCLUDE_CODES.contains(d.code()))
        .findFirst()
        .map(d -> overridable(locationPrefix(d) + d.message(), d, subcommand, ""))
        .orElse(null);
  }

  private static String identity(Diagnostic d) {
    return d.code() + " " + d.message();
  }

  private static @Nullable Diagnostic first(
      List<Diagnostic> diagnostics, Predicate<Diagnostic> predicate) {
    return diagnostics.stream().filter(predicate).findFirst().orElse(null);
  }

  private static String describeRemoved(List<String> lost) {
    return Wording.abbreviate(lost, 1) + " would be gone";
  }

  private static Diagnosis overridable(String fact, @Nullable Diagnostic cause, String subcommand) {
    return overridable(
        fact, cause, subcommand, ", or the line 'allow_empty_reload' in global_defs");
  }

  private static Diagnosis overridable(
      String fact, @Nullable Diagnostic cause, String subcommand, String alternative) {
    String fix = cause == null ? "" : cause.remedy();
    return new Overridable(
            fact,
            fix,
            (fix.isEmpty() ? "if" : fix.endsWith("?") ? " If" : "; if") + " that is intended, ",
            alternative)
        .advising(ReloadAnswer.forceCommand(subcommand));
  }

  private static String locationPrefix(Diagnostic d) {
    return d.position() == null ? "" : d.position() + ": ";
  }
}
