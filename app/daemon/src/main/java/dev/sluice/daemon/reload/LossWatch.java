package dev.sluice.daemon.reload;

import dev.sluice.api.loss.ClientBaseline;
import dev.sluice.api.loss.LossJudge;
import dev.sluice.api.loss.ServiceImpact;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.config.LoadResult;
import dev.sluice.config.diff.ConfigurationChanges;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Warns when a service loses its clients after a reload or an {@code apply} on this director. Only
 * the core thread may call it. Its clock is the number of samples of the traffic meter.
 */
public final class LossWatch {
  /** A loss that begins later than this is more likely to have another cause. */
  private static final int WATCH_SECONDS = 60;

  /** A service that is still fully served this long after the change has survived it. */
  private static final int PROOF_SECONDS = 10;

  private static final int WARNING_SECONDS = 600;

  /** The counts show a change of the plane's table up to this long afterwards. */
  private static final int DELAY_SECONDS = 2;

  private final Meter meter;

  /** The services that had clients before the latest change, while that change is recent. */
  private final Map<String, Watched> watched = new LinkedHashMap<>();

  private final Map<String, Warning> warnings = new LinkedHashMap<>();
  private int changes;
  private @Nullable Change lastChange;
  private long lastChangeSecond;

  /**
   * The first and last second of the latest change that was undone. An operator may repeat it at
   * once, and its failures must not pass for the usual ones then.
   */
  private long undoneFrom;

  private long undoneUntil = -1;

  /** The clients of this director. */
  public interface Meter {
    /** The number of one-second samples so far. */
    long seconds();

    /** The counts of each of the last seconds, oldest first. */
    List<ClientCounts> history(String service, int seconds);

    /** The services that have had attempts in the last minute. */
    List<String> activeServices();

    /** Whether another director is meant to get the clients of the service now. */
    boolean isLeftToPeers(String service);
  }

  /**
   * A configuration that has just become active.
   *
   * @param words what has changed, as the log says it
   * @param duplicated selects the services to which the change gives a second block
   * @param watch false for a trial of {@code apply --all}, which the command watches, and for the
   *     end of a trial
   */
  public record Change(
      Instant at,
      String words,
      Configuration before,
      Configuration after,
      Predicate<VirtualServer.Key> duplicated,
      boolean watch) {
    static Change between(
        Instant at, String words, LoadResult before, LoadResult after, boolean watch) {
      return new Change(
          at,
          words,
          before.configuration(),
          after.configuration(),
          after.duplicatedSince(before),
          watch);
    }
  }

  private record Watched(
      ServiceImpact impact, ClientBaseline baseline, Change change, int number, long second) {}

  private record Warning(Watched service, String evidence) {}

  public LossWatch(Meter meter) {
    this.meter = meter;
  }

  /**
   * Begins to watch the services that had clients. Later losses are blamed on this change.
   *
   * @param impacts on the services of the configuration before it
   */
  public void onChange(Change change, List<ServiceImpact> impacts) {
    changes++;
    if (lastChange != null && undoes(change, lastChange)) {
      undoneFrom = lastChangeSecond;
      undoneUntil = meter.seconds() + DELAY_SECONDS;
      lastChange = null;
    } else {
      lastChange = change;
    }
    lastChangeSecond = meter.seconds();
    watched.clear();
    Map<Integer, Boolean> undone = new HashMap<>();
    warnings
        .values()
        .removeIf(w ->
            undone.computeIfAbsent(
                w.service().number(), _ -> undoes(change, w.service().change())));
    Map<String, ServiceImpact> byService = new HashMap<>();
    for (ServiceImpact impact : impacts) {
      byService.put(impact.service(), impact);
      if (impact.kind() == ServiceImpact.Kind.REMOVED) {
        warnings.remove(impact.service());
      }
    }
    if (change.watch()) {
      // Services of Kubernetes and of ipvsadm are in no file, but the change can hurt them, too.
      meter
          .activeServices()
          .forEach(id -> watch(byService.getOrDefault(id, ServiceImpact.kept(id, null)), change));
    }
  }

  private void watch(ServiceImpact impact, Change change) {
    List<ClientCounts> history = meter.history(impact.service(), TrafficReport.MAX_HISTORY_SECONDS);
    List<ClientCounts> usual = new ArrayList<>();
    // The newest second may already show the effect of the change.
    for (int i = 0; i < history.size() - 1; i++) {
      long second = meter.seconds() - history.size() + 1 + i;
      if (second < undoneFrom || second > undoneUntil) {
        usual.add(history.get(i));
      }
    }
    var baseline = new ClientBaseline(usual);
    if (baseline.hadClients()) {
      watched.put(
          impact.service(), new Watched(impact, baseline, change, changes, meter.seconds()));
    }
  }

  private static boolean undoes(Change later, Change earlier) {
    return ConfigurationChanges.between(earlier.before(), later.after()).isEmpty();
  }

  /** Judges the services again; once a second. */
  public void tick() {
    if (meter.seconds() - lastChangeSecond > TrafficReport.MAX_HISTORY_SECONDS / 2) {
      lastChange = null; // too little of the history would be from before it
    }
    watched.values().removeIf(service -> age(service) > WATCH_SECONDS || hasSurvived(service));
    warnings.values().removeIf(w -> age(w.service()) > WARNING_SECONDS || hasRecovered(w));
    watched.forEach((id, service) -> {
      LossJudge.Finding finding =
          judge(
              service,
              meter.isLeftToPeers(id) ? service.impact().ignoringRoute() : service.impact());
      if (finding.result() == LossJudge.Result.LOST) {
        warnings.putIfAbsent(id, new Warning(service, finding.evidence()));
      }
    });
  }

  /** An address that has moved may keep its clients until their neighbor caches expire. */
  private boolean hasSurvived(Watched service) {
    return age(service) >= PROOF_SECONDS
        && service.impact().kind() == ServiceImpact.Kind.KEPT
        && judge(service, service.impact()).result() == LossJudge.Result.SERVED;
  }

  private boolean hasRecovered(Warning warning) {
    ServiceImpact impact = warning.service().impact();
    ServiceImpact now = impact;
    if (warning.service().number() != changes) {
      // A later change may have corrected the service or brought it back, so its counts decide.
      now =
          impact.kind() == ServiceImpact.Kind.MOVED
              ? ServiceImpact.kept(impact.service(), impact.name())
              : impact.ignoringRisks();
    }
    return judge(warning.service(), now).result().hasClients();
  }

  private LossJudge.Finding judge(Watched service, ServiceImpact impact) {
    int seconds = Math.clamp(age(service), 0, TrafficReport.MAX_HISTORY_SECONDS);
    return LossJudge.judge(impact, service.baseline(), meter.history(impact.service(), seconds));
  }

  private long age(Watched service) {
    return meter.seconds() - service.second();
  }

  /** A warning for each service that has lost its clients. */
  public List<Problem> problems() {
    return warnings.values().stream().map(this::problem).toList();
  }

  private Problem problem(Warning warning) {
    Watched service = warning.service();
    ServiceImpact impact = service.impact();
    return ProblemCode.CLIENTS_LOST_AFTER_CHANGE.of(
        new Subject(Subject.Kind.SERVICE, impact.service(), impact.name()),
        "%s; the change at %s was: %s%s"
            .formatted(
                warning.evidence(),
                service.change().at(),
                service.change().words(),
                meter.isLeftToPeers(impact.service())
                    ? "; the clients are now left to another director, and may fail again when"
                        + " they return to this one"
                    : ""),
        service.number() == changes
            ? "'sluice rollback' undoes the change; if the loss is intended, this warning ends"
                + " ten minutes after the change"
            : "undo that change in the file and run 'sluice reload'; 'sluice rollback' would only"
                + " undo a later change");
  }
}
