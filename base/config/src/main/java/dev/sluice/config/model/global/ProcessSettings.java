package dev.sluice.config.model.global;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings that are written at the top level of the file, outside any block, such as the
 * network namespace and the daemon's instance name.
 *
 * @param networkNamespace the namespace to run in, or null for the one in which the daemon was
 *     started
 * @param ipvsNamespace the namespace for IPVS; null for the daemon's namespace, and empty for the
 *     original one
 * @param instance the name that distinguishes several daemons on one host, or null if there is only
 *     one
 * @param withoutEffect the lines that are accepted but have no effect, kept so that a reload
 *     notices when they change
 */
public record ProcessSettings(
    @Nullable String networkNamespace,
    @Nullable String ipvsNamespace,
    @Nullable String instance,
    boolean usePidDirectory,
    boolean linkbeatPolling,
    List<PolledInterface> linkbeatInterfaces,
    List<CarrierDelay> carrierDelays,
    List<String> withoutEffect) {

  public ProcessSettings {
    linkbeatInterfaces = List.copyOf(linkbeatInterfaces);
    carrierDelays = List.copyOf(carrierDelays);
    withoutEffect = List.copyOf(withoutEffect);
  }

  /**
   * An interface whose carrier is polled.
   *
   * @param method {@code MII}, {@code ETHTOOL} or {@code IOCTL}, or null for whichever works
   */
  public record PolledInterface(String interfaceName, @Nullable String method) {}

  /**
   * The times for which an interface's carrier must stay down or up before the change takes effect.
   */
  public record CarrierDelay(String interfaceName, Duration down, Duration up) {}
}
