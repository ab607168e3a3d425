package dev.sluice.plane.ipvs;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.nftables.NftablesClient;
import dev.sluice.lvs.ServiceTable;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link ResetFilter} in the kernel while another director's connections are awaited. A
 * thread of its own makes the changes, because they wait while another program loads a firewall.
 */
final class ResetHold implements AutoCloseable {
  /** How long VRRP's thread and the core thread wait for the filter. */
  private static final Duration WAIT = Duration.ofMillis(100);

  /** The filter is renewed once a second, and must not expire if a renewal is late. */
  private static final Duration MIN_LIFETIME = Duration.ofSeconds(2);

  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().name("sluice-resets").daemon().factory());
  private final AtomicReference<@Nullable CompletableFuture<Boolean>> queued =
      new AtomicReference<>();
  private @Nullable NftablesClient nftables;
  private volatile @Nullable Duration lifetime;
  private volatile ServiceTable services = ServiceTable.empty();
  private volatile CompletableFuture<Boolean> firstWrite = CompletableFuture.completedFuture(true);
  private volatile boolean held;
  private volatile @Nullable Diagnosis fault;

  /**
   * Sets the timeout of the filter's entries. The first call also removes the filter of a killed
   * daemon, and has the kernel load its modules before a takeover would wait for them.
   *
   * @param syncWait null if no connections are ever awaited
   */
  void configure(@Nullable Duration syncWait) {
    boolean changed = (syncWait == null) != (lifetime == null);
    lifetime = syncWait == null || syncWait.compareTo(MIN_LIFETIME) > 0 ? syncWait : MIN_LIFETIME;
    if (changed) {
      awaitBriefly(requestWrite());
    }
  }

  void setServices(ServiceTable next) {
    services = next;
  }

  void set(boolean next) {
    if (next != held) {
      held = next;
      if (lifetime != null) {
        firstWrite = requestWrite();
        if (next) {
          awaitBriefly(firstWrite);
        }
      }
    }
  }

  boolean isHeld() {
    return held;
  }

  /** Renews the filter, or repeats a change that has failed. Call this once a second. */
  void tick() {
    if (lifetime != null && (held || fault != null)) {
      var _ = requestWrite();
    }
  }

  /** Returns why the kernel has refused the last change, or null if it has not. */
  @Nullable Diagnosis fault() {
    return fault;
  }

  /** Returns what completes when the kernel has answered the last {@link #set}. */
  CompletableFuture<?> applied() {
    return firstWrite;
  }

  private static void awaitBriefly(CompletableFuture<Boolean> written) {
    boolean _ = written.copy().completeOnTimeout(false, WAIT.toMillis(), MILLISECONDS).join();
  }

  private CompletableFuture<Boolean> requestWrite() {
    var written = new CompletableFuture<Boolean>();
    CompletableFuture<Boolean> earlier = queued.compareAndExchange(null, written);
    if (earlier == null && !writer.isShutdown()) {
      writer.execute(() -> {
        queued.set(null);
        write(lifetime);
        written.complete(true);
      });
    }
    return earlier == null ? written : earlier;
  }

  private void write(@Nullable Duration keyLifetime) {
    try {
      if (nftables == null) {
        nftables = NftablesClient.open();
      }
      if (held && keyLifetime != null) {
        nftables.replace(ResetFilter.of(services, keyLifetime));
      } else {
        nftables.delete(ResetFilter.TABLE);
      }
      fault = null;
    } catch (SyscallException | UnsupportedKernelException e) {
      String cause = e instanceof SyscallException ? e.getMessage() : "it has no nf_tables";
      fault =
          keyLifetime == null
              ? null
              : new Diagnosis(
                  "a planned move of a VIP may reset the youngest connections, because the kernel"
                      + " refuses the filter that holds resets back: "
                      + cause,
                  "run 'modprobe nf_tables' (for a container, on its host)");
    }
  }

  @Override
  public void close() {
    if (!writer.isShutdown()) {
      configure(null);
      writer.execute(() -> Optional.ofNullable(nftables).ifPresent(NftablesClient::close));
      writer.shutdown();
    }
  }
}
