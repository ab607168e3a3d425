package dev.sluice.report.status;

import dev.sluice.api.Failure;
import dev.sluice.api.status.FloatingReport;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.api.status.StatusReport.Symptom;
import dev.sluice.api.why.Why;
import dev.sluice.api.why.WhyAnnounced;
import dev.sluice.api.why.WhyAnswer;
import dev.sluice.api.why.WhyReal;
import dev.sluice.api.why.WhyService;
import dev.sluice.diagnose.splitbrain.RivalWatch;
import dev.sluice.director.announce.AnnounceReports;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.report.source.BfdSource;
import dev.sluice.report.source.CoreTurns;
import dev.sluice.report.source.ServiceFacts;
import dev.sluice.report.source.VrrpSource;
import dev.sluice.vrrp.VrrpSnapshot;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Answers {@code why} about one object, however many others there are. */
public final class WhyReports {
  private final ServiceFacts services;
  private final VrrpSource vrrp;
  private final RivalWatch rivals;
  private final BfdSource bfd;
  private final CoreTurns core;

  /** Explains the objects of these parts of the daemon. */
  public WhyReports(
      ServiceFacts services, VrrpSource vrrp, RivalWatch rivals, BfdSource bfd, CoreTurns core) {
    this.services = services;
    this.vrrp = vrrp;
    this.rivals = rivals;
    this.bfd = bfd;
    this.core = core;
  }

  /**
   * The explanation of an object; to be asked on the core thread, and completed on any other one.
   *
   * @param kind one of {@link WhyAnswer#KINDS}
   * @param announced null: nothing is announced to routers
   * @param planeNote why nothing is forwarded; null: it is
   * @return a {@link WhyAnswer}, or a {@link Failure}: there is no such object
   */
  public Supplier<Object> of(
      String kind, String name, @Nullable AnnounceReports announced, @Nullable String planeNote) {
    VrrpSnapshot snapshot = vrrp.snapshot();
    var words = new ServiceReports(CalendarTime.now());
    var readings = new ServiceSnapshots(services, core);
    NameLookup names = services.view().names();
    List<Symptom> signs =
        SymptomReports.of(
            rivals.troubles(snapshot), services.watch().signs(), readings, words, names);
    if (announced != null && kind.equals("vip")) {
      WhyAnnounced why =
          announced.why(ObjectName.of(name.replaceFirst("/.*", "")).address(), signs);
      if (why != null) {
        return () -> why;
      }
    }
    var all = VrrpReports.instances(vrrp, snapshot, bfd.withoutFailover(bfd.snapshot()));
    List<FloatingReport> floating = services.view().floating();
    var instance =
        WhyAnswer.instance(kind, name, all)
            .or(() ->
                floating.stream()
                    .filter(one -> kind.equals("vip") && one.address().equals(name))
                    .flatMap(one -> WhyAnswer.instance("instance", one.instance(), all).stream())
                    .findFirst());
    if (instance.isPresent()) {
      Why why = Why.of(instance.get(), all, VrrpReports.groups(snapshot), signs).with(floating);
      return () -> why;
    }
    return switch (kind) {
      case "instance" -> () -> absent("instance", name);
      case "real" -> {
        List<Service> having = readings.named(name, words::service);
        yield () -> {
          WhyReal real = WhyReal.of(having, signs, ObjectName.of(name).text());
          return real.places().isEmpty() ? absent("real server", name) : real;
        };
      }
      default -> {
        List<Service> called = readings.called(name, words::service);
        yield () -> {
          WhyService found = WhyService.of(called, signs, planeNote);
          return found.services().isEmpty()
              ? absent(kind.equals("vip") ? "virtual address" : "service", name)
              : found.lacking(readings.ratesLack());
        };
      }
    };
  }

  private static Failure absent(String what, String name) {
    return Failure.notFound(what + " '" + name + "'");
  }
}
