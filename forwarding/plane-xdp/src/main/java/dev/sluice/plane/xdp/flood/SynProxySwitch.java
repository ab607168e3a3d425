package dev.sluice.plane.xdp.flood;

import dev.sluice.lvs.PlaneEvent;
import dev.sluice.plane.xdp.layout.ServiceRecords;
import dev.sluice.plane.xdp.service.PlaneService;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Turns the SYN proxy of services with {@code syn_proxy auto} on and off, by the rate of handshakes
 * that stay half open. The BPF programs count SYNs minus completed handshakes. This class samples
 * that counter once per second, on the thread that owns the plane, and reports each switch as an
 * event.
 *
 * <pre>
 *   off -> on    the rate since the last sample exceeds the service's threshold
 *   on  -> off   the rate has been at most half of the threshold for a minute
 * </pre>
 */
public final class SynProxySwitch {
  private static final int QUIET_SECONDS = 60;

  /**
   * The state of a service at the last sample.
   *
   * @param halfOpen the service's counter of SYNs minus completed handshakes
   * @param sampledAt the time of the sample, in jiffies
   * @param lastFloodedAt the time, in jiffies, at which the rate last exceeded half of the
   *     threshold, or else the time of the service's first sample
   */
  private record Sample(int halfOpen, int sampledAt, int lastFloodedAt) {}

  private final ServiceRecords records;
  private Map<PlaneService, Sample> samples = Map.of();
  private Consumer<PlaneEvent> listener = _ -> {};

  public SynProxySwitch(ServiceRecords records) {
    this.records = records;
  }

  public void listener(Consumer<PlaneEvent> newListener) {
    listener = newListener;
  }

  /**
   * Returns whether the service's SYN proxy is on, automatically or permanently. Returns false if
   * the service is null or removed.
   */
  public boolean isOn(@Nullable PlaneService service) {
    return service != null && !service.removed && records.isProxying(service.index);
  }

  /**
   * Samples all services with an automatic SYN proxy, and switches those whose rate requires it.
   *
   * @param now the current time in jiffies
   */
  public void tick(Collection<PlaneService> services, int now, int jiffiesPerSecond) {
    Map<PlaneService, Sample> newSamples = new HashMap<>();
    for (PlaneService service : services) {
      if (!service.removed && service.features.synProxy().above() > 0) {
        Sample previous = samples.get(service);
        newSamples.put(
            service,
            previous == null
                ? new Sample(records.halfOpenCounter(service.index), now, now)
                : evaluate(service, previous, now, jiffiesPerSecond));
      }
    }
    samples = newSamples;
  }

  private Sample evaluate(PlaneService service, Sample previous, int now, int jiffiesPerSecond) {
    int halfOpen = records.halfOpenCounter(service.index);
    // Divide by at least one second. If a sample comes early, a few handshakes in progress would
    // otherwise yield a high rate.
    int elapsedJiffies = Math.max(now - previous.sampledAt, jiffiesPerSecond);
    long rate =
        Math.max(0, (long) (halfOpen - previous.halfOpen) * jiffiesPerSecond / elapsedJiffies);
    int threshold = service.features.synProxy().above();
    int lastFloodedAt = 2 * rate > threshold ? now : previous.lastFloodedAt;
    boolean wasOn = records.isProxying(service.index);
    boolean on = wasOn ? now - lastFloodedAt < QUIET_SECONDS * jiffiesPerSecond : rate > threshold;
    if (on != wasOn) {
      records.setProxying(service.index, on);
      listener.accept(new PlaneEvent.SynProxySwitched(service.key, on, rate));
    }
    return new Sample(halfOpen, now, lastFloodedAt);
  }
}
