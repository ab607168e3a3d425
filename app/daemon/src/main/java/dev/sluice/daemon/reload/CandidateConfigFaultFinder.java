package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.Inspection.Fault;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.pem.SslFileProblem;
import dev.sluice.linux.Diagnosis;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists the faults that a new configuration, the <em>candidate</em>, would have on this host: its
 * errors, and the scripts, certificates and other files that it names but that are missing here.
 * Each fault is marked as known if the running configuration has it too. {@code apply --all}, the
 * command that installs a configuration on all directors, can thus distinguish new faults from old
 * ones. Called by {@link CandidateConfigInspector}.
 */
final class CandidateConfigFaultFinder {
  private static final String NOPREEMPT_CODE = "weight-with-nopreempt";
  private static final int MAX_LISTED = 20;

  private CandidateConfigFaultFinder() {}

  /**
   * Returns the faults of {@code next}.
   *
   * @param absent the files that {@code next} names and that this host lacks
   */
  static List<Fault> find(LoadResult running, LoadResult next, List<ReferencedFile> absent) {
    Set<Diagnostic> fresh = Set.copyOf(newDiagnostics(running, next));
    Set<Diagnostic> scripts = scriptDiagnostics(next);
    List<Fault> all = new ArrayList<>();
    byIdentity(next)
        .forEach((identity, occurrences) -> {
          for (Diagnostic d : occurrences) {
            boolean missing = scripts.contains(d) || d.code().equals(SslFileProblem.UNREADABLE);
            all.add(
                new Fault(
                    occurrences.size() + " " + identity, describe(d), !fresh.contains(d), missing));
          }
        });
    if (!absent.isEmpty()) {
      Set<ReferencedFile> alreadyReferenced =
          Set.copyOf(ReferencedFileCollector.collect(running.configuration()));
      List<String> reported = all.stream().filter(Fault::missing).map(Fault::text).toList();
      for (ReferencedFile file : absent) {
        if (reported.stream().noneMatch(text -> text.contains(file.name()))) {
          String text =
              "the %s %s is missing or unreadable"
                  .formatted(file.kind().description, file.displayName());
          all.add(new Fault(text, text, alreadyReferenced.contains(file), true));
        }
      }
    }
    return all;
  }

  /**
   * Returns the errors and the unusable scripts that only {@code next} has. If the same error
   * occurs more often than before, it is impossible to say which one is new, so all of them count.
   */
  static List<Diagnostic> newDiagnostics(LoadResult running, LoadResult next) {
    Map<String, List<Diagnostic>> before = byIdentity(running);
    return byIdentity(next).entrySet().stream()
        .filter(all -> before.getOrDefault(all.getKey(), List.of()).size() < all.getValue().size())
        .flatMap(all -> all.getValue().stream())
        .toList();
  }

  /** Returns a sentence for each of the first {@link #newDiagnostics}. */
  static List<String> newErrors(LoadResult running, LoadResult next) {
    List<Diagnostic> all = newDiagnostics(running, next);
    List<String> listed = new ArrayList<>();
    all.stream().limit(MAX_LISTED).forEach(d -> listed.add(describe(d)));
    if (all.size() > MAX_LISTED) {
      listed.add((all.size() - MAX_LISTED) + " more errors; 'sluice check' shows all");
    }
    return listed;
  }

  /**
   * Returns the diagnostics about scripts that are missing or defective. These are usually only
   * warnings, because keepalived starts without such scripts, but they count as faults here.
   */
  private static Set<Diagnostic> scriptDiagnostics(LoadResult loaded) {
    Set<Diagnostic> all = new HashSet<>(loaded.scriptsNotRun());
    all.addAll(loaded.defectiveScripts());
    return all;
  }

  private static Map<String, List<Diagnostic>> byIdentity(LoadResult loaded) {
    Set<Diagnostic> scripts = scriptDiagnostics(loaded);
    return loaded.diagnostics().stream()
        .filter(d ->
            d.severity().compareTo(Diagnostic.Severity.ERROR) >= 0
                || scripts.contains(d)
                || disablesProgramFailover(d, loaded))
        .collect(
            Collectors.groupingBy(
                CandidateConfigFaultFinder::identity, LinkedHashMap::new, Collectors.toList()));
  }

  /**
   * Returns whether the diagnostic is the warning about a weight combined with {@code nopreempt},
   * and such an instance tracks a program with a weight. A failure of that program would cause no
   * failover: it only lowers the master's priority, and with {@code nopreempt} the backup does not
   * take over from a master that still runs. For other trackers this stays a warning, because
   * keepalived configurations may use the combination on purpose.
   */
  private static boolean disablesProgramFailover(Diagnostic d, LoadResult loaded) {
    Configuration file = loaded.configuration();
    return d.code().equals(NOPREEMPT_CODE)
        && file.vrrpInstances().stream()
            .filter(
                instance -> !instance.election().preempt() || instance.election().nopreemptStrict())
            .flatMap(instance -> file.programsOf(instance).stream())
            .anyMatch(program -> program.weight() != 0);
  }

  /**
   * Returns the key by which a diagnostic is recognized in another version of the file. The key
   * omits the position, which changes when lines are inserted above. For an unknown keyword it
   * includes the value, because an operator who changes {@code wieght 1} to {@code wieght 0}
   * expects an effect.
   */
  private static String identity(Diagnostic d) {
    if (d.code().equals(NOPREEMPT_CODE)) {
      // This message contains priorities, which may change while the fault stays the same.
      return d.code() + " " + d.consequence();
    }
    String identity = d.code() + " " + d.message();
    String line = d.sourceLine();
    if (!d.code().equals("unknown-keyword") || line == null || d.position() == null) {
      return identity;
    }
    String rest = line.substring(Math.clamp(d.position().column() - 1, 0, line.length()));
    return identity + " " + rest.split("[{}#!]", 2)[0].strip().replaceAll("\\s+", " ");
  }

  private static String describe(Diagnostic d) {
    String fact =
        Stream.of(d.message(), d.consequence())
            .filter(part -> !part.isEmpty())
            .collect(Collectors.joining("; "));
    return (d.position() == null ? "" : d.position() + ": ")
        + new Diagnosis(fact, d.remedy()).sentence();
  }
}
