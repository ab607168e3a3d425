package dev.sluice.sim.cluster;

import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.sync.SiteOrders;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A machine's runtime directory, which survives a daemon, and its state directory, which also
 * survives a power cut.
 */
final class RuntimeFiles {
  private static final Effect.StoreOverrides NO_OVERRIDES = Effect.StoreOverrides.NONE;

  /** See {@link AdvertFile}. */
  final Map<String, LastAdvert> adverts = new HashMap<>();

  private Input.Restored wanted = new Input.Restored(null, SiteOrders.NONE, Map.of());
  private Input.Restored written = wanted;
  private Effect.StoreOverrides wantedOverrides = NO_OVERRIDES;
  private Effect.StoreOverrides writtenOverrides = NO_OVERRIDES;
  private KnownRevisions wantedRevisions = KnownRevisions.NONE;
  private KnownRevisions writtenRevisions = KnownRevisions.NONE;
  private boolean full;

  /** {@code validUntil}: then the backups take over; on the machine's clock. */
  record LastAdvert(int priority, long validUntil) {}

  /** What a new daemon finds; what the old one could not write is lost. */
  Input.Restored restore() {
    wanted = written;
    return written;
  }

  Effect.StoreOverrides restoreOverrides() {
    wantedOverrides = writtenOverrides;
    return writtenOverrides;
  }

  void storeOverrides(Effect.StoreOverrides next) {
    wantedOverrides = next;
    if (!full) {
      writtenOverrides = next;
    }
  }

  KnownRevisions restoreRevisions() {
    wantedRevisions = writtenRevisions;
    return writtenRevisions;
  }

  void storeRevisions(KnownRevisions next) {
    wantedRevisions = next;
    if (!full) {
      writtenRevisions = next;
    }
  }

  void storeDrain(@Nullable Instant since) {
    store(new Input.Restored(since, wanted.siteOrders(), wanted.switchovers()));
  }

  void storeSiteOrders(SiteOrders orders) {
    store(new Input.Restored(wanted.drainedSince(), orders, wanted.switchovers()));
  }

  void storeSwitchovers(Map<String, Instant> since) {
    store(new Input.Restored(wanted.drainedSince(), wanted.siteOrders(), since));
  }

  private void store(Input.Restored next) {
    wanted = next;
    if (!full) {
      written = next;
    }
  }

  /** {@code retried}: a daemon runs, which writes again as soon as there is room. */
  void full(boolean now, boolean retried) {
    full = now;
    if (retried) {
      store(wanted);
      storeOverrides(wantedOverrides);
      storeRevisions(wantedRevisions);
    }
  }

  void powerOff() {
    adverts.clear();
    wanted = new Input.Restored(null, written.siteOrders(), Map.of());
    written = wanted;
  }

  /** The machine gets a new disk. */
  void erase() {
    wanted = new Input.Restored(null, SiteOrders.NONE, Map.of());
    written = wanted;
    wantedOverrides = NO_OVERRIDES;
    writtenOverrides = NO_OVERRIDES;
    wantedRevisions = KnownRevisions.NONE;
    writtenRevisions = KnownRevisions.NONE;
  }
}
