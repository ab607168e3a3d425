package dev.sluice.diagnose.host;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HostFault;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Wording;
import dev.sluice.lvs.DataPlane;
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
 * Monitors this host for host faults: settings such as disabled IP forwarding or a dead gateway,
 * which make a service's clients fail however healthy its servers are. {@link HostFaultScanner}
 * finds the faults. This class sends them to the director, which may then move the VIPs, logs new
 * ones to the journal, and lists them as problems for {@code sluice status}.
 *
 * <p>{@code ServiceDiagnostics} calls it on the core thread, once a second and whenever the data
 * plane gets a new service table.
 */
public final class HostFaultWatch {
  /** The maximum number of services that one problem lists by name. */
  private static final int MAX_NAMED_SERVICES = 5;

  private static final System.Logger LOG = System.getLogger(HostFaultWatch.class.getName());

  private final DirectorView view;
  private final Predicate<VirtualServer.Key> getsClients;
  private final Consumer<DirectorInput> director;
  private final Consumer<JournalEvent> journal;
  private final HostNetworkState kernel;
  private final HostFaultScanner scanner;
  private Map<VirtualServer.Key, HostFault> published = Map.of();

  private List<Problem> known = List.of();

  /**
   * Creates a watch that knows no faults yet. After each change, {@code director} receives all
   * current faults.
   */
  public HostFaultWatch(
      DirectorView view,
      Predicate<VirtualServer.Key> getsClients,
      Consumer<DirectorInput> director,
      Consumer<JournalEvent> journal) {
    this(
        view,
        getsClients,
        director,
        journal,
        new LiveHostNetworkState(), // stays open: closing a socket interrupts every thread of the
        // JVM
        Executors.newCachedThreadPool(
            Thread.ofPlatform().name("sluice-sample").daemon().factory()));
  }

  HostFaultWatch(
      DirectorView view,
      Predicate<VirtualServer.Key> getsClients,
      Consumer<DirectorInput> director,
      Consumer<JournalEvent> journal,
      HostNetworkState kernel,
      Executor sampler) {
    this.view = view;
    this.getsClients = getsClients;
    this.director = director;
    this.journal = journal;
    this.kernel = kernel;
    this.scanner = new HostFaultScanner(view, kernel, sampler);
  }

  /** Checks the table that the plane has just been given. */
  public void onTable(DataPlane plane, long nowNanos) {
    if (scanner.hasNewServices()) {
      check(() -> scanner.scan(plane, nowNanos));
    }
  }

  /** Checks whether the host's network settings have changed. Called once a second. */
  public void tick(DataPlane plane, long nowNanos) {
    check(() -> scanner.tick(plane, nowNanos));
  }

  private void check(Runnable step) {
    try {
      kernel.refresh();
      step.run();
    } catch (SyscallException | PlaneException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot check the network settings: {0}", e.getMessage());
    }
    if (!published.equals(scanner.faults())) {
      director.accept(new DirectorInput.HostFaults(scanner.faults()));
    }
    published = scanner.faults();
    report();
  }

  private void report() {
    ServiceNameLookup names = view.names();
    List<Problem> now = new ArrayList<>();
    for (VirtualServer.Key service : scanner.unmarked()) {
      now.add(
          ProblemCode.SERVICE_UNREACHABLE
              .of(names.subject(service), unmarked(names.label(service)))
              .criticalIf(getsClients.test(service)));
    }
    scanner
        .found()
        .forEach((cause, services) ->
            now.add(
                cause
                    .problem(Wording.abbreviate(services, MAX_NAMED_SERVICES, names::label))
                    .criticalIf(services.stream().anyMatch(getsClients))));
    Set<Problem.Key> before = known.stream().map(Problem::key).collect(Collectors.toSet());
    known = List.copyOf(now);
    now.stream()
        .filter(p -> !before.contains(p.key()))
        .forEach(p -> journal.accept(new JournalEvent.PlaneFailed(p.sentence())));
  }

  /** Returns the problems that the last check found. */
  public List<Problem> problems() {
    return known;
  }

  /**
   * Returns the sysctl that makes the kernel drop the replies of the servers in this scope, or null
   * if none is known to.
   */
  public @Nullable String settingThatDrops(Symptom.Scope scope) {
    InetAddress server = scope.servers().getFirst().address();
    try {
      return scanner.rules().settingThatDrops(scope.service(), scope.method(), server);
    } catch (SyscallException _) {
      return null; // the interface has just gone
    }
  }

  /**
   * Returns a message that says why a service by firewall mark gets no packets, and how to fix
   * that.
   */
  public static String unmarkedServiceMessage(VirtualServer.Key service) {
    return unmarked(service.toString()).sentence();
  }

  private static Diagnosis unmarked(String service) {
    return new Diagnosis(
        service
            + " receives no packets: nftables and iptables set marks too late for it, and no"
            + " 'match' line sets this one",
        "add the line that 'sluice doctor' shows");
  }
}
