package dev.sluice.config.model.vrrp;

import java.net.InetAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The defaults of VRRP instances, from {@code global_defs}.
 *
 * @param startupDelay how long after the start nothing is sent or promoted
 * @param delayAfterBoot the same after the machine's start
 */
public record VrrpDefs(
    Adverts adverts,
    Election election,
    Announcing announcing,
    Interfaces interfaces,
    Firewall firewall,
    boolean notifyPriorityChanges,
    Duration startupDelay,
    Duration delayAfterBoot) {

  /** The content of adverts, their destination, and the conditions for accepting them. */
  public record Adverts(
      int version,
      InetAddress multicastGroup4,
      InetAddress multicastGroup6,
      boolean checksumAsV2,
      boolean checkUnicastSource,
      boolean skipCheckAdvAddr,
      boolean ownerIgnoreAdverts,
      boolean logUnknownVrids) {}

  /** Settings of the election. */
  public record Election(
      boolean strict,
      boolean lowerPrioNoAdvert,
      boolean higherPrioSendAdvert,
      int downTimerAdverts) {}

  /**
   * How addresses are announced.
   *
   * @param gnaInterval gap between two neighbour advertisements; zero: back to back
   * @param garpExtraInterfaceSeconds between announcements on virtual MACs that carry no adverts;
   *     0: off
   */
  public record Announcing(
      GarpSettings garp,
      Duration gnaInterval,
      int garpExtraInterfaceSeconds,
      boolean garpExtraAll) {}

  /** Settings of interfaces, and the names of virtual ones. */
  public record Interfaces(
      String defaultInterface,
      boolean dynamicInterfaces,
      boolean allowInterfaceChanges,
      String vmacPrefix,
      String vmacAddressPrefix,
      boolean disableLocalIgmp) {}

  /** Firewall rules for addresses that must not be accepted; null table: chosen when needed. */
  public record Firewall(
      @Nullable String nftablesTable, int nftablesPriority, boolean nftablesCounters) {}
}
