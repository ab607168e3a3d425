package dev.sluice.config.read.global;

import dev.sluice.config.model.vrrp.GarpSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Settings of gratuitous ARP while they are read, global or of an instance; null where nothing is
 * written.
 */
public final class GarpBuilder {
  public @Nullable Duration delay;
  public @Nullable Integer repeat;
  public @Nullable Duration refresh;
  public @Nullable Integer refreshRepeat;
  public @Nullable Duration lowerPrioDelay;
  public @Nullable Integer lowerPrioRepeat;

  /** The effective settings, with {@code base} where nothing is written. */
  public GarpSettings resolve(GarpSettings base) {
    Duration d = delay != null ? delay : base.delay();
    int r = repeat != null ? repeat : base.repeat();
    boolean own = delay != null || repeat != null;
    Duration lowDelay =
        own && base.lowerPrioDelay().equals(base.delay()) ? d : base.lowerPrioDelay();
    int lowRepeat = own && base.lowerPrioRepeat() == base.repeat() ? r : base.lowerPrioRepeat();
    return new GarpSettings(
        d,
        r,
        refresh != null ? refresh : base.refresh(),
        refreshRepeat != null ? refreshRepeat : base.refreshRepeat(),
        lowerPrioDelay != null ? lowerPrioDelay : lowDelay,
        lowerPrioRepeat != null ? lowerPrioRepeat : lowRepeat,
        base.interval());
  }
}
