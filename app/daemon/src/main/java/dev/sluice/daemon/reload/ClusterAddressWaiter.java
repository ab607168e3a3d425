package dev.sluice.daemon.reload;

import dev.sluice.api.ExitCode;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.HostAddress;
import dev.sluice.config.LoadResult;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.StartException;
import dev.sluice.linux.Diagnosis;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delays the daemon's start until this host has the address of one of the directors in the {@code
 * cluster} block. The daemon needs that address to know which director it is, and at boot DHCP or
 * duplicate address detection may not have finished yet.
 *
 * <p>{@link #enterNamespaceAndWait} blocks the main thread. Meanwhile, the control socket responds
 * to requests with the {@link #reason}.
 */
public final class ClusterAddressWaiter {
  private static final System.Logger LOG = System.getLogger(ClusterAddressWaiter.class.getName());
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private final BooleanSupplier stopRequested;
  private final Consumer<String> systemdStatus;
  private volatile @Nullable String reason;

  /**
   * Creates the waiter. The wait itself happens in {@link #enterNamespaceAndWait}.
   *
   * @param systemdStatus receives the text for {@code systemctl status}
   */
  public ClusterAddressWaiter(BooleanSupplier stopRequested, Consumer<String> systemdStatus) {
    this.stopRequested = stopRequested;
    this.systemdStatus = systemdStatus;
  }

  /**
   * Returns why the daemon is waiting, or null if it is not waiting. May be called on any thread.
   */
  public @Nullable String reason() {
    return reason;
  }

  /**
   * Enters the daemon's network namespace, and blocks until the configuration can be started on
   * this host. The file is read again whenever the file or the host's addresses change.
   *
   * @throws StartException with exit code 0 if the daemon was stopped during the wait
   */
  public DaemonNamespace.Entered enterNamespaceAndWait(RunOptions options) throws StartException {
    DaemonNamespace.Entered entered = DaemonNamespace.enter(options);
    ConfigFile source = entered.namespace().source();
    LoadResult loaded = entered.configuration();
    if (source == null || loaded == null) {
      return entered;
    }
    entered = RefusedFileFallback.choose(options, entered.namespace(), loaded);
    loaded = Objects.requireNonNull(entered.configuration());
    List<HostAddress> lastAddresses = List.of();
    boolean corrected = false;
    while (updateReason(loaded, options, corrected)) {
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      if (stopRequested.getAsBoolean()) {
        throw new StartException(ExitCode.OK, "stopped while waiting for a director's address");
      }
      ConfigEnvironment environment = ConfigEnvironment.ofThisHost(options.configId());
      boolean edited = !source.lastReading().editedFiles().isEmpty();
      corrected |= edited && options.vrrp();
      if (!environment.hostAddresses().equals(lastAddresses) || edited) {
        lastAddresses = environment.hostAddresses();
        LoadResult next = source.read(environment);
        // A file that is being saved is empty or missing for a moment. Keep the previous version
        // then.
        DaemonNamespace.Entered chosen =
            RefusedFileFallback.choose(options, entered.namespace(), next);
        if (chosen.refusal() != null || !next.text().blocksWith("", 1).lines().isEmpty()) {
          entered = chosen;
          loaded = Objects.requireNonNull(chosen.configuration());
        }
      }
    }
    String namespaceError = entered.namespace().refusal(loaded.configuration());
    if (namespaceError != null) {
      throw new StartException(ExitCode.FAILED, namespaceError);
    }
    return entered;
  }

  private static Optional<String> missingAddress(LoadResult loaded, RunOptions options) {
    return loaded.diagnostics().stream()
        .filter(d -> d.code().equals(LoadResult.NO_DIRECTOR))
        .map(d ->
            "%s; add the address, or correct %s on all directors"
                .formatted(d.message(), options.configFile()))
        .findFirst();
  }

  /**
   * Returns why this director would become a second master, or an empty result if it would not.
   * When the operator corrects the director's address only in the local file, the other directors
   * still send their adverts to the old address. This director would then receive none, and take
   * over.
   */
  private static Optional<String> secondMasterRisk(LoadResult loaded) {
    return Optional.ofNullable(
            SplitBrainConfigRule.refusal(
                EmptyConfiguration.get(), loaded.configuration(), new ClusterNetworkProbe()))
        .map(Diagnosis::sentence);
  }

  /**
   * Determines whether the daemon must still wait, and logs the reason if it has changed. Returns
   * true if the daemon must wait.
   */
  private boolean updateReason(LoadResult loaded, RunOptions options, boolean corrected) {
    String newReason =
        missingAddress(loaded, options)
            .or(() -> corrected ? secondMasterRisk(loaded) : Optional.empty())
            .map(cause -> "the daemon is waiting to start, because " + cause)
            .orElse(null);
    boolean changed = !Objects.equals(newReason, reason);
    reason = newReason;
    if (changed && newReason != null) {
      LOG.log(System.Logger.Level.ERROR, newReason);
      systemdStatus.accept(newReason);
    }
    return newReason != null;
  }
}
