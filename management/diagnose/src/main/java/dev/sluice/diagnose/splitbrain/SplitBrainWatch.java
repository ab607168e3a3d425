package dev.sluice.diagnose.splitbrain;

import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.diagnose.firewall.Firewall;
import dev.sluice.diagnose.host.LiveHostNetworkState;
import dev.sluice.diagnose.symptom.DroppedAdvert;
import dev.sluice.diagnose.watch.ServiceDiagnostics;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceTopology;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.thread.BackgroundPoll;
import dev.sluice.lvs.symptom.Symptom;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects a split brain, in which a second router is MASTER of one of our VRRP instances, and finds
 * its {@link SplitBrainCause}. The result goes to the journal and to {@code sluice status}. There
 * are four sources of evidence:
 *
 * <ul>
 *   <li>VRRP's events show most cases, such as a master that keeps sending adverts although it
 *       loses.
 *   <li>{@link ServiceDiagnostics} knows the adverts that VRRP drops, and the hosts that answer ARP
 *       for our VIPs.
 *   <li>Connection sync shows a peer's state, even if the VIPs' network delivers nothing.
 *   <li>A periodic <em>check</em> captures the adverts that arrive at the interfaces for one advert
 *       interval, including those that never reach VRRP. A cause from this source counts only when
 *       two checks in a row agree, so that a normal failover raises no alarm.
 * </ul>
 *
 * <p>Each check runs on a thread of its own. Everything else runs on the core thread.
 */
public final class SplitBrainWatch {
  private static final System.Logger LOG = System.getLogger(SplitBrainWatch.class.getName());
  private static final long SECOND = 1_000_000_000L;
  private static final long INTERVAL_NANOS = 30 * SECOND;

  /** Interval of checks after an instance became MASTER, and while there is a fault. */
  private static final long SHORT_INTERVAL_NANOS = 2 * SECOND;

  private static final Duration MAX_CAPTURE_TIME = Duration.ofSeconds(5);

  /**
   * The time after its last advert during which a master that has lost the election may still
   * answer for the addresses.
   */
  private static final long QUIET_NANOS = 15 * SECOND;

  /**
   * How long a split brain stays reported without evidence. It is long enough for another check and
   * another link probe to find the other master.
   */
  private static final long SETTLE_NANOS = 8 * SECOND;

  private static final CheckResult NO_RESULT = new CheckResult(Map.of(), Map.of());

  private final Supplier<VrrpSnapshot> vrrp;
  private final Consumer<Consumer<VrrpSnapshot>> afterEvents;
  private final ServiceDiagnostics services;
  private final Executor core;
  private final Consumer<JournalEvent> journal;
  private final BackgroundPoll checks = BackgroundPoll.onNewThreads("sluice-rivals", 0);

  /** Other masters that keep sending adverts although they lose, by the name of our instance. */
  private final Map<String, Conflict> conflicts = new HashMap<>();

  private CheckResult lastCheck = NO_RESULT;
  private CheckResult previousCheck = lastCheck;

  /** The number of checks that still follow at the short interval, whatever they find. */
  private int quickChecksLeft;

  /**
   * The reported split brains. The key is the VIP, which stays the same when an instance is
   * renamed.
   */
  private Map<InetAddress, ActiveSplit> active = Map.of();

  /** A reported split brain, and the last time at which there was evidence of it. */
  private record ActiveSplit(SplitBrain splitBrain, long seenNanos) {}

  /**
   * Another master that loses the election against us. It normally stops sending as soon as it
   * receives our adverts.
   */
  private record Conflict(InetAddress sender, long firstNanos, long lastNanos) {
    boolean lasts(VrrpSnapshot.Instance instance, long now) {
      long timeoutNanos = 3 * instance.advertInterval().toNanos() + SECOND;
      return lastNanos - firstNanos >= timeoutNanos && now - lastNanos <= timeoutNanos;
    }
  }

  /**
   * The result of a check, by instance.
   *
   * @param masterSince the time of the takeover of each instance that was MASTER when the check
   *     began. It only identifies the takeover, because the wall clock may step backwards
   */
  record CheckResult(Map<String, Instant> masterSince, Map<String, SplitBrainCause> causes) {}

  /**
   * Creates the watch; checks begin with {@link #tick}.
   *
   * @param afterEvents delivers a VRRP snapshot to the given consumer soon, in order with VRRP's
   *     events
   */
  public SplitBrainWatch(
      Supplier<VrrpSnapshot> vrrp,
      Consumer<Consumer<VrrpSnapshot>> afterEvents,
      ServiceDiagnostics services,
      Executor core,
      Consumer<JournalEvent> journal) {
    this.vrrp = vrrp;
    this.afterEvents = afterEvents;
    this.services = services;
    this.core = core;
    this.journal = journal;
  }

  /** Handles an event of VRRP. */
  public void onVrrpEvent(VrrpEvent event) {
    if (event instanceof VrrpEvent.LowerPrioritySeen e) {
      long now = System.nanoTime();
      Conflict known = conflicts.get(e.instance());
      boolean goesOn =
          known != null && known.sender.equals(e.sender()) && now - known.lastNanos < QUIET_NANOS;
      long first = goesOn && known != null ? known.firstNanos : now;
      conflicts.put(e.instance(), new Conflict(e.sender(), first, now));
      if (!goesOn) {
        checkSoon();
      }
    } else if (event instanceof VrrpEvent.StateChanged e) {
      conflicts.remove(e.instance());
      if (e.to() == VrrpState.MASTER) {
        checkSoon();
      }
    } else if (event instanceof VrrpEvent.Resumed || event instanceof VrrpEvent.InstancesRenamed) {
      conflicts.clear();
      checkSoon();
    }
  }

  private void checkSoon() {
    quickChecksLeft = 3; // one check may be running already, and a new cause must be seen twice
    checks.dueAt(System.nanoTime() + SHORT_INTERVAL_NANOS);
  }

  /** Begins a check when one is due; called once a second. */
  public void tick() {
    long now = System.nanoTime();
    if (checks.isDue(now)) {
      checks.start(now, this::runCheck, NO_RESULT, core, this::onCheckDone);
    }
    if (!conflicts.isEmpty()
        || !lastCheck.causes.isEmpty()
        || !active.isEmpty()
        || !services.droppedAdverts().isEmpty()
        || !services.claims().isEmpty()
        || !services.otherMasters().isEmpty()) {
      afterEvents.accept(states -> core.execute(() -> update(states, System.nanoTime())));
    }
  }

  /**
   * Updates the set of split brains, and logs those that are new and those without recent evidence.
   */
  void update(VrrpSnapshot states, long now) {
    conflicts.values().removeIf(conflict -> now - conflict.lastNanos >= QUIET_NANOS);
    Map<InetAddress, ActiveSplit> next = new HashMap<>();
    for (VrrpSnapshot.Instance i : states.instances()) {
      SplitBrain splitBrain = splitBrainOf(i);
      if (splitBrain == null || next.containsKey(splitBrain.vip())) {
        continue;
      }
      ActiveSplit previous = active.get(splitBrain.vip());
      if (previous == null && splitBrain.cause() instanceof SplitBrainCause.Reported) {
        checkSoon(); // the adverts may show a more exact cause
      }
      if (previous == null || !previous.splitBrain.explanation().equals(splitBrain.explanation())) {
        journal.accept(new JournalEvent.SignSeen(splitBrain.explanation()));
      }
      // While one cause changes into another, neither is certain, but both routers are still
      // MASTER.
      boolean traces =
          cause(i) != null
              || lastCheck.causes.containsKey(i.name())
              || services.claims().containsKey(i.name());
      long seen = previous == null || traces ? now : previous.seenNanos;
      if (now - seen < SETTLE_NANOS) {
        next.put(splitBrain.vip(), new ActiveSplit(splitBrain, seen));
      }
    }
    active.forEach((vip, previous) -> {
      if (!next.containsKey(vip)) {
        journal.accept(new JournalEvent.SignGone(previous.splitBrain.explanation()));
      }
    });
    active = next;
  }

  /** Returns the current split brains, at most one for each instance. */
  public List<SplitBrain> splitBrains(VrrpSnapshot states) {
    return states.instances().stream().map(this::splitBrainOf).filter(Objects::nonNull).toList();
  }

  private @Nullable SplitBrain splitBrainOf(VrrpSnapshot.Instance i) {
    if (i.state() != VrrpState.MASTER || i.addresses().isEmpty()) {
      return null;
    }
    InetAddress vip = i.addresses().getFirst().address();
    ActiveSplit previous = active.get(vip);
    SplitBrainCause cause = cause(i);
    if (cause == null && previous != null) {
      cause = previous.splitBrain.cause();
    }
    if (cause == null) {
      return null;
    }
    Instant since =
        previous == null
            ? Instant.now().truncatedTo(ChronoUnit.SECONDS)
            : previous.splitBrain.since();
    boolean virtualMac = services.usesVirtualMac(i.name());
    return new SplitBrain(
        i.name(), vip, since, cause, SplitBrainText.of(i, virtualMac, vip, cause));
  }

  /** Returns the most certain cause of a split brain of this instance, or null if there is none. */
  private @Nullable SplitBrainCause cause(VrrpSnapshot.Instance i) {
    boolean twice = i.since().equals(previousCheck.masterSince.get(i.name()));
    SplitBrainCause seen = twice ? confirmedCause(i) : null;
    if (seen instanceof SplitBrainCause.NotSent) {
      return seen;
    }
    Symptom.AddressTaken claim = services.claims().get(i.name());
    SplitBrainCause claimed =
        claim == null ? null : SplitBrainCause.ofClaim(i, claim, services.claimsProbedAt());
    if (claimed instanceof SplitBrainCause.SameAddress) {
      return claimed;
    }
    for (DroppedAdvert advert : services.droppedAdverts()) {
      // A network that returns our own packets does no harm by itself.
      boolean harmless =
          advert.reason() == VrrpCounter.OTHER_GROUP
              || (advert.reason() == VrrpCounter.OWN_SOURCE && claim == null);
      if (advert.instance().equals(i.name()) && !harmless) {
        return new SplitBrainCause.Dropped(advert);
      }
    }
    if (seen != null) {
      return seen;
    }
    Conflict conflict = conflicts.get(i.name());
    long now = System.nanoTime();
    String peer = services.otherMasters().get(i.name());
    SplitBrainCause reported = peer == null ? null : new SplitBrainCause.Reported(peer);
    if (conflict != null && now - conflict.lastNanos < QUIET_NANOS) {
      // If our adverts do not leave this machine, the other one is not at fault; the next check
      // finds that.
      return conflict.lasts(i, now) && i.adverts().sendErrno() == 0
          ? new SplitBrainCause.IgnoresOurAdverts(conflict.sender)
          : reported;
    }
    return reported == null && twice ? claimed : reported;
  }

  /**
   * Returns the cause that the last two checks agree on, or null if they disagree or the cause no
   * longer applies.
   */
  private @Nullable SplitBrainCause confirmedCause(VrrpSnapshot.Instance i) {
    SplitBrainCause seen = lastCheck.causes.get(i.name());
    SplitBrainCause first = previousCheck.causes.get(i.name());
    return seen == null
            || first == null
            || !seen.getClass().equals(first.getClass())
            || (seen instanceof SplitBrainCause.NotSent && i.adverts().sendErrno() == 0)
        ? null
        : seen;
  }

  // --- the check, on a thread of its own ---

  private CheckResult runCheck() {
    Map<String, Instant> masterSince = new HashMap<>();
    Map<String, SplitBrainCause> seen = Map.of();
    try {
      List<VrrpSnapshot.Instance> masters =
          vrrp.get().instances().stream().filter(i -> i.state() == VrrpState.MASTER).toList();
      masters.forEach(i -> masterSince.put(i.name(), i.since()));
      seen = captureCauses(masters);
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot listen for other masters: {0}", e.getMessage());
    }
    return new CheckResult(masterSince, seen);
  }

  void onCheckDone(CheckResult result) {
    previousCheck = lastCheck;
    lastCheck = result;
    quickChecksLeft = Math.max(0, quickChecksLeft - 1);
    boolean healthy =
        quickChecksLeft == 0
            && result.causes.isEmpty()
            && active.isEmpty()
            && services.claims().isEmpty();
    checks.dueAt(System.nanoTime() + (healthy ? INTERVAL_NANOS : SHORT_INTERVAL_NANOS));
  }

  private Map<String, SplitBrainCause> captureCauses(List<VrrpSnapshot.Instance> masters) {
    if (masters.isEmpty()) {
      return Map.of();
    }
    Duration maxInterval =
        masters.stream()
            .map(VrrpSnapshot.Instance::advertInterval)
            .max(Duration::compareTo)
            .orElse(Duration.ZERO);
    Duration howLong = maxInterval.plus(maxInterval.dividedBy(4)).plusMillis(100);
    Set<CapturedAdvert> arrived =
        CapturedAdvert.listen(
            masters, howLong.compareTo(MAX_CAPTURE_TIME) < 0 ? howLong : MAX_CAPTURE_TIME);
    Map<String, VrrpSnapshot.Instance> after = new HashMap<>();
    vrrp.get().instances().forEach(i -> after.put(i.name(), i));
    Map<String, SplitBrainCause> causes = new HashMap<>();
    for (VrrpSnapshot.Instance i : masters) {
      VrrpSnapshot.Instance now = after.get(i.name());
      SplitBrainCause cause = now == null ? null : SplitBrainCause.of(i, now, arrived);
      if (now != null && cause != null) {
        causes.put(i.name(), withCulprit(now, cause));
      }
    }
    return causes;
  }

  /** Adds to a cause what drops the adverts: a firewall chain, or rp_filter. */
  private static SplitBrainCause withCulprit(VrrpSnapshot.Instance i, SplitBrainCause cause) {
    boolean ipv6 = i.source() instanceof Inet6Address;
    boolean unicast = i.adverts().unicast();
    String device = i.interfaceName().isEmpty() ? null : i.interfaceName();
    return switch (cause) {
      case SplitBrainCause.NotSent(int errno, var _) when errno == Errno.EPERM ->
          new SplitBrainCause.NotSent(
              errno,
              DroppingChain.toBlame(
                  DroppingChain.ofAdverts(
                      Firewall.read(),
                      new DroppingChain.Advert(false, ipv6, unicast, device, i.source(), null))));
      case SplitBrainCause.DroppedByKernel(CapturedAdvert a, var _, boolean _) -> {
        List<DroppingChain> chains =
            DroppingChain.toBlame(
                DroppingChain.ofAdverts(
                    Firewall.read(),
                    new DroppingChain.Advert(
                        true, ipv6, unicast, a.device(), a.sender(), a.destination())));
        yield new SplitBrainCause.DroppedByKernel(
            a, chains, chains.isEmpty() && !ipv6 && isDroppedByRpFilter(a));
      }
      case SplitBrainCause.NotSent _,
          SplitBrainCause.Dropped _,
          SplitBrainCause.OtherId _,
          SplitBrainCause.OtherKind _,
          SplitBrainCause.OtherInterface _,
          SplitBrainCause.IgnoresOurAdverts _,
          SplitBrainCause.SameAddress _,
          SplitBrainCause.Reported _,
          SplitBrainCause.Silent _ ->
          cause;
    };
  }

  /**
   * Returns whether strict rp_filter drops the advert, because the route to its sender uses another
   * device.
   */
  private static boolean isDroppedByRpFilter(CapturedAdvert advert) {
    try (var kernel = new LiveHostNetworkState()) {
      if (kernel.effectiveIpv4Setting("rp_filter", advert.device()) != 1) {
        return false;
      }
    }
    try (var netlink = RtnetlinkClient.open()) {
      var stack = new InterfaceTopology(netlink.links());
      int vrf = stack.link(advert.device()).flatMap(stack::vrf).map(Link::index).orElse(0);
      Route back = netlink.routeTo(advert.sender(), vrf).orElse(null);
      return back == null
          || netlink.link(advert.device()).stream()
              .noneMatch(link -> link.index() == back.outInterface());
    } catch (SyscallException e) {
      return true; // there is no route back at all
    }
  }
}
