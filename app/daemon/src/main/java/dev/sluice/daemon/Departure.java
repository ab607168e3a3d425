package dev.sluice.daemon;

import dev.sluice.director.DirectorView;
import dev.sluice.director.handover.Handover;
import dev.sluice.director.handover.StopRules;
import dev.sluice.director.port.Input;
import java.time.Duration;

/**
 * The part of a stop that concerns the other directors. {@link StopRules} ends each wait; the
 * limits here are for a director that fails or stalls. On the main thread.
 */
final class Departure {
  private final Subsystems parts;
  private final DirectorView view;
  private volatile Duration successorWait = Duration.ZERO;

  Departure(Subsystems parts) {
    this.parts = parts;
    this.view = parts.director.view();
  }

  boolean awaitsProviders() {
    return !parts.configuration.get().floatingAddresses().isEmpty();
  }

  /** Serves until the peers are prepared, and the floating addresses have moved. */
  void prepare(boolean keepsPlane) {
    boolean mayHandOver = parts.sync.runs() && !keepsPlane;
    if (mayHandOver || awaitsProviders()) {
      Duration limit =
          awaitsProviders()
              ? StopRules.PROVIDER_LIMIT.plusSeconds(2)
              : StopRules.PREPARATION_LIMIT.plusMillis(200);
      parts.director.post(new Input.StopRequested(mayHandOver));
      parts.core.await(limit.toNanos(), this::mayStop);
    }
  }

  private boolean mayStop() {
    successorWait = view.successorWait();
    return view.mayStop();
  }

  /** Gives the addresses up, and ends sync when the peers have the last connections. */
  void leave() {
    parts.director.post(new Input.Stopping());
    parts.vrrp.close(successorWait);
    parts.announced.close();
    parts.bfd.close();
    parts.director.post(new Input.AddressesReleased());
    if (parts.sync.runs()) {
      parts.core.await(Handover.PEER_NANOS, view::hasSharedAll);
    }
    parts.sync.close();
  }
}
