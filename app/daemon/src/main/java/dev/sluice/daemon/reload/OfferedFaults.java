package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.Inspection.Fault;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.pem.SslProblem;
import dev.sluice.linux.Diagnosis;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The errors of offered files and the files that they lack here, compared with what runs. */
final class OfferedFaults {
  private static final String NOPREEMPT = "weight-with-nopreempt";

  private OfferedFaults() {}

  /**
   * All of them.
   *
   * @param absent the files that {@code next} names and this machine lacks
   */
  static List<Fault> of(LoadResult running, LoadResult next, List<ReferredFile> absent) {
    Map<String, List<Diagnostic>> before = byIdentity(running);
    Set<Diagnostic> scripts = ofScripts(next);
    List<Fault> all = new ArrayList<>();
    byIdentity(next)
        .forEach((identity, alike) -> {
          // One more of the same typing error is a new one, and nothing tells which.
          boolean known = before.getOrDefault(identity, List.of()).size() >= alike.size();
          for (Diagnostic d : alike) {
            boolean missing = scripts.contains(d) || d.code().equals(SslProblem.UNREADABLE);
            all.add(new Fault(alike.size() + " " + identity, sentence(d), known, missing));
          }
        });
    if (!absent.isEmpty()) {
      Set<ReferredFile> named = Set.copyOf(ReferredFiles.of(running.configuration()));
      List<String> said = all.stream().filter(Fault::missing).map(Fault::text).toList();
      for (ReferredFile file : absent) {
        if (said.stream().noneMatch(text -> text.contains(file.name()))) {
          String text =
              "the %s %s is missing or unreadable".formatted(file.kind().words, file.shown());
          all.add(new Fault(text, text, named.contains(file), true));
        }
      }
    }
    return all;
  }

  /** Mostly warnings, as keepalived starts without them. */
  private static Set<Diagnostic> ofScripts(LoadResult loaded) {
    Set<Diagnostic> all = new HashSet<>(loaded.scriptsNotRun());
    all.addAll(loaded.defectiveScripts());
    return all;
  }

  private static Map<String, List<Diagnostic>> byIdentity(LoadResult loaded) {
    Set<Diagnostic> scripts = ofScripts(loaded);
    return loaded.diagnostics().stream()
        .filter(d ->
            d.severity().compareTo(Diagnostic.Severity.ERROR) >= 0
                || scripts.contains(d)
                || endsFailoverOfProgram(d, loaded))
        .collect(
            Collectors.groupingBy(
                OfferedFaults::identity, LinkedHashMap::new, Collectors.toList()));
  }

  /** Only a warning for other trackers, because keepalived's files may have that on purpose. */
  private static boolean endsFailoverOfProgram(Diagnostic d, LoadResult loaded) {
    Configuration file = loaded.configuration();
    return d.code().equals(NOPREEMPT)
        && file.vrrpInstances().stream()
            .filter(one -> !one.election().preempt() || one.election().nopreemptStrict())
            .flatMap(one -> file.programsOf(one).stream())
            .anyMatch(program -> program.weight() != 0);
  }

  /**
   * Without the position, which moves with every line above. An unknown keyword counts with its
   * value: whoever changes {@code wieght 1} to {@code wieght 0} expects an effect.
   */
  private static String identity(Diagnostic d) {
    if (d.code().equals(NOPREEMPT)) {
      // Its message names priorities, which may change while the fault stays the same.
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

  private static String sentence(Diagnostic d) {
    String fact =
        Stream.of(d.message(), d.consequence())
            .filter(part -> !part.isEmpty())
            .collect(Collectors.joining("; "));
    return (d.position() == null ? "" : d.position() + ": ")
        + new Diagnosis(fact, d.remedy()).sentence();
  }
}
