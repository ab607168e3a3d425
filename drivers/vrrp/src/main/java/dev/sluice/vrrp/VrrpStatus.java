package dev.sluice.vrrp;

import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The whole state that others act on. Unlike {@link VrrpSnapshot} it has no counters, history or
 * texts, and is cheap enough to be sent at every change.
 *
 * @param instances in configured order; an unchanged one is the same object as in the last status
 * @param contests see {@link VrrpListener#contested}
 * @param revision the last one given to the driver; the status reflects every call before that
 */
public record VrrpStatus(List<Instance> instances, long contests, long revision) {
  /** Before anything runs. */
  public static final VrrpStatus NONE = new VrrpStatus(List.of(), 0, 0);

  public VrrpStatus {
    instances = List.copyOf(instances);
  }

  /**
   * An instance.
   *
   * @param interfaceName empty: none configured (unicast)
   * @param priority the effective one
   * @param addresses as advertised; {@code excluded}: only held
   * @param master who is master: this router, the router heard last, or null
   * @param masterPriority 0: it has left, or there is none
   * @param standsBackSince when an operator told it to leave the mastership to others; null: no
   *     such order is active
   * @param offering whether it is a MASTER that has offered its addresses and waits for a successor
   * @param terms how often it has become MASTER or resumed as MASTER; survives a rename
   * @param recoveries how often it went from FAULT to another state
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
      @Nullable Instant standsBackSince,
      boolean offering,
      long terms,
      long recoveries) {
    public Instance {
      addresses = List.copyOf(addresses);
      excluded = List.copyOf(excluded);
    }
  }
}
