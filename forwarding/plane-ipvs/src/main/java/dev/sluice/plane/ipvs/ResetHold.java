package dev.sluice.plane.ipvs;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.nftables.NftablesClient;
import dev.sluice.lvs.ServiceTable;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link ResetFilter} in the kernel while another director's connections are awaited. It
 * has its own lock, so that VRRP's thread waits for no change of the services.
 */
final class ResetHold implements AutoCloseable {
  /** The filter is renewed once a second, and must outlast a late renewal. */
  private static final Duration MIN_LIFETIME = Duration.ofSeconds(2);

  private @Nullable NftablesClient nftables;
  private @Nullable Duration lifetime;
  private ServiceTable services = ServiceTable.empty();
  private volatile boolean held;
  private volatile @Nullable Diagnosis fault;

  /**
   * Sets how long the filter outlasts the daemon. The first call also removes the filter of a
   * killed daemon, and has the kernel load its modules before a takeover would wait for them.
   *
   * @param syncWait null if no connections are ever awaited
   */
  synchronized void configure(@Nullable Duration syncWait) {
    boolean changed = (syncWait == null) != (lifetime == null);
    lifetime = syncWait == null || syncWait.compareTo(MIN_LIFETIME) > 0 ? syncWait : MIN_LIFETIME;
    if (changed) {
      write();
    }
  }

  synchronized void setServices(ServiceTable next) {
    services = next;
  }

  synchronized void set(boolean next) {
    if (next != held) {
      held = next;
      if (lifetime != null) {
        write();
      }
    }
  }

  boolean isHeld() {
    return held;
  }

  /** Renews the filter, or repeats a change that has failed. Call this once a second. */
  synchronized void tick() {
    if (lifetime != null && (held || fault != null)) {
      write();
    }
  }

  /** Returns why the kernel has refused the last change, or null if it has not. */
  @Nullable Diagnosis fault() {
    return fault;
  }

  private void write() {
    try {
      if (nftables == null) {
        nftables = NftablesClient.open();
      }
      if (held && lifetime != null) {
        nftables.replace(ResetFilter.of(services, lifetime));
      } else {
        nftables.delete(ResetFilter.TABLE);
      }
      fault = null;
    } catch (SyscallException | UnsupportedKernelException e) {
      String cause = e instanceof SyscallException ? e.getMessage() : "it has no nf_tables";
      fault =
          lifetime == null
              ? null
              : new Diagnosis(
                  "a planned move of a VIP may reset the youngest connections, because the kernel"
                      + " refuses the filter that holds resets back: "
                      + cause,
                  "run 'modprobe nf_tables' (for a container, on its host)");
    }
  }

  @Override
  public synchronized void close() {
    configure(null);
    if (nftables != null) {
      nftables.close();
      nftables = null;
    }
  }
}
