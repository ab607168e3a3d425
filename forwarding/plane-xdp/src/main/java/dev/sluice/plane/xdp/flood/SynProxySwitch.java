package dev.sluice.plane.xdp.flood;

import dev.sluice.lvs.PlaneEvent;
import dev.sluice.plane.xdp.layout.ServiceRecords;
import dev.sluice.plane.xdp.service.Service;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * {@code syn_proxy auto}: switches by the handshakes that stay half open. Runs once a second.
 *
 * <pre>
 * off -> on   more than the service's rate since the last look
 * on  -> off  at most half of it for a minute
 * </pre>
 */
public final class SynProxySwitch {
  private static final int CALM_SECONDS = 60;

  /**
   * A service at the last look.
   *
   * @param at jiffies
   * @param flooded jiffies: when there were more than half of its rate, or it was first seen
   */
  private record Look(int halfOpen, int at, int flooded) {}

  private final ServiceRecords records;
  private Map<Service, Look> looks = Map.of();
  private Consumer<PlaneEvent> listener = _ -> {};

  public SynProxySwitch(ServiceRecords records) {
    this.records = records;
  }

  public void listener(Consumer<PlaneEvent> next) {
    listener = next;
  }

  /** Also where it is always on; false: no such service. */
  public boolean isOn(@Nullable Service service) {
    return service != null && !service.removed && records.isProxying(service.number);
  }

  /**
   * Looks at all services.
   *
   * @param now jiffies
   */
  public void tick(Collection<Service> all, int now, int jiffiesPerSecond) {
    Map<Service, Look> next = new HashMap<>();
    for (Service service : all) {
      if (!service.removed && service.features.synProxy().above() > 0) {
        Look before = looks.get(service);
        next.put(
            service,
            before == null
                ? new Look(records.halfOpen(service.number), now, now)
                : look(service, before, now, jiffiesPerSecond));
      }
    }
    looks = next;
  }

  private Look look(Service service, Look before, int now, int jiffiesPerSecond) {
    int halfOpen = records.halfOpen(service.number);
    // Of a look that comes early, a few handshakes under way would make a high rate.
    int jiffies = Math.max(now - before.at, jiffiesPerSecond);
    long rate = Math.max(0, (long) (halfOpen - before.halfOpen) * jiffiesPerSecond / jiffies);
    int above = service.features.synProxy().above();
    int flooded = 2 * rate > above ? now : before.flooded;
    boolean was = records.isProxying(service.number);
    boolean on = was ? now - flooded < CALM_SECONDS * jiffiesPerSecond : rate > above;
    if (on != was) {
      records.proxying(service.number, on);
      listener.accept(new PlaneEvent.SynProxySwitched(service.key, on, rate));
    }
    return new Look(halfOpen, now, flooded);
  }
}
