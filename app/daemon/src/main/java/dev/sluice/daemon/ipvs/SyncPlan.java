package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.sync.ipvs.SyncSettings;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * The synchronisation daemon that a configuration asks for. Pure.
 *
 * @param instance the VRRP instance that it follows; null: it sends and receives at the same time
 */
record SyncPlan(SyncSettings settings, @Nullable String instance) {
  private static final int LONGEST = 65_507;

  /**
   * Reads {@code lvs_sync_daemon}, or an instance's own {@code lvs_sync_daemon_interface}.
   *
   * @return null: there is none, or it follows an instance that does not exist
   */
  static @Nullable SyncPlan of(Configuration configuration) {
    GlobalDefs.SyncDaemon wanted = configuration.global().lvs().syncDaemon();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      String device = instance.link().syncDaemonInterface();
      if (wanted == null && device != null) {
        wanted =
            new GlobalDefs.SyncDaemon(device, instance.name(), null, 0, SyncSettings.PORT, 1, null);
      }
      if (wanted != null && instance.name().equals(wanted.vrrpInstance())) {
        return new SyncPlan(settings(wanted, instance.virtualRouterId()), instance.name());
      }
    }
    return wanted == null || wanted.vrrpInstance() != null
        ? null
        : new SyncPlan(settings(wanted, 0), null);
  }

  private static SyncSettings settings(GlobalDefs.SyncDaemon wanted, int id) {
    Integer written = wanted.id();
    InetAddress group = wanted.group();
    return settings(
        wanted.interfaceName(),
        written == null ? id : written,
        wanted.maxLength(),
        group == null ? SyncSettings.GROUP : group,
        wanted.port(),
        wanted.ttl());
  }

  private static SyncSettings settings(
      String device, int id, int length, InetAddress group, int port, int ttl) {
    return new SyncSettings(
        device, id, length == 0 ? SyncSettings.defaultLength(group) : length, group, port, ttl);
  }

  /**
   * The settings of a daemon that ipvsadm asks for.
   *
   * @throws IllegalArgumentException a value is invalid
   */
  static SyncSettings settings(IpvsDaemon wanted) {
    InetAddress group = InetAddress.ofLiteral(wanted.group());
    if (!group.isMulticastAddress()) {
      throw new IllegalArgumentException(wanted.group() + " is not a multicast address");
    }
    within("a sync id", wanted.syncId(), 0, 255);
    within("a length", wanted.maxLength(), 0, LONGEST);
    within("a port", wanted.port(), 1, 65_535);
    within("a ttl", wanted.ttl(), 1, 255);
    return settings(
        wanted.interfaceName(),
        wanted.syncId(),
        wanted.maxLength(),
        group,
        wanted.port(),
        wanted.ttl());
  }

  private static void within(String what, int value, int least, int most) {
    if (value < least || value > most) {
      throw new IllegalArgumentException(what + " is " + least + " to " + most + ", not " + value);
    }
  }
}
