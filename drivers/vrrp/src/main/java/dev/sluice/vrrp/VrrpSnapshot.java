package dev.sluice.vrrp;

import dev.sluice.vrrp.copy.SecondPathRule;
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
 * An immutable, detailed report of all VRRP instances at one moment, with counters, history and
 * trackers.
 *
 * <p>The driver builds a snapshot on request, for status output, metrics and SNMP. Decisions are
 * based on the much smaller {@link VrrpStatus} instead.
 *
 * @param realTime whether the VRRP thread runs in a real-time scheduling class
 * @param unmatched the counts of received packets that matched no instance
 * @param lateness how late the timers of the VRRP thread have fired
 * @param missing the routes, rules and static addresses that should be in the kernel but are not
 */
public record VrrpSnapshot(
    List<Instance> instances,
    List<Group> groups,
    List<Script> scripts,
    boolean realTime,
    Map<VrrpCounter, Long> unmatched,
    Lateness lateness,
    List<MissingObject> missing) {

  public VrrpSnapshot {
    instances = List.copyOf(instances);
    groups = List.copyOf(groups);
    scripts = List.copyOf(scripts);
    unmatched = Map.copyOf(unmatched);
    missing = List.copyOf(missing);
  }

  /** Creates a snapshot without timer statistics or missing objects. */
  public VrrpSnapshot(
      List<Instance> instances,
      List<Group> groups,
      List<Script> scripts,
      boolean realTime,
      Map<VrrpCounter, Long> unmatched) {
    this(
        instances,
        groups,
        scripts,
        realTime,
        unmatched,
        new Lateness(0, 0, 0, 0, 0, null),
        List.of());
  }

  /** Returns the snapshot that applies while VRRP is not running. */
  public static VrrpSnapshot empty() {
    return new VrrpSnapshot(List.of(), List.of(), List.of(), false, Map.of());
  }

  /**
   * How late the timers have fired since startup. The percentiles are accurate to a factor of two.
   *
   * @param count the number of timers that have fired
   * @param recentMaxNanos the worst delay of the last five minutes
   * @param delay the last long delay that was not overshadowed by a recent longer one, or null
   */
  public record Lateness(
      long count,
      long medianNanos,
      long p99Nanos,
      long maxNanos,
      long recentMaxNanos,
      @Nullable Delay delay) {}

  /**
   * A long delay of the VRRP thread.
   *
   * @param at when it ended
   * @param cause the likely cause, as a clause
   */
  public record Delay(Instant at, long nanos, String cause) {}

  /**
   * The details of one VRRP instance.
   *
   * @param interfaceName the instance's interface, or empty if a unicast instance has none
   *     configured
   * @param terms how the effective priority adds up, such as "base 100 −20 chk"
   * @param addresses the virtual addresses that the adverts list
   * @param excluded the virtual addresses that a MASTER also owns, but does not list in its adverts
   * @param master the current master: this router, the sender of the last advert, or null if
   *     unknown
   * @param masterInterval the advert interval of the master
   * @param since the time of the last state change
   * @param timer the time until the next advert as MASTER, or until the Master_Down_Timer expires
   *     as BACKUP; null if no timer runs
   * @param counters all counters, including those that are 0
   * @param faults the descriptions of the faults; empty except in FAULT, or in INIT while scripts
   *     have not run yet
   * @param trackers all trackers of the instance, including those of its sync group
   * @param election the facts besides the priorities that decide who is MASTER
   * @param lease the lease of the virtual addresses
   * @param adverts how adverts are sent and received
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
   * How an instance sends and receives its adverts.
   *
   * @param unicast true if adverts go to the listed peers, false if they go to the multicast group
   * @param sendErrno the errno with which the kernel rejected the last advert for some destination,
   *     or 0 if the advert was sent to all destinations
   * @param received the number of adverts that reached the instance, including dropped ones
   * @param lastDropped for each reason, the sender whose advert was last dropped for that reason
   */
  public record Adverts(
      boolean unicast,
      int sendErrno,
      long received,
      Copies copies,
      Map<VrrpCounter, VrrpEvent.PacketRejected> lastDropped) {}

  /**
   * The state of the copies of an instance's adverts. Load balancers that replicate their
   * connections to each other (connection sync) also send each advert a second time over UDP, in
   * case the network filters VRRP.
   *
   * @param unavailableReason why the instance has no copies although connection sync is on, or null
   *     if nothing prevents them
   * @param port the UDP port of connection sync, or 0 without connection sync
   * @param answering the peers that exchange copies with the instance
   * @param silent the peers to which copies are sent, but which do not respond
   * @param onlyCopiesFrom the routers whose adverts currently arrive only as copies
   * @param secondPath the copies on the network of the VIPs, or null if the instance has none
   */
  public record Copies(
      @Nullable UnavailableReason unavailableReason,
      int port,
      List<InetAddress> answering,
      List<InetAddress> silent,
      List<InetAddress> onlyCopiesFrom,
      @Nullable SecondPath secondPath) {
    /** The value without connection sync. */
    public static final Copies NONE = new Copies(null, 0, List.of(), List.of(), List.of());

    /** The reasons why an instance cannot exchange copies of its adverts. */
    public enum UnavailableReason {
      /** No key is available to sign the copies. */
      NO_KEY,
      /** The instance sends its adverts through a macvlan (virtual MAC) or ipvlan device. */
      VIRTUAL_DEVICE,
      /** The instance lacks its interface or its source address. */
      NO_SOCKET,
      /** None of the peers of connection sync is also a VRRP peer on the instance's interface. */
      OTHER_NETWORK
    }

    public Copies {
      answering = List.copyOf(answering);
      silent = List.copyOf(silent);
      onlyCopiesFrom = List.copyOf(onlyCopiesFrom);
    }

    /** Creates the state of an instance without a second path. */
    public Copies(
        @Nullable UnavailableReason unavailableReason,
        int port,
        List<InetAddress> answering,
        List<InetAddress> silent,
        List<InetAddress> onlyCopiesFrom) {
      this(unavailableReason, port, answering, silent, onlyCopiesFrom, null);
    }

    /** Returns whether the instance has peers for copies, and all of them respond. */
    public boolean isWorking() {
      return !answering.isEmpty() && silent.isEmpty();
    }
  }

  /**
   * The copies of an instance's adverts on the network of its VIPs, which replace the interface of
   * the adverts when that fails.
   *
   * @param device the interface of the VIPs
   * @param answering the peers that answer there with signed replies
   * @param onlyFrom the routers whose adverts currently arrive only there
   */
  public record SecondPath(
      String device,
      SecondPathRule.Verdict verdict,
      List<InetAddress> answering,
      List<InetAddress> onlyFrom) {}

  /**
   * The {@code vip_lease} of an instance: how long the kernel keeps virtual addresses that the
   * daemon no longer renews.
   *
   * @param seconds the configured lease, or 0 if the addresses never expire
   * @param active whether the addresses currently have the lease, which requires that another
   *     router exists to take them over
   */
  public record Lease(int seconds, boolean active) {}

  /**
   * The state of one tracker: a script, interface or other monitored object that either adjusts the
   * instance's priority or puts the instance into FAULT.
   *
   * @param weight the configured weight; 0 means that a failure puts the instance into FAULT
   * @param reverse whether the keyword {@code reverse} inverts the tracker's effect
   * @param processes the number of running processes, or 0 for other kinds of tracker
   * @param evidence the details of the last result; may be empty
   * @param term the amount that the tracker currently adds to the priority
   * @param fault whether the tracker currently keeps the instance from being MASTER
   * @param fused whether this is a BFD session whose timeout ends the wait for the master's adverts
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
    /** Returns the kind of the tracker in lowercase, such as {@code script}. */
    public String kind() {
      return source.name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * The facts besides the priorities that decide whether an instance becomes MASTER.
   *
   * @param preemptIn the time until {@code preempt_delay} ends, or null if that delay is not
   *     running
   * @param wantsMaster whether the instance's timer has expired while its sync group is not ready
   *     yet
   * @param yieldsToOwner whether this address owner (priority 255) has yielded to another router
   *     that also claims to be the owner
   * @param history the most recent state changes, newest first
   * @param decisions the decisions that led to the current state, oldest first. They include
   *     decisions that changed nothing, such as a rejected claim of another master or a wait
   *     because of {@code nopreempt}.
   * @param standbySince when an operator put the instance on standby, so that another router is
   *     master; null if the instance is not on standby
   */
  public record Election(
      @Nullable Duration preemptIn,
      boolean wantsMaster,
      boolean yieldsToOwner,
      List<Transition> history,
      List<Decision> decisions,
      @Nullable Instant standbySince) {
    private static final Election NONE =
        new Election(null, false, false, List.of(), List.of(), null);

    public Election {
      history = List.copyOf(history);
      decisions = List.copyOf(decisions);
    }

    /** Returns the value for an instance that has no history yet. */
    public static Election none() {
      return NONE;
    }
  }

  /**
   * One decision about who is MASTER, with its reason.
   *
   * @param state the state that resulted from the decision
   * @param text the reason as a phrase, such as "10.0.0.2 has the higher priority"
   * @param priority this router's effective priority at that time
   * @param terms how that priority added up
   * @param other the other router involved in the decision, or null if there was none
   * @param otherPriority the other router's priority, or 0 if it had resigned or there was none
   * @param preemption whether one router has preempted the other, so that the text names both
   *     priorities
   */
  public record Decision(
      Instant at,
      VrrpState state,
      String text,
      int priority,
      String terms,
      @Nullable InetAddress other,
      int otherPriority,
      boolean preemption) {}

  /**
   * One state change of an instance.
   *
   * @param cause the reason as a phrase, such as "no master heard"
   * @param priority the effective priority at that time
   * @param terms how that priority added up
   * @param adjusted whether there was a term besides the base priority
   */
  public record Transition(
      Instant at,
      VrrpState from,
      VrrpState to,
      String cause,
      int priority,
      String terms,
      boolean adjusted) {}

  /**
   * The state of one virtual address.
   *
   * @param present whether the kernel reports the address on the device
   * @param failure why a MASTER could not add the address, or empty if nothing failed
   */
  public record Address(
      InetAddress address, int prefixLength, String device, boolean present, String failure) {}

  /**
   * An address, route or rule that should be in the kernel but is not.
   *
   * @param instance the MASTER that should have the object, or empty for a static object
   * @param object the object in iproute2 notation
   */
  public record MissingObject(String instance, String object, String reason) {
    /** Returns the message for the status output. */
    public String message() {
      String summary =
          instance.isEmpty()
              ? "static " + object + " is missing"
              : instance + " is MASTER without " + object;
      return summary + ": " + reason;
    }
  }

  /** The state and the members of a sync group. */
  public record Group(String name, VrrpState state, List<String> members) {
    public Group {
      members = List.copyOf(members);
    }
  }

  /**
   * The state of a tracked script, after {@code rise} and {@code fall} are applied.
   *
   * @param evidence the details of the last result
   * @param flaps how often the script has left the status UP
   */
  public record Script(
      String name,
      ScriptHealth.Status status,
      String evidence,
      @Nullable Instant since,
      long flaps) {}
}
