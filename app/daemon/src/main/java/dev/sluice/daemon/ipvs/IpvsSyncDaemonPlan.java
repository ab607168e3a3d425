package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.sync.ipvs.SyncSettings;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * The IPVS sync daemon that a configuration requests, which {@link SyncDaemonManager} then runs. A
 * sync daemon multicasts connections to other directors, or receives theirs, in the protocol of
 * IPVS. This record also validates the settings of a sync daemon that ipvsadm requests.
 *
 * @param instance the VRRP instance whose state decides between sending and receiving, or null to
 *     do both at once
 */
record IpvsSyncDaemonPlan(SyncSettings settings, @Nullable String instance) {
  private static final int MAX_DATAGRAM_BYTES = 65_507;

  /**
   * Reads the plan from {@code lvs_sync_daemon}, or from an instance's {@code
   * lvs_sync_daemon_interface}.
   *
   * @return null if no sync daemon is configured, or if it names an instance that does not exist
   */
  static @Nullable IpvsSyncDaemonPlan of(Configuration configuration) {
    GlobalDefs.SyncDaemon wanted = configuration.global().lvs().syncDaemon();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      String device = instance.link().syncDaemonInterface();
      if (wanted == null && device != null) {
        wanted =
            new GlobalDefs.SyncDaemon(
                // No sync ID (the VRID is used), the default length and port, TTL 1 and the default
                // group.
                device, instance.name(), null, 0, SyncSettings.DEFAULT_PORT, 1, null);
      }
      if (wanted != null && instance.name().equals(wanted.vrrpInstance())) {
        return new IpvsSyncDaemonPlan(
            settings(wanted, instance.virtualRouterId()), instance.name());
      }
    }
    return wanted == null || wanted.vrrpInstance() != null
        ? null
        : new IpvsSyncDaemonPlan(settings(wanted, 0), null);
  }

  private static SyncSettings settings(GlobalDefs.SyncDaemon wanted, int id) {
    Integer configuredId = wanted.id();
    InetAddress group = wanted.group();
    return settings(
        wanted.interfaceName(),
        configuredId == null ? id : configuredId,
        wanted.maxLength(),
        group == null ? SyncSettings.DEFAULT_GROUP : group,
        wanted.port(),
        wanted.ttl());
  }

  private static SyncSettings settings(
      String device, int id, int length, InetAddress group, int port, int ttl) {
    return new SyncSettings(
        device, id, length == 0 ? SyncSettings.defaultLength(group) : length, group, port, ttl);
  }

  /**
   * Validates and converts the settings of a sync daemon that ipvsadm requests.
   *
   * @throws IllegalArgumentException if a value is invalid
   */
  static SyncSettings settings(IpvsDaemon wanted) {
    InetAddress group = InetAddress.ofLiteral(wanted.group());
    if (!group.isMulticastAddress()) {
      throw new IllegalArgumentException(wanted.group() + " is not a multicast address");
    }
    requireInRange("a sync id", wanted.syncId(), 0, 255);
    requireInRange("a length", wanted.maxLength(), 0, MAX_DATAGRAM_BYTES);
    requireInRange("a port", wanted.port(), 1, 65_535);
    requireInRange("a ttl", wanted.ttl(), 1, 255);
    return settings(
        wanted.interfaceName(),
        wanted.syncId(),
        wanted.maxLength(),
        group,
        wanted.port(),
        wanted.ttl());
  }

  private static void requireInRange(String what, int value, int min, int max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(what + " is " + min + " to " + max + ", not " + value);
    }
  }
}
