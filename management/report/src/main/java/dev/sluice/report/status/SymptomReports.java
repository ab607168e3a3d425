package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.status.StatusReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.splitbrain.SplitBrain;
import dev.sluice.diagnose.symptom.ActiveSymptom;
import dev.sluice.diagnose.symptom.DroppedAdvert;
import dev.sluice.director.event.SymptomExplanation;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.symptom.Symptom;
import dev.sluice.lvs.symptom.Symptom.Scope;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Converts the diagnosis into the symptom records of the status. A symptom is an observation that
 * clients are not served, with its likely cause and a fix; a split brain is listed as a symptom,
 * too. {@link StatusReports} and {@link WhyResponseBuilder} call this class on the core thread.
 */
final class SymptomReports {
  private SymptomReports() {}

  /**
   * Returns the problems with other VRRP routers. Dropped adverts remain a separate problem even
   * when they cause a split brain.
   */
  static List<Problem> problems(List<SplitBrain> splitBrains, List<DroppedAdvert> adverts) {
    return Stream.concat(
            splitBrains.stream().map(SplitBrain::problem), DroppedAdvert.problems(adverts).stream())
        .toList();
  }

  /** Returns all current symptoms. Call it on the core thread. */
  static List<StatusReport.Symptom> of(
      List<SplitBrain> splitBrains,
      List<ActiveSymptom> symptoms,
      ServiceSnapshotPager readings,
      ServiceReports formatter,
      ServiceNameLookup names) {
    return Stream.concat(
            splitBrains.stream().map(SymptomReports::of),
            of(symptoms, readings.of(returning(symptoms), formatter::service), names).stream())
        .toList();
  }

  /**
   * Returns the symptoms of the services.
   *
   * @param services the reports of the services from {@link #returning}, in which an excluded
   *     server has weight 0
   */
  static List<StatusReport.Symptom> of(
      List<ActiveSymptom> symptoms, List<StatusReport.Service> services, ServiceNameLookup names) {
    Set<String> without = withoutServers(services);
    return symptoms.stream().map(active -> of(active, without, names)).toList();
  }

  /** Returns the services that have a looping server. {@link #of} needs their reports. */
  static Set<VirtualServer.Key> returning(List<ActiveSymptom> symptoms) {
    var keys = new HashSet<VirtualServer.Key>();
    for (ActiveSymptom active : symptoms) {
      if (active.symptom() instanceof Symptom.Returning s) {
        keys.add(s.scope().service());
      }
    }
    return keys;
  }

  /** Converts a split brain, which concerns every service at its addresses. */
  static StatusReport.Symptom of(SplitBrain splitBrain) {
    return of(Addresses.text(splitBrain.vip()), splitBrain.since(), splitBrain.explanation());
  }

  private static StatusReport.Symptom of(String vip, Instant since, SymptomExplanation e) {
    return new StatusReport.Symptom(
        e.kind(),
        vip,
        /* service= */ null,
        List.of(),
        /* nobody= */ false,
        since.toString(),
        e.fact(),
        e.likely(),
        e.proof(),
        e.remedy(),
        e.otherwise(),
        /* serviceName= */ null);
  }

  private static StatusReport.Symptom of(
      ActiveSymptom active, Set<String> without, ServiceNameLookup names) {
    return switch (active.symptom()) {
      case Symptom.Unanswered s -> of(active, names, s.scope(), s.scope().all());
      case Symptom.Unfinished s -> of(active, names, s.scope(), s.scope().all());
      case Symptom.Refused s -> of(active, names, s.scope(), s.scope().all());
      case Symptom.NoPort s -> of(active, names, s.scope(), s.scope().all());
      case Symptom.Returning s ->
          of(
              active,
              names,
              s.scope(),
              s.scope().all() || without.contains(name(s.scope().service())));
      // This symptom is found before any client has tried, so it does not show that nobody is
      // served.
      case Symptom.BehindRouter s -> of(active, names, s.scope(), false);
      case Symptom.AddressTaken s ->
          of(Addresses.text(s.vip()), active.since(), active.explanation(names));
    };
  }

  /**
   * Returns the services in which no server gets clients. A loop symptom is about one server, so
   * only the service's report shows that no other server takes over.
   */
  private static Set<String> withoutServers(List<StatusReport.Service> services) {
    return services.stream()
        .filter(s -> !s.sorryServerActive() && s.reals().stream().allMatch(r -> r.weight() == 0))
        .map(s -> Addresses.endpoint(s.vip(), s.port()) + "/" + s.protocol())
        .collect(Collectors.toSet());
  }

  private static String name(VirtualServer.Key key) {
    String vip = key.mark() == 0 ? Addresses.text(key.address()) : "fwmark " + key.mark();
    return Addresses.endpoint(vip, key.port()) + "/" + StatusReports.wireName(key.protocol());
  }

  private static StatusReport.Symptom of(
      ActiveSymptom active, ServiceNameLookup names, Scope scope, boolean nobody) {
    VirtualServer.Key key = scope.service();
    SymptomExplanation e = active.explanation(names);
    return new StatusReport.Symptom(
        e.kind(),
        key.mark() == 0 ? Addresses.text(key.address()) : null,
        name(key),
        scope.servers().stream()
            .map(r -> Addresses.endpoint(Addresses.text(r.address()), r.port()))
            .toList(),
        nobody,
        active.since().toString(),
        e.fact(),
        e.likely(),
        e.proof(),
        e.remedy(),
        e.otherwise(),
        names.of(key, null).service());
  }
}
