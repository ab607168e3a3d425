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
import dev.sluice.diagnose.splitbrain.SplitBrainWatch;
import dev.sluice.director.announce.AnnounceReporter;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.report.source.BfdStateSource;
import dev.sluice.report.source.CoreExecutor;
import dev.sluice.report.source.ServiceStateSources;
import dev.sluice.report.source.VrrpStateSource;
import dev.sluice.vrrp.VrrpSnapshot;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds the response to {@code sluice why}, which explains the state of one VRRP instance, VIP,
 * service or real server. Only the matching services are read, so the response is fast however many
 * others there are.
 *
 * <p>{@link #of} runs on the core thread and returns a supplier, which the requesting thread calls
 * to finish the work.
 */
public final class WhyResponseBuilder {
  private final ServiceStateSources services;
  private final VrrpStateSource vrrp;
  private final SplitBrainWatch splitBrainWatch;
  private final BfdStateSource bfd;
  private final CoreExecutor core;

  /** Creates a response builder that reads these parts of the daemon. */
  public WhyResponseBuilder(
      ServiceStateSources services,
      VrrpStateSource vrrp,
      SplitBrainWatch splitBrainWatch,
      BfdStateSource bfd,
      CoreExecutor core) {
    this.services = services;
    this.vrrp = vrrp;
    this.splitBrainWatch = splitBrainWatch;
    this.bfd = bfd;
    this.core = core;
  }

  /**
   * Starts the explanation of an object. Call this method on the core thread, and the returned
   * supplier on another thread.
   *
   * @param kind one of {@link WhyAnswer#KINDS}
   * @param announced the announced routes, or null if nothing is announced to routers
   * @param planeNote why nothing is forwarded, or null if the data plane forwards
   * @return a supplier of a {@link WhyAnswer}, or of a {@link Failure} if there is no such object
   */
  public Supplier<Object> of(
      String kind, String name, @Nullable AnnounceReporter announced, @Nullable String planeNote) {
    VrrpSnapshot snapshot = vrrp.snapshot();
    var formatter = new ServiceReports(NanoTimeFormatter.now());
    var readings = new ServiceSnapshotPager(services, core);
    ServiceNameLookup names = services.view().names();
    List<Symptom> symptoms =
        SymptomReports.of(
            splitBrainWatch.splitBrains(snapshot),
            services.watch().symptoms(),
            readings,
            formatter,
            names);
    if (announced != null && kind.equals("vip")) {
      WhyAnnounced why =
          announced.why(ServiceOrServerFilter.of(name.replaceFirst("/.*", "")).address(), symptoms);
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
      Why why =
          Why.of(
                  instance.get(),
                  all,
                  VrrpReports.groups(snapshot),
                  symptoms,
                  VrrpReports.delay(snapshot))
              .with(floating);
      return () -> why;
    }
    return switch (kind) {
      case "instance" -> () -> absent("instance", name);
      case "real" -> {
        List<Service> having = readings.matchingServiceOrServer(name, formatter::service);
        yield () -> {
          WhyReal real = WhyReal.of(having, symptoms, ServiceOrServerFilter.of(name).text());
          return real.places().isEmpty() ? absent("real server", name) : real;
        };
      }
      default -> {
        List<Service> called = readings.matchingService(name, formatter::service);
        yield () -> {
          WhyService found = WhyService.of(called, symptoms, planeNote);
          return found.services().isEmpty()
              ? absent(kind.equals("vip") ? "virtual address" : "service", name)
              : found.lacking(readings.peersMissingFromRates());
        };
      }
    };
  }

  private static Failure absent(String what, String name) {
    return Failure.notFound(what + " '" + name + "'");
  }
}
