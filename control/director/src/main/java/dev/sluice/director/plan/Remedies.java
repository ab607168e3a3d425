package dev.sluice.director.plan;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import java.util.Collection;
import java.util.stream.Collectors;

/** Remedies that several parts of the director give. */
public final class Remedies {
  private Remedies() {}

  /** For a service, with its address as a shell takes it. */
  public static String whyService(VirtualServer.Key service) {
    String name = service.toString();
    String word = name.contains(" ") || name.contains("[") ? '"' + name + '"' : name;
    return "see 'sluice why service " + word + "'";
  }

  /** Several faults that are one problem, as they share code and subject. */
  public static Diagnosis joined(Collection<Diagnosis> all) {
    return new Diagnosis(
        all.stream().map(Diagnosis::fact).collect(Collectors.joining("; ")),
        all.stream()
            .map(Diagnosis::remedy)
            .filter(remedy -> !remedy.isEmpty())
            .distinct()
            .collect(Collectors.joining("; ")));
  }
}
