package dev.sluice.diagnose.splitbrain;

import dev.sluice.diagnose.symptom.DroppedAdvert;
import dev.sluice.director.event.Explanation;
import java.net.InetAddress;
import java.time.Instant;

/**
 * A second MASTER: another router has, or takes over, the addresses of one of our instances.
 *
 * @param vip the instance's first address
 */
public record Trouble(
    String instance, InetAddress vip, Instant since, Cause cause, Explanation explanation) {

  /** Whether it is caused by these dropped adverts. */
  public boolean tellsOf(DroppedAdvert advert) {
    return cause instanceof Cause.Dropped(DroppedAdvert dropped) && dropped.equals(advert);
  }
}
