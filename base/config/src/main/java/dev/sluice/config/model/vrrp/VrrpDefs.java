package dev.sluice.config.model.vrrp;

import java.net.InetAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The defaults of VRRP instances, from {@code global_defs}.
 *
 * @param startupDelay how long after the daemon's start no instance sends adverts or becomes master
 * @param delayAfterBoot how long after the host's boot no instance sends adverts or becomes master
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
   * The settings for gratuitous ARP and unsolicited neighbor advertisements.
   *
   * @param gnaInterval the gap between two neighbor advertisements, or zero to send them back to
   *     back
   * @param garpExtraInterfaceSeconds the interval of gratuitous ARP on virtual MAC interfaces that
   *     carry no adverts, or 0 for none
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

  /**
   * The nftables settings for the rules that drop packets to VIPs which must not accept them. A
   * null table name is chosen when it is needed.
   */
  public record Firewall(
      @Nullable String nftablesTable, int nftablesPriority, boolean nftablesCounters) {}
}
