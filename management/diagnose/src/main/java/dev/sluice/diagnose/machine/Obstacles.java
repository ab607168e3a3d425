package dev.sluice.diagnose.machine;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.MachineFault;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds settings of this machine that keep a service's clients from being served, however healthy
 * its servers are.
 */
public final class Obstacles {
  /** Limit of services that are named. */
  private static final int NAMED = 5;

  private static final System.Logger LOG = System.getLogger(Obstacles.class.getName());

  private final DirectorView view;
  private final Predicate<VirtualServer.Key> getsClients;
  private final Consumer<Input> director;
  private final Consumer<JournalEvent> journal;
  private final Kernel kernel;
  private final ObstacleSearch search;
  private Map<VirtualServer.Key, MachineFault> published = Map.of();

  private List<Problem> known = List.of();

  /** Begins without obstacles; {@code director} gets all of them after each change. */
  public Obstacles(
      DirectorView view,
      Predicate<VirtualServer.Key> getsClients,
      Consumer<Input> director,
      Consumer<JournalEvent> journal) {
    this(
        view,
        getsClients,
        director,
        journal,
        new LiveKernel(), // stays open: closing a socket interrupts every thread of the JVM
        Executors.newCachedThreadPool(
            Thread.ofPlatform().name("sluice-sample").daemon().factory()));
  }

  Obstacles(
      DirectorView view,
      Predicate<VirtualServer.Key> getsClients,
      Consumer<Input> director,
      Consumer<JournalEvent> journal,
      Kernel kernel,
      Executor sampler) {
    this.view = view;
    this.getsClients = getsClients;
    this.director = director;
    this.journal = journal;
    this.kernel = kernel;
    this.search = new ObstacleSearch(view, kernel, sampler);
  }

  /** Checks the table that the plane has just been given. */
  public void onTable(Plane plane, long nowNanos) {
    if (search.hasNewServices()) {
      check(() -> search.search(plane, nowNanos));
    }
  }

  /** Checks whether the machine has changed; once a second. */
  public void tick(Plane plane, long nowNanos) {
    check(() -> search.tick(plane, nowNanos));
  }

  private void check(Runnable step) {
    try {
      kernel.refresh();
      step.run();
    } catch (SyscallException | PlaneException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot check the network settings: {0}", e.getMessage());
    }
    if (!published.equals(search.faults())) {
      director.accept(new Input.Obstacles(search.faults()));
    }
    published = search.faults();
    report();
  }

  private void report() {
    NameLookup names = view.names();
    List<Problem> now = new ArrayList<>();
    for (VirtualServer.Key service : search.unmarked()) {
      now.add(
          ProblemCode.SERVICE_UNREACHABLE
              .of(names.subject(service), unmarked(names.label(service)))
              .criticalIf(getsClients.test(service)));
    }
    search
        .found()
        .forEach((obstacle, services) ->
            now.add(
                obstacle
                    .problem(some(services, names))
                    .criticalIf(services.stream().anyMatch(getsClients))));
    Set<Problem.Key> before = known.stream().map(Problem::key).collect(Collectors.toSet());
    known = List.copyOf(now);
    now.stream()
        .filter(p -> !before.contains(p.key()))
        .forEach(p -> journal.accept(new JournalEvent.PlaneFailed(p.sentence())));
  }

  /** The obstacles of the last check. */
  public List<Problem> problems() {
    return known;
  }

  /** The sysctl that drops the replies of a symptom's servers; null: none is known to. */
  public @Nullable String settingThatDrops(Symptom.Scope scope) {
    InetAddress server = scope.servers().getFirst().address();
    try {
      return search.rules().settingThatDrops(scope.service(), scope.method(), server);
    } catch (SyscallException _) {
      return null; // the interface has just gone
    }
  }

  /** Why a service by firewall mark gets no packet, and the remedy. */
  public static String unreached(VirtualServer.Key service) {
    return unmarked(service.toString()).sentence();
  }

  private static Diagnosis unmarked(String service) {
    return new Diagnosis(
        service
            + " receives no packets: nftables and iptables set marks too late for it, and no"
            + " 'match' line sets this one",
        "add the line that 'sluice doctor' shows");
  }

  private static String some(List<VirtualServer.Key> services, NameLookup names) {
    int more = services.size() - NAMED;
    return String.join(", ", services.stream().limit(NAMED).map(names::label).toList())
        + (more > 0 ? " and " + more + " more" : "");
  }
}
