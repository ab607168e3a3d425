package dev.sluice.daemon;

import dev.sluice.director.DirectorView;
import dev.sluice.director.handover.Handover;
import dev.sluice.director.handover.ShutdownHandoverRules;
import dev.sluice.director.port.DirectorInput;
import java.time.Duration;

/**
 * Hands this host's VIPs and connections to the other directors when the daemon stops. {@link
 * SubsystemLifecycle} first calls {@link #prepare}, during which this host keeps serving, and then
 * {@link #releaseAddresses}, which releases the VIPs.
 *
 * <p>The {@link ShutdownHandoverRules} decide on the core thread when each wait ends. The timeouts
 * in this class apply only if those rules fail or the core thread stalls. Runs on the main thread.
 */
final class ShutdownHandover {
  private final Subsystems subsystems;
  private final DirectorView view;

  /**
   * How long a master keeps its VIPs after it has sent priority 0, unless a successor sends an
   * advert. Zero if the stop is not a handover. Written on the core thread.
   */
  private volatile Duration successorWait = Duration.ZERO;

  ShutdownHandover(Subsystems subsystems) {
    this.subsystems = subsystems;
    this.view = subsystems.director.view();
  }

  boolean hasFloatingAddresses() {
    return !subsystems.configuration.get().floatingAddresses().isEmpty();
  }

  /**
   * Blocks until the peers are prepared to take over, and the floating addresses, which a cloud
   * provider's API moves between hosts, have moved. This host keeps serving meanwhile.
   *
   * @param keepsPlane whether the data plane continues to forward after the daemon has exited
   */
  void prepare(boolean keepsPlane) {
    boolean mayHandOver = subsystems.sync.isRunning() && !keepsPlane;
    if (mayHandOver || hasFloatingAddresses()) {
      Duration timeout =
          hasFloatingAddresses()
              ? ShutdownHandoverRules.PROVIDER_TIMEOUT.plusSeconds(2)
              : ShutdownHandoverRules.PREPARATION_TIMEOUT.plusMillis(200);
      subsystems.director.post(new DirectorInput.StopRequested(mayHandOver));
      subsystems.core.await(timeout.toNanos(), this::mayStop);
    }
  }

  private boolean mayStop() {
    successorWait = view.successorWait();
    return view.mayStop();
  }

  /**
   * Releases the VIPs and the announced addresses, waits until the peers have received the last
   * connections, and then stops connection sync.
   */
  void releaseAddresses() {
    subsystems.director.post(new DirectorInput.Stopping());
    subsystems.vrrp.close(successorWait);
    subsystems.announcements.close();
    subsystems.bfd.close();
    subsystems.director.post(new DirectorInput.AddressesReleased());
    if (subsystems.sync.isRunning()) {
      subsystems.core.await(Handover.PEER_TIMEOUT_NANOS, view::hasSyncedAllConnections);
    }
    subsystems.sync.close();
  }
}
