package dev.sluice.director.plane;

import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorEnvironment;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions.PlanePolicy;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.linux.Diagnosis;
import dev.sluice.vrrp.machine.TrackerReading;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this director needs a data plane (the eBPF programs or IPVS), requests that it be
 * loaded, and retries after a failure.
 *
 * <p>The data plane is first <em>not wanted</em>. It becomes <em>wanted</em> as the {@link
 * PlanePolicy} says, normally with the first service, and {@link #reconcile} then emits {@link
 * DirectorEffect.OpenPlane}. The daemon loads it on another thread, and reports either that it is
 * <em>open</em>, which is final, or that loading <em>failed</em>, which is retried after 15
 * seconds. The director calls this class on the core thread.
 */
public final class PlaneLoader {
  /**
   * The delay before another attempt. It is short enough for an operator who waits, and long enough
   * for a kernel whose BPF verifier takes seconds.
   */
  private static final long RETRY_DELAY_NANOS = 15 * ClockReading.SECOND;

  private final PlanePolicy policy;
  private final EffectOutbox out;
  private DirectorEnvironment.Predecessor predecessor = DirectorEnvironment.Predecessor.NONE;
  private boolean nativeXdp;
  private boolean wanted;
  private boolean isAdopting;
  private boolean loading;
  private DirectorInput.@Nullable PlaneOpened opened;
  private DirectorInput.@Nullable PlaneFailed failure;
  private long nextAttemptNanos = ClockReading.NEVER;

  public PlaneLoader(PlanePolicy policy, EffectOutbox out) {
    this.policy = policy;
    this.out = out;
  }

  /** Records what the previous daemon has left in the kernel. */
  public void configure(DirectorEnvironment.Predecessor previous) {
    predecessor = previous;
    isAdopting |= opened == null && previous.adoptable();
  }

  /**
   * Sets whether native XDP is used. Attaching native XDP resets the links, so the data plane is
   * then loaded at once, and not only when the first service appears.
   */
  public void nativeXdp(boolean enabled) {
    nativeXdp = enabled;
  }

  /**
   * Returns whether attaching native XDP is about to reset the links. That does not happen with a
   * data plane that is adopted from a killed daemon, because it is attached already.
   */
  public boolean willResetLinks() {
    return nativeXdp && isFirstLoadPending() && !isAdopting;
  }

  /**
   * Decides whether a data plane is wanted, and schedules an attempt to load it. The director calls
   * this after each change of the services.
   *
   * @param hasServices whether there is something to forward
   */
  public void updateDemand(boolean hasServices, ClockReading now) {
    // The data plane of a killed daemon keeps forwarding by its old table, so it must be taken over
    // even if there are no services.
    wanted =
        policy == PlanePolicy.ALWAYS
            || (policy == PlanePolicy.IF_NEEDED
                && (hasServices || nativeXdp || predecessor.forwards()));
    nextAttemptNanos = wanted && opened == null && !loading ? now.nanos() : ClockReading.NEVER;
    if (!wanted) {
      failure = null;
    }
  }

  /** Records that the data plane is open. */
  public void on(DirectorInput.PlaneOpened input) {
    opened = input;
    loading = false;
    failure = null;
    nextAttemptNanos = ClockReading.NEVER;
  }

  /** Records a failed attempt, and schedules the next one. */
  public void on(DirectorInput.PlaneFailed input, ClockReading now) {
    loading = false;
    if (opened == null && wanted) {
      failure = input;
      nextAttemptNanos = now.nanos() + RETRY_DELAY_NANOS;
    }
  }

  /** Starts an attempt to load the data plane, if one is scheduled for now. */
  public void reconcile(ClockReading now) {
    if (now.nanos() >= nextAttemptNanos) {
      nextAttemptNanos = ClockReading.NEVER;
      loading = true;
      out.add(new DirectorEffect.OpenPlane());
      out.endRound();
    }
  }

  /** Returns the time of the next attempt, or {@link ClockReading#NEVER}. */
  public long nextDeadline() {
    return nextAttemptNanos;
  }

  /** Returns whether the data plane is loaded. */
  public boolean isOpen() {
    return opened != null;
  }

  /** Returns whether a data plane is loaded or should be loaded. */
  public boolean isWanted() {
    return wanted || opened != null;
  }

  /**
   * Returns whether the first attempt to load the data plane has yet to finish. After a failure,
   * nothing waits for the next attempt.
   */
  public boolean isFirstLoadPending() {
    return wanted && opened == null && failure == null;
  }

  /**
   * Returns whether the open data plane gets packets only after routing and the firewall, as IPVS
   * does ({@link DataPlane#isBehindFirewall}). Returns false if none is open.
   */
  public boolean behindFirewall() {
    return opened != null && opened.behindFirewall();
  }

  /** Returns why the last attempt failed, or null if it did not fail or no data plane is wanted. */
  public @Nullable Diagnosis failure() {
    return failure == null ? null : failure.reason();
  }

  /**
   * Returns whether this daemon started with the data plane of a killed daemon, which it takes
   * over.
   */
  public boolean isAdopting() {
    return isAdopting;
  }

  /**
   * Returns whether an instance that was MASTER under a killed daemon may continue as MASTER. If a
   * data plane is needed, that requires one that is already open, or one that still forwards and
   * will be adopted.
   */
  public boolean mayResume() {
    return opened != null || !wanted || predecessor.adoptable();
  }

  /**
   * Returns the state of the data plane in the form of a VRRP tracker. {@code LeftBehind} means
   * that loading has failed, while the data plane of a killed daemon still forwards.
   */
  public TrackerReading trackerReading() {
    if (failure != null) {
      return failure.predecessorForwards()
          ? new TrackerReading.LeftBehind()
          : new TrackerReading.Down();
    }
    return isFirstLoadPending() ? new TrackerReading.Pending() : new TrackerReading.Up();
  }
}
