package dev.sluice.config.model.global;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keywords of the outermost level.
 *
 * @param networkNamespace null: the one we were started in
 * @param ipvsNamespace null: the same; empty: the original one
 * @param instance null: the only daemon of the machine
 * @param withoutEffect the lines that nothing acts on, so that a reload notices a change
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
   * @param method {@code MII}, {@code ETHTOOL} or {@code IOCTL}; null: whichever works
   */
  public record PolledInterface(String interfaceName, @Nullable String method) {}

  /** The time for which a carrier must be steady before it counts. */
  public record CarrierDelay(String interfaceName, Duration down, Duration up) {}
}
