package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.status.StatusReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.splitbrain.Trouble;
import dev.sluice.diagnose.symptom.ActiveSymptom;
import dev.sluice.diagnose.symptom.DroppedAdvert;
import dev.sluice.director.event.Explanation;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.symptom.Symptom;
import dev.sluice.lvs.symptom.Symptom.Scope;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The signs of the status. */
final class SymptomReports {
  private SymptomReports() {}

  /**
   * The problems with other VRRP routers. Dropped adverts stay one when they cause a split brain.
   */
  static List<Problem> problems(List<Trouble> troubles, List<DroppedAdvert> adverts) {
    return Stream.concat(
            troubles.stream().map(Trouble::problem), DroppedAdvert.problems(adverts).stream())
        .toList();
  }

  /** All signs of this moment; to be asked on the core thread. */
  static List<StatusReport.Symptom> of(
      List<Trouble> troubles,
      List<ActiveSymptom> signs,
      ServiceSnapshots readings,
      ServiceReports words,
      NameLookup names) {
    return Stream.concat(
            troubles.stream().map(SymptomReports::of),
            of(signs, readings.of(returning(signs), words::service), names).stream())
        .toList();
  }

  /**
   * The signs of the services.
   *
   * @param services those of {@link #returning} as they are reported: a server that is left alone
   *     has weight 0 there
   */
  static List<StatusReport.Symptom> of(
      List<ActiveSymptom> signs, List<StatusReport.Service> services, NameLookup names) {
    Set<String> without = withoutServers(services);
    return signs.stream().map(standing -> of(standing, without, names)).toList();
  }

  /** The services that {@link #of} has to look at. */
  static Set<VirtualServer.Key> returning(List<ActiveSymptom> signs) {
    var keys = new HashSet<VirtualServer.Key>();
    for (ActiveSymptom standing : signs) {
      if (standing.sign() instanceof Symptom.Returning s) {
        keys.add(s.scope().service());
      }
    }
    return keys;
  }

  /** Another master: every service at its addresses is concerned. */
  static StatusReport.Symptom of(Trouble trouble) {
    return of(Addresses.text(trouble.vip()), trouble.since(), trouble.explanation());
  }

  private static StatusReport.Symptom of(String vip, Instant since, Explanation e) {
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
      ActiveSymptom standing, Set<String> without, NameLookup names) {
    return switch (standing.sign()) {
      case Symptom.Unanswered s -> of(standing, names, s.scope(), s.scope().all());
      case Symptom.Unfinished s -> of(standing, names, s.scope(), s.scope().all());
      case Symptom.Refused s -> of(standing, names, s.scope(), s.scope().all());
      case Symptom.NoPort s -> of(standing, names, s.scope(), s.scope().all());
      case Symptom.Returning s ->
          of(
              standing,
              names,
              s.scope(),
              s.scope().all() || without.contains(name(s.scope().service())));
      // No client has tried yet.
      case Symptom.BehindRouter s -> of(standing, names, s.scope(), false);
      case Symptom.AddressTaken s ->
          of(Addresses.text(s.vip()), standing.since(), standing.explanation(names));
    };
  }

  /** Each sign is about one server: that no other takes its clients, only the service shows. */
  private static Set<String> withoutServers(List<StatusReport.Service> services) {
    return services.stream()
        .filter(s -> !s.sorryServerActive() && s.reals().stream().allMatch(r -> r.weight() == 0))
        .map(s -> Addresses.endpoint(s.vip(), s.port()) + "/" + s.protocol())
        .collect(Collectors.toSet());
  }

  private static String name(VirtualServer.Key key) {
    String vip = key.mark() == 0 ? Addresses.text(key.address()) : "fwmark " + key.mark();
    return Addresses.endpoint(vip, key.port()) + "/" + StatusReports.word(key.protocol());
  }

  private static StatusReport.Symptom of(
      ActiveSymptom standing, NameLookup names, Scope scope, boolean nobody) {
    VirtualServer.Key key = scope.service();
    Explanation e = standing.explanation(names);
    return new StatusReport.Symptom(
        e.kind(),
        key.mark() == 0 ? Addresses.text(key.address()) : null,
        name(key),
        scope.servers().stream()
            .map(r -> Addresses.endpoint(Addresses.text(r.address()), r.port()))
            .toList(),
        nobody,
        standing.since().toString(),
        e.fact(),
        e.likely(),
        e.proof(),
        e.remedy(),
        e.otherwise(),
        names.of(key, null).service());
  }
}
