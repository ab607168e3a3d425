package dev.sluice.vrrp;

import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of all VRRP instances, on which the rest of the daemon bases its decisions. The VRRP
 * thread pushes it to {@link VrrpListener#onStatusChanged} at every change.
 *
 * <p>{@link VrrpSnapshot}, in contrast, is the detailed report for operators, which is built only
 * on request. A status has no packet counters, history or texts, so it is cheap to build.
 *
 * @param instances the instances in configuration order; an unchanged instance is the same object
 *     as in the previous status
 * @param dualMasterCount how often this router has met another live master; see {@link
 *     VrrpListener#onDualMaster}
 * @param revision the number of the last request that this status reflects. The daemon numbers each
 *     configuration and each command that it sends to the driver, and knows that a request has
 *     taken effect when a status carries that number or a higher one.
 * @param unrepaired by the name of a MASTER, what it has been unable to restore for longest
 */
public record VrrpStatus(
    List<Instance> instances,
    long dualMasterCount,
    long revision,
    Map<String, Unrepaired> unrepaired) {
  /** The status before any instance runs. */
  public static final VrrpStatus NONE = new VrrpStatus(List.of(), 0, 0);

  public VrrpStatus {
    instances = List.copyOf(instances);
    unrepaired = Map.copyOf(unrepaired);
  }

  /** Creates a status in which no MASTER lacks anything. */
  public VrrpStatus(List<Instance> instances, long dualMasterCount, long revision) {
    this(instances, dualMasterCount, revision, Map.of());
  }

  /**
   * An address, route or rule on which a MASTER's clients depend, and which the kernel refuses or
   * another program keeps removing. The driver goes on trying to restore it.
   *
   * @param object the description of the object, for operators
   * @param address the object if it is an address, or null for a route or a rule
   */
  public record Unrepaired(String object, @Nullable InetAddress address) {}

  /**
   * The status of one instance. A receiver may skip statuses, and so miss a short period as MASTER
   * or in FAULT. It can detect such a period because {@code masterTerms} or {@code recoveries} has
   * risen.
   *
   * @param group the name of the instance's sync group, or null if it has none
   * @param interfaceName the instance's interface, or empty if a unicast instance has none
   *     configured
   * @param priority the effective priority
   * @param addresses the virtual addresses that the adverts list
   * @param excluded the virtual addresses that a MASTER also owns, but does not list in its adverts
   * @param master the current master: this router, the sender of the last advert, or null if
   *     unknown
   * @param masterPriority the master's priority, or 0 if the master has resigned or is unknown
   * @param standbySince when an operator put the instance on standby, so that another router is
   *     master; null if the instance is not on standby
   * @param resigning whether the instance is a MASTER that has sent priority 0 and waits for a
   *     successor
   * @param masterTerms how often the instance has become MASTER or resumed as MASTER; survives a
   *     rename
   * @param recoveries how often the instance has left FAULT
   * @param onlyCopies whether adverts arrive only as their copies over UDP, as of the last advert
   */
  public record Instance(
      String name,
      @Nullable String group,
      int virtualRouterId,
      String interfaceName,
      VrrpState state,
      int priority,
      List<InetAddress> addresses,
      List<InetAddress> excluded,
      @Nullable InetAddress master,
      int masterPriority,
      Duration advertInterval,
      @Nullable Instant standbySince,
      boolean resigning,
      long masterTerms,
      long recoveries,
      boolean onlyCopies) {
    public Instance {
      addresses = List.copyOf(addresses);
      excluded = List.copyOf(excluded);
    }
  }
}
