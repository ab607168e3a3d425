package dev.sluice.director.floating;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.FloatingReport;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.event.FloatingIpEvent;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.ProblemFixTexts;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Manages all floating IPs: addresses that a cloud provider moves between hosts through its API,
 * and that have to follow the VRRP master.
 *
 * <p>This class keeps a {@link FloatingAddressReconciler} for each configured address, passes VRRP
 * states and API responses to it, and starts the due calls per provider account ({@link
 * CloudApiCallScheduler}). It also reports each address's status and problems, and shows the
 * handover logic whether the addresses have moved.
 *
 * <p>A failure of the provider never puts a VRRP instance into FAULT, because the provider may fail
 * for every director. {@code Director} calls this class on the core thread.
 */
public final class FloatingAddressManager {
  private final PeerTracker peers;
  private final EffectOutbox out;
  private Map<InetAddress, Entry> entries = Map.of();
  private List<CloudApiCallScheduler> accounts = List.of();
  private VrrpStatus status = VrrpStatus.NONE;
  private Set<InetAddress> connectedPeers = Set.of();
  private long lastCallId;

  /** The monotonic time of the last update, which the query methods use. */
  private long now;

  private static final class Entry {
    final FloatingAddressReconciler reconciler;
    VrrpInstance instance;

    /** The name under which VRRP currently runs the instance. */
    String runningName = "";

    Map<FloatingAddressProblems.Kind, Diagnosis> problems = Map.of();

    Entry(FloatingAddressReconciler reconciler, VrrpInstance instance) {
      this.reconciler = reconciler;
      this.instance = instance;
    }
  }

  public FloatingAddressManager(PeerTracker peers, EffectOutbox out) {
    this.peers = peers;
    this.out = out;
  }

  /** Applies the running configuration. Addresses that were configured before keep their state. */
  public void configure(Configuration next, ClockReading time) {
    Map<InetAddress, Entry> before = entries;
    entries = new LinkedHashMap<>();
    for (FloatingAddress settings : next.floatingAddresses()) {
      VrrpInstance instance =
          next.vrrpInstances().stream()
              .filter(candidate -> candidate.name().equals(settings.instance()))
              .findFirst()
              .orElseThrow();
      Entry entry = before.get(settings.address());
      if (entry == null) {
        entry = new Entry(new FloatingAddressReconciler(settings, out, time.nanos()), instance);
      }
      entry.instance = instance;
      entry.reconciler.configure(settings, time.nanos());
      entries.put(settings.address(), entry);
    }
    accounts =
        reconcilers()
            .collect(
                Collectors.groupingBy(
                    reconciler -> reconciler.settings().account(),
                    LinkedHashMap::new,
                    Collectors.toList()))
            .values()
            .stream()
            .map(CloudApiCallScheduler::new)
            .toList();
    on(status, time);
  }

  /**
   * Passes the state of each VRRP instance to its addresses. If two masters have met, every address
   * is read again, because the other master may have taken it.
   */
  public void on(VrrpStatus next, ClockReading time) {
    now = time.nanos();
    boolean dualMaster = next.dualMasterCount() > status.dualMasterCount();
    status = next;
    for (Entry entry : entries.values()) {
      VrrpStatus.Instance running = findRunningInstance(entry.instance);
      entry.runningName = running == null ? entry.instance.name() : running.name();
      entry.reconciler.on(running, now);
      if (dualMaster) {
        entry.reconciler.stepDownPolicy.onOtherMaster();
        entry.reconciler.resetAfterElection(now);
      }
    }
  }

  /**
   * Returns the status of a configured instance, or null if it does not run. The instance is
   * matched by router ID and interface, because during a reload VRRP may still know it by its old
   * name.
   */
  private VrrpStatus.@Nullable Instance findRunningInstance(VrrpInstance wanted) {
    return status.instances().stream()
        .filter(candidate -> candidate.virtualRouterId() == wanted.virtualRouterId())
        .filter(candidate ->
            candidate
                .interfaceName()
                .equals(Objects.requireNonNullElse(wanted.interfaceName(), "")))
        .max(Comparator.comparing(candidate -> candidate.name().equals(wanted.name())))
        .orElse(null);
  }

  /**
   * Handles the result of an API call. Each reconciler ignores the results of other calls than its
   * own.
   */
  public void on(DirectorInput.ProviderResponded response, ClockReading time) {
    entries.values().forEach(entry -> entry.reconciler.on(response, time));
  }

  /** Updates the problems, and starts the API calls that are due. */
  public void reconcile(ClockReading time) {
    now = time.nanos();
    if (entries.isEmpty()) {
      return;
    }
    // Read all addresses again when a peer connects, because it may have taken them during a split
    // brain. VRRP does not always notice the end of a split brain: the other master may leave
    // MASTER without sending an advert. Its sync link does come back, though.
    Set<InetAddress> before = connectedPeers;
    connectedPeers =
        peers.all().stream()
            .filter(peer -> peer.summary() != null)
            .map(Peer::address)
            .collect(Collectors.toSet());
    for (Entry entry : entries.values()) {
      if (!before.containsAll(connectedPeers)) {
        entry.reconciler.resetAfterElection(now);
      }
      entry.reconciler.losses.expire(now);
      updateProblems(entry);
    }
    long previousCallId = lastCallId;
    accounts.forEach(account -> account.reconcile(() -> ++lastCallId, now));
    if (lastCallId != previousCallId) {
      out.endRound(); // send the call before a large table is built
    }
  }

  private void updateProblems(Entry entry) {
    Map<FloatingAddressProblems.Kind, Diagnosis> before = entry.problems;
    InetAddress address = entry.reconciler.settings().address();
    entry.problems = FloatingAddressProblems.of(entry.reconciler, now);
    entry.problems.forEach((kind, diagnosis) -> {
      if (!before.containsKey(kind)) {
        out.addEvent(
            new JournalEvent.Floating(new FloatingIpEvent.Trouble(address, diagnosis.sentence())));
      }
    });
    if (entry.problems.isEmpty() && !before.isEmpty()) {
      out.addEvent(new JournalEvent.Floating(new FloatingIpEvent.Recovered(address)));
    }
  }

  /** Returns the time at which the next API call is due. */
  public long nextDeadline() {
    long deadline = ClockReading.NEVER;
    for (CloudApiCallScheduler account : accounts) {
      deadline = Math.min(deadline, account.nextDeadline());
    }
    return deadline;
  }

  /**
   * Returns whether a provider may still send clients to this director, although it is no longer
   * the master.
   */
  public boolean mayStillGetClients() {
    return !entries.isEmpty()
        && entries.values().stream().anyMatch(entry -> entry.reconciler.mayStillGetClients(now));
  }

  /** Returns the floating IPs that a peer reports. */
  public static Set<InetAddress> addressesOf(Peer peer) {
    PeerReport report = peer.summary() == null ? null : peer.summary().report();
    Set<InetAddress> addresses = report == null ? null : report.floatingAddresses();
    return addresses == null ? Set.of() : addresses;
  }

  /** Returns the floating IPs that a peer reports, and for which this director has no block. */
  public Stream<InetAddress> addressesOnlyAt(Peer peer) {
    return addressesOf(peer).stream().filter(address -> !entries.containsKey(address));
  }

  /** Returns the names of the VRRP instances that have a floating IP. */
  public List<String> instances() {
    return entries.isEmpty()
        ? List.of()
        : entries.values().stream().map(entry -> entry.runningName).distinct().toList();
  }

  /**
   * Returns the floating IPs of the given instances, which are identified by the names under which
   * VRRP runs them.
   */
  public FloatingAddressGroup groupOf(Collection<String> instances) {
    return new FloatingAddressGroup(
        entries.values().stream()
            .filter(entry -> instances.contains(entry.runningName))
            .map(entry -> entry.reconciler)
            .toList(),
        now);
  }

  private Stream<FloatingAddressReconciler> reconcilers() {
    return entries.values().stream().map(entry -> entry.reconciler);
  }

  private Stream<FloatingAddressReconciler> unconfirmed(Collection<String> instances) {
    return reconcilers()
        .filter(reconciler ->
            instances.contains(reconciler.settings().instance())
                && reconciler.unconfirmedSince() != ClockReading.NEVER);
  }

  /**
   * Returns until when a handover of these instances waits for the providers to confirm the move. A
   * time in the past means that it does not wait.
   */
  public long awaitedUntil(Collection<String> instances) {
    return unconfirmed(instances)
        .mapToLong(reconciler ->
            reconciler.unconfirmedSince() + reconciler.settings().switchoverWait().toNanos())
        .max()
        .orElse(Long.MIN_VALUE);
  }

  /**
   * Returns a message about the first address of these instances whose move the provider has not
   * confirmed within a handover's wait, or null if there is none.
   */
  public @Nullable String describeUnmovedAddress(Collection<String> instances) {
    return unconfirmed(instances)
        .filter(reconciler -> !reconciler.settings().switchoverWait().isZero())
        .map(reconciler ->
            messagePrefix(reconciler)
                + FloatingAddressProblems.moveNotConfirmed(
                        reconciler, (now - reconciler.unconfirmedSince()) / ClockReading.SECOND)
                    .sentence())
        .findFirst()
        .orElse(null);
  }

  /**
   * Logs a warning for each address that has not moved away. Called when the daemon is about to
   * stop.
   */
  public void warnOfStop() {
    reconcilers()
        .filter(reconciler -> reconciler.isNeeded(now) && reconciler.mayBeHeldLocally())
        .forEach(reconciler ->
            out.addEvent(
                new JournalEvent.Floating(
                    new FloatingIpEvent.Trouble(
                        reconciler.settings().address(),
                        "no other director is known to have taken it, so its clients may fail after this stop; run 'sluice status' on the other director"))));
  }

  private static String messagePrefix(FloatingAddressReconciler reconciler) {
    return "floating_address " + Addresses.text(reconciler.settings().address()) + ": ";
  }

  /** Returns the status of all floating IPs. */
  public List<FloatingReport> reports() {
    return entries.values().stream()
        .map(entry ->
            entry.reconciler.report(
                entry.problems.values().stream().map(Diagnosis::sentence).toList()))
        .toList();
  }

  /** Returns the problems of all floating IPs. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>();
    for (Entry entry : entries.values()) {
      Map<ProblemCode, List<Diagnosis>> byCode = new LinkedHashMap<>();
      entry.problems.forEach((kind, diagnosis) ->
          byCode.computeIfAbsent(kind.code(), _ -> new ArrayList<>()).add(diagnosis));
      // An unconfirmed move is not critical on a former master, which may merely have missed the
      // move.
      boolean undelivered =
          entry.reconciler.role() != FloatingAddressReconciler.Role.NOT_MASTER
              || entry.problems.containsKey(FloatingAddressProblems.Kind.MISPLACED);
      Subject subject = Subject.address(entry.reconciler.settings().address());
      byCode.forEach((code, diagnosis) ->
          all.add(
              code.of(
                      subject,
                      ProblemFixTexts.joined(diagnosis).prefixed(messagePrefix(entry.reconciler)))
                  .criticalIf(undelivered && code == ProblemCode.FLOATING_NOT_MOVED)));
    }
    return all;
  }
}
