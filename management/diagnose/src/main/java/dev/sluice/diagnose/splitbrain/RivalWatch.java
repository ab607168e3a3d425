package dev.sluice.diagnose.splitbrain;

import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.diagnose.machine.LiveKernel;
import dev.sluice.diagnose.symptom.DroppedAdvert;
import dev.sluice.diagnose.watch.ServiceWatch;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.LinkStack;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteNetlink;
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
 * Detects a second MASTER of one of our instances, and the cause. VRRP's events show most of them.
 * For the rest a separate thread collects the adverts that arrive at the devices, for an advert
 * interval. A cause counts when two of these checks agree, so that no takeover raises an alarm.
 * Apart from that thread everything runs on the core thread.
 */
public final class RivalWatch {
  private static final System.Logger LOG = System.getLogger(RivalWatch.class.getName());
  private static final long SECOND = 1_000_000_000L;
  private static final long CALM_NANOS = 30 * SECOND;

  /** Interval of checks after an instance became MASTER, and while there is a fault. */
  private static final long SOON_NANOS = 2 * SECOND;

  private static final Duration LONGEST = Duration.ofSeconds(5);

  /** Time after its last advert in which a losing master may still answer for the addresses. */
  private static final long QUIET_NANOS = 15 * SECOND;

  /** Long enough for another check and another probe of the links to find the other master. */
  private static final long SETTLE_NANOS = 8 * SECOND;

  private final Supplier<VrrpSnapshot> vrrp;
  private final Consumer<Consumer<VrrpSnapshot>> afterEvents;
  private final ServiceWatch services;
  private final Executor core;
  private final Consumer<JournalEvent> journal;

  /** Masters that go on although they lose, by our instance. */
  private final Map<String, Conflict> conflicts = new HashMap<>();

  private Look last = new Look(Instant.EPOCH, Map.of());
  private Look before = last;
  private long nextLook = System.nanoTime();

  /** Number of checks that follow soon, whatever they show. */
  private int more;

  private boolean looking;

  /** By virtual address, which stays when an instance is renamed. */
  private Map<InetAddress, Standing> standing = Map.of();

  /** A second master, and when anything last pointed to it. */
  private record Standing(Trouble trouble, long seenNanos) {}

  /** A master that loses against us; it stops when it receives our adverts. */
  private record Conflict(InetAddress sender, long firstNanos, long lastNanos) {
    boolean lasts(VrrpSnapshot.Instance instance, long now) {
      long patience = 3 * instance.advertInterval().toNanos() + SECOND;
      return lastNanos - firstNanos >= patience && now - lastNanos <= patience;
    }
  }

  /** The result of a check, by instance. */
  private record Look(Instant begun, Map<String, Cause> causes) {}

  /**
   * Creates it; checks begin with {@link #tick}.
   *
   * @param afterEvents passes on a snapshot of VRRP soon, in order with its events
   */
  public RivalWatch(
      Supplier<VrrpSnapshot> vrrp,
      Consumer<Consumer<VrrpSnapshot>> afterEvents,
      ServiceWatch services,
      Executor core,
      Consumer<JournalEvent> journal) {
    this.vrrp = vrrp;
    this.afterEvents = afterEvents;
    this.services = services;
    this.core = core;
    this.journal = journal;
  }

  /** Handles an event of VRRP. */
  public void heard(VrrpEvent event) {
    if (event instanceof VrrpEvent.LowerPrioritySeen e) {
      long now = System.nanoTime();
      Conflict known = conflicts.get(e.instance());
      boolean goesOn =
          known != null && known.sender.equals(e.sender()) && now - known.lastNanos < QUIET_NANOS;
      long first = goesOn && known != null ? known.firstNanos : now;
      conflicts.put(e.instance(), new Conflict(e.sender(), first, now));
      if (!goesOn) {
        lookSoon();
      }
    } else if (event instanceof VrrpEvent.StateChanged e) {
      conflicts.remove(e.instance());
      if (e.to() == VrrpState.MASTER) {
        lookSoon();
      }
    } else if (event instanceof VrrpEvent.Resumed || event instanceof VrrpEvent.InstancesRenamed) {
      conflicts.clear();
      lookSoon();
    }
  }

  private void lookSoon() {
    more = 3; // one may be under way, and what is new has to be seen twice
    nextLook = System.nanoTime() + SOON_NANOS;
  }

  /** Begins a check when one is due; called once a second. */
  public void tick() {
    if (!looking && System.nanoTime() - nextLook >= 0) {
      var _ = Thread.ofPlatform().name("sluice-rivals").daemon().start(this::look);
      looking = true;
    }
    if (!conflicts.isEmpty()
        || !last.causes.isEmpty()
        || !standing.isEmpty()
        || !services.droppedAdverts().isEmpty()
        || !services.claims().isEmpty()) {
      afterEvents.accept(states -> core.execute(() -> update(states, System.nanoTime())));
    }
  }

  /** Reports second masters that are new, and those of which no trace is left. */
  void update(VrrpSnapshot states, long now) {
    Map<InetAddress, Standing> next = new HashMap<>();
    for (VrrpSnapshot.Instance i : states.instances()) {
      Trouble trouble = trouble(i);
      if (trouble == null || next.containsKey(trouble.vip())) {
        continue;
      }
      Standing stood = standing.get(trouble.vip());
      if (stood == null || !stood.trouble.explanation().equals(trouble.explanation())) {
        journal.accept(new JournalEvent.SignSeen(trouble.explanation()));
      }
      // While one cause gives way to another, neither is certain, but both routers are still
      // MASTER.
      boolean traces =
          cause(i) != null
              || last.causes.containsKey(i.name())
              || services.claims().containsKey(i.name());
      long seen = stood == null || traces ? now : stood.seenNanos;
      if (now - seen < SETTLE_NANOS) {
        next.put(trouble.vip(), new Standing(trouble, seen));
      }
    }
    standing.forEach((vip, stood) -> {
      if (!next.containsKey(vip)) {
        journal.accept(new JournalEvent.SignGone(stood.trouble.explanation()));
      }
    });
    standing = next;
  }

  /** The present second masters, at most one for each instance. */
  public List<Trouble> troubles(VrrpSnapshot states) {
    return states.instances().stream().map(this::trouble).filter(Objects::nonNull).toList();
  }

  private @Nullable Trouble trouble(VrrpSnapshot.Instance i) {
    if (i.state() != VrrpState.MASTER || i.addresses().isEmpty()) {
      return null;
    }
    InetAddress vip = i.addresses().getFirst().address();
    Standing stood = standing.get(vip);
    Cause cause = cause(i);
    if (cause == null && stood != null) {
      cause = stood.trouble.cause();
    }
    if (cause == null) {
      return null;
    }
    Instant since =
        stood == null ? Instant.now().truncatedTo(ChronoUnit.SECONDS) : stood.trouble.since();
    boolean virtualMac = services.usesVirtualMac(i.name());
    return new Trouble(i.name(), vip, since, cause, CauseText.of(i, virtualMac, vip, cause));
  }

  /** The most certain cause; null: none. */
  private @Nullable Cause cause(VrrpSnapshot.Instance i) {
    boolean twice = i.since().isBefore(before.begun);
    Cause seen = twice ? agreed(i) : null;
    if (seen instanceof Cause.NotSent) {
      return seen;
    }
    Symptom.AddressTaken claim = services.claims().get(i.name());
    Cause claimed = claim == null ? null : Cause.ofClaim(i, claim, services.claimsProbedAt());
    if (claimed instanceof Cause.SameAddress) {
      return claimed;
    }
    for (DroppedAdvert advert : services.droppedAdverts()) {
      // A network that returns our own packets does no harm by itself.
      boolean harmless =
          advert.reason() == VrrpCounter.OTHER_GROUP
              || (advert.reason() == VrrpCounter.OWN_SOURCE && claim == null);
      if (advert.instance().equals(i.name()) && !harmless) {
        return new Cause.Dropped(advert);
      }
    }
    if (seen != null) {
      return seen;
    }
    Conflict conflict = conflicts.get(i.name());
    long now = System.nanoTime();
    if (conflict != null && now - conflict.lastNanos < QUIET_NANOS) {
      // If our adverts do not leave this machine, the other one is not at fault; the next check
      // finds that.
      return conflict.lasts(i, now) && i.adverts().refused() == 0
          ? new Cause.Deaf(conflict.sender)
          : null;
    }
    return twice ? claimed : null;
  }

  /** The cause that the last two checks agree on, if it is still valid. */
  private @Nullable Cause agreed(VrrpSnapshot.Instance i) {
    Cause seen = last.causes.get(i.name());
    Cause first = before.causes.get(i.name());
    return seen == null
            || first == null
            || !seen.getClass().equals(first.getClass())
            || (seen instanceof Cause.NotSent && i.adverts().refused() == 0)
        ? null
        : seen;
  }

  // --- the check, on a thread of its own ---

  private void look() {
    Instant begun = Instant.now();
    Map<String, Cause> seen = Map.of();
    try {
      seen = seen();
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot listen for other masters: {0}", e.getMessage());
    } finally {
      var now = new Look(begun, seen);
      core.execute(() -> looked(now));
    }
  }

  private void looked(Look now) {
    looking = false;
    before = last;
    last = now;
    more = Math.max(0, more - 1);
    boolean calm =
        more == 0 && now.causes.isEmpty() && standing.isEmpty() && services.claims().isEmpty();
    nextLook = System.nanoTime() + (calm ? CALM_NANOS : SOON_NANOS);
  }

  private Map<String, Cause> seen() {
    List<VrrpSnapshot.Instance> masters =
        vrrp.get().instances().stream().filter(i -> i.state() == VrrpState.MASTER).toList();
    if (masters.isEmpty()) {
      return Map.of();
    }
    Duration longest =
        masters.stream()
            .map(VrrpSnapshot.Instance::advertInterval)
            .max(Duration::compareTo)
            .orElse(Duration.ZERO);
    Duration howLong = longest.plus(longest.dividedBy(4)).plusMillis(100);
    Set<ReceivedAdvert> arrived =
        ReceivedAdvert.listen(masters, howLong.compareTo(LONGEST) < 0 ? howLong : LONGEST);
    Map<String, VrrpSnapshot.Instance> after = new HashMap<>();
    vrrp.get().instances().forEach(i -> after.put(i.name(), i));
    Map<String, Cause> causes = new HashMap<>();
    for (VrrpSnapshot.Instance i : masters) {
      VrrpSnapshot.Instance now = after.get(i.name());
      Cause cause = now == null ? null : Cause.of(i, now, arrived);
      if (now != null && cause != null) {
        causes.put(i.name(), blamed(now, cause));
      }
    }
    return causes;
  }

  /** Adds the firewall's chain, or the kernel's reason, to a cause. */
  private static Cause blamed(VrrpSnapshot.Instance i, Cause cause) {
    boolean ipv6 = i.source() instanceof Inet6Address;
    boolean unicast = i.adverts().unicast();
    String device = i.interfaceName().isEmpty() ? null : i.interfaceName();
    return switch (cause) {
      case Cause.NotSent(int errno, var _) when errno == Errno.EPERM ->
          new Cause.NotSent(
              errno,
              DroppingChain.toBlame(
                  DroppingChain.read(
                      new DroppingChain.Advert(false, ipv6, unicast, device, i.source(), null))));
      case Cause.Withheld(ReceivedAdvert a, var _, boolean _) -> {
        List<DroppingChain> chains =
            DroppingChain.toBlame(
                DroppingChain.read(
                    new DroppingChain.Advert(
                        true, ipv6, unicast, a.device(), a.sender(), a.destination())));
        yield new Cause.Withheld(a, chains, chains.isEmpty() && !ipv6 && strict(a));
      }
      case Cause.NotSent _,
          Cause.Dropped _,
          Cause.OtherId _,
          Cause.OtherKind _,
          Cause.OtherInterface _,
          Cause.Deaf _,
          Cause.SameAddress _,
          Cause.Silent _ ->
          cause;
    };
  }

  /** Whether rp_filter drops it: the route to its sender uses another device. */
  private static boolean strict(ReceivedAdvert advert) {
    try (var kernel = new LiveKernel()) {
      if (kernel.effective("rp_filter", advert.device()) != 1) {
        return false;
      }
    }
    try (var netlink = RouteNetlink.open()) {
      var stack = new LinkStack(netlink.links());
      int vrf = stack.link(advert.device()).flatMap(stack::vrf).map(Link::index).orElse(0);
      Route back = netlink.routeTo(advert.sender(), vrf).orElse(null);
      return back == null
          || netlink.link(advert.device()).stream()
              .noneMatch(link -> link.index() == back.outInterface());
    } catch (SyscallException e) {
      return true; // there is no way back at all
    }
  }
}
