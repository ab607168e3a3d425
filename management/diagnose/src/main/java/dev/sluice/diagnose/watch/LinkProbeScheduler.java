package dev.sluice.diagnose.watch;

import dev.sluice.diagnose.symptom.LinkFaultProbe;
import dev.sluice.linux.thread.BackgroundPoll;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Schedules the {@link LinkFaultProbe}, which finds forwarding loops and duplicate addresses. A
 * probe runs every 30 s, every 5 s during a fault, and soon after the servers or VIPs change.
 *
 * <p>A probe may take a second, so each one runs on a thread of its own. {@link ServiceDiagnostics}
 * calls this class on the core thread, and receives the results there.
 */
final class LinkProbeScheduler {
  private static final System.Logger LOG = System.getLogger(LinkProbeScheduler.class.getName());
  private static final long PERIOD_NANOS = 30_000_000_000L;

  /** Interval while there is a fault, so that its end is noticed soon. */
  private static final long SHORT_PERIOD_NANOS = 5_000_000_000L;

  private final Executor core;
  private final Supplier<Set<InetAddress>> heldAddresses;
  private final Consumer<LinkFaultProbe.Result> listener;
  private final Consumer<InetAddress> freed;
  private final LinkFaultProbe probe = new LinkFaultProbe();
  private final BackgroundPoll poll = BackgroundPoll.onNewThreads("sluice-links", PERIOD_NANOS);
  private LinkFaultProbe.Request lastRequest =
      new LinkFaultProbe.Request(Set.of(), Set.of(), Set.of());
  private ServiceTable lastTable = ServiceTable.empty();

  /** The VIPs that other hosts claimed in the last probe. */
  private Set<InetAddress> claimedVips = Set.of();

  /**
   * Creates a scheduler. No probe starts before the first {@link #tick}.
   *
   * @param heldAddresses supplies the VIPs that are currently on this host
   * @param freed receives a VIP that other hosts no longer claim; their replies may still be in the
   *     neighbor tables of clients and routers
   */
  LinkProbeScheduler(
      Executor core,
      Supplier<Set<InetAddress>> heldAddresses,
      Consumer<LinkFaultProbe.Result> listener,
      Consumer<InetAddress> freed) {
    this.core = core;
    this.heldAddresses = heldAddresses;
    this.listener = listener;
    this.freed = freed;
  }

  /**
   * Starts a probe if one is due, or if the addresses to probe have changed.
   *
   * @param table the service table of the data plane
   * @param routers other VRRP routers that may also have the VIPs
   */
  @SuppressWarnings("ReferenceEquality") // comparing ten thousand servers would take longer
  void tick(ServiceTable table, Set<InetAddress> routers, long now) {
    Set<InetAddress> held = heldAddresses.get();
    boolean due = poll.isDue(now);
    // A new router may just have taken an address of ours.
    boolean hasNewRouter = !lastRequest.routers().containsAll(routers);
    if (!poll.isIdle()
        || (!due && !hasNewRouter && table == lastTable && held.equals(lastRequest.vips()))) {
      return;
    }
    LinkFaultProbe.Request request =
        table.hasSameRoutes(lastTable)
            ? new LinkFaultProbe.Request(lastRequest.direct(), lastRequest.servers(), held, routers)
            : SymptomDetector.linkProbeRequest(table, held, routers);
    lastTable = table;
    if (!due && request.equals(lastRequest)) {
      return;
    }
    lastRequest = request;
    poll.start(now, () -> probe(request), Optional.empty(), core, this::onProbeDone);
  }

  private Optional<LinkFaultProbe.Result> probe(LinkFaultProbe.Request request) {
    try {
      return Optional.of(probe.probe(request));
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe the links: {0}", e.getMessage());
      return Optional.empty();
    }
  }

  private void onProbeDone(Optional<LinkFaultProbe.Result> result) {
    if (result.isEmpty()) {
      return; // a probe that failed does not show that a fault is over
    }
    LinkFaultProbe.Result seen = result.get();
    if (!heldAddresses.get().containsAll(lastRequest.vips())) {
      return; // an address has moved during the probe, so its new master may have answered
    }
    // An answer may get lost, so the end of a claim is checked again soon.
    poll.setInterval(
        claimedVips.isEmpty() && seen.taken().isEmpty() && seen.returning().isEmpty()
            ? PERIOD_NANOS
            : SHORT_PERIOD_NANOS);
    Set<InetAddress> before = claimedVips;
    claimedVips = seen.taken().stream().map(Symptom.AddressTaken::vip).collect(Collectors.toSet());
    before.stream().filter(vip -> !claimedVips.contains(vip)).forEach(freed);
    listener.accept(seen);
  }
}
