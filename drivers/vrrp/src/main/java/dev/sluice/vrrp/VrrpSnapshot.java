package dev.sluice.vrrp;

import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.ScriptHealth;
import dev.sluice.vrrp.machine.TrackerReading;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of all instances at one moment; immutable.
 *
 * @param realTime whether the thread has the real-time class
 * @param unmatched packets that no instance could be found for
 * @param lateness of the thread's timers
 * @param missing routes, rules and static addresses that should be in the kernel and are not
 */
public record VrrpSnapshot(
    List<Instance> instances,
    List<Group> groups,
    List<Script> scripts,
    boolean realTime,
    Map<VrrpCounter, Long> unmatched,
    Lateness lateness,
    List<Missing> missing) {

  public VrrpSnapshot {
    instances = List.copyOf(instances);
    groups = List.copyOf(groups);
    scripts = List.copyOf(scripts);
    unmatched = Map.copyOf(unmatched);
    missing = List.copyOf(missing);
  }

  /** A snapshot of a thread whose timers were never late. */
  public VrrpSnapshot(
      List<Instance> instances,
      List<Group> groups,
      List<Script> scripts,
      boolean realTime,
      Map<VrrpCounter, Long> unmatched) {
    this(instances, groups, scripts, realTime, unmatched, new Lateness(0, 0, 0, 0), List.of());
  }

  /** Before anything runs. */
  public static VrrpSnapshot empty() {
    return new VrrpSnapshot(List.of(), List.of(), List.of(), false, Map.of());
  }

  /**
   * How late timers ran since the start; percentiles to a factor of two.
   *
   * @param count timers that ran
   */
  public record Lateness(long count, long medianNanos, long p99Nanos, long worstNanos) {}

  /**
   * An instance.
   *
   * @param interfaceName empty: none configured (unicast)
   * @param terms the effective priority's sum in words: "base 100 −20 chk"
   * @param addresses as advertised; {@code excluded}: only held
   * @param master who is master: ourselves, the router heard last, or null
   * @param masterInterval the interval the master announces
   * @param since of the last change of state
   * @param timer until the next deadline: the advert (MASTER) or Master_Down (BACKUP); null: none
   * @param counters every counter, also those at 0
   * @param faults in words; empty unless FAULT, or INIT while scripts have not run
   * @param trackers everything it tracks, its group's trackers included
   * @param election the other facts that decide about MASTER
   * @param lease of its addresses
   * @param adverts sent and heard
   */
  public record Instance(
      String name,
      VrrpState state,
      int virtualRouterId,
      int version,
      String interfaceName,
      @Nullable InetAddress source,
      int basePriority,
      int effectivePriority,
      String terms,
      List<Address> addresses,
      List<Address> excluded,
      @Nullable InetAddress master,
      int masterPriority,
      Duration advertInterval,
      Duration masterInterval,
      boolean preempt,
      @Nullable String group,
      Instant since,
      @Nullable Duration timer,
      Map<VrrpCounter, Long> counters,
      List<String> faults,
      List<Tracker> trackers,
      Election election,
      Lease lease,
      Adverts adverts) {

    public Instance {
      addresses = List.copyOf(addresses);
      excluded = List.copyOf(excluded);
      counters = Map.copyOf(counters);
      faults = List.copyOf(faults);
      trackers = List.copyOf(trackers);
    }
  }

  /**
   * An instance's adverts.
   *
   * @param unicast sent to listed peers, else to the multicast group
   * @param refused why the kernel refused the last one for some destination, an errno; 0: it took
   *     all
   * @param heard how many reached the instance, the dropped ones included
   */
  public record Adverts(boolean unicast, int refused, long heard, Copies copies) {
    /** Of a router without connection sync. */
    public Adverts(boolean unicast, int refused, long heard) {
      this(unicast, refused, heard, Copies.NONE);
    }
  }

  /**
   * The copies of an instance's adverts, which travel over UDP.
   *
   * @param obstacle why it has none in spite of connection sync; null: nothing prevents them
   * @param port of connection sync; 0: there is none
   * @param answering the peers that exchange copies with it
   * @param silent the peers that get its copies, but do not answer
   * @param onlyFrom the routers whose adverts arrive only as copies at present
   */
  public record Copies(
      @Nullable Obstacle obstacle,
      int port,
      List<InetAddress> answering,
      List<InetAddress> silent,
      List<InetAddress> onlyFrom) {
    /** Without connection sync. */
    public static final Copies NONE = new Copies(null, 0, List.of(), List.of(), List.of());

    /** Why an instance has no copies. */
    public enum Obstacle {
      NO_KEY,
      /** Its adverts use the device of a virtual MAC or an ipvlan. */
      VIRTUAL_DEVICE,
      /** It lacks its interface or its source address. */
      NO_SOCKET,
      /** Connection sync reaches none of its VRRP peers on its interface. */
      OTHER_NETWORK
    }

    public Copies {
      answering = List.copyOf(answering);
      silent = List.copyOf(silent);
      onlyFrom = List.copyOf(onlyFrom);
    }

    /** Whether there are peers for copies, and all of them answer. */
    public boolean work() {
      return !answering.isEmpty() && silent.isEmpty();
    }
  }

  /**
   * {@code vip_lease}: how long the kernel keeps addresses that we no longer renew.
   *
   * @param seconds 0: for ever
   * @param runs whether addresses have it now: there is somebody to yield to
   */
  public record Lease(int seconds, boolean runs) {}

  /**
   * Something that an instance tracks: a term of its effective priority, or a fault.
   *
   * @param weight 0: when it is bad, the instance is in FAULT
   * @param processes how many run; 0 for other sources
   * @param evidence what the last look at it said; may be empty
   * @param term what it adds to the priority now
   * @param fault whether it keeps the instance from being MASTER
   * @param fused whether its time-out ends the wait for the master
   */
  public record Tracker(
      Source source,
      String name,
      int weight,
      boolean reverse,
      TrackerReading reading,
      int processes,
      String evidence,
      int term,
      boolean fault,
      boolean fused) {
    /** Its source in a word: {@code script}. */
    public String kind() {
      return source.name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * The facts that decide about MASTER, besides the priorities.
   *
   * @param preemptIn until preempt_delay ends; null: none runs
   * @param wantsMaster its timer expired, and the sync group is not ready
   * @param steppedDown an owner that yields to another owner
   * @param history its last changes of state, the newest first
   * @param decisions the chain that led to the present state, oldest first; also those that changed
   *     nothing: a bid that lost, a wait that nopreempt asks for
   * @param standsBackSince when an operator told it to leave the mastership to others; null: nobody
   *     did, or that is over
   */
  public record Election(
      @Nullable Duration preemptIn,
      boolean wantsMaster,
      boolean steppedDown,
      List<Transition> history,
      List<Decision> decisions,
      @Nullable Instant standsBackSince) {
    private static final Election NONE =
        new Election(null, false, false, List.of(), List.of(), null);

    public Election {
      history = List.copyOf(history);
      decisions = List.copyOf(decisions);
    }

    /** Nothing has happened yet. */
    public static Election none() {
      return NONE;
    }
  }

  /**
   * A decision about who is MASTER.
   *
   * @param state the one decided for
   * @param text why, as a sentence part: "10.0.0.2 has the higher priority"
   * @param priority our effective priority then
   * @param terms its sum in words
   * @param other the router that had a say; null: none
   * @param otherPriority its priority; 0 also when it left
   */
  public record Decision(
      Instant at,
      VrrpState state,
      String text,
      int priority,
      String terms,
      @Nullable InetAddress other,
      int otherPriority) {}

  /**
   * A change of state.
   *
   * @param cause a sentence part: "no master heard"
   * @param priority the effective one, then
   * @param terms its sum in words
   */
  public record Transition(
      Instant at, VrrpState from, VrrpState to, String cause, int priority, String terms) {}

  /**
   * A virtual address.
   *
   * @param present whether the device has it, as the kernel tells
   * @param failure why a MASTER could not set it; empty: nothing is wrong
   */
  public record Address(
      InetAddress address, int prefixLength, String device, boolean present, String failure) {}

  /**
   * An object that the kernel lacks.
   *
   * @param instance the MASTER that should have it; empty: it is static
   * @param object in iproute2's words
   */
  public record Missing(String instance, String object, String reason) {
    /** For the status. */
    public String sentence() {
      String what =
          instance.isEmpty()
              ? "static " + object + " is missing"
              : instance + " is MASTER without " + object;
      return what + ": " + reason;
    }
  }

  /** A sync group. */
  public record Group(String name, VrrpState state, List<String> members) {
    public Group {
      members = List.copyOf(members);
    }
  }

  /**
   * A script as the instances see it.
   *
   * @param evidence what the last result said
   * @param flaps how often it was UP and no longer is
   */
  public record Script(
      String name,
      ScriptHealth.Status status,
      String evidence,
      @Nullable Instant since,
      long flaps) {}
}
