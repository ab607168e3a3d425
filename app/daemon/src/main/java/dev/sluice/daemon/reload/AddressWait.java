package dev.sluice.daemon.reload;

import dev.sluice.api.ExitCode;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.LoadResult;
import dev.sluice.config.OwnAddress;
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
 * Delays the start until this machine has the address of a director of its {@code cluster} block.
 * At boot, DHCP or duplicate address detection may not have finished yet.
 */
public final class AddressWait {
  private static final System.Logger LOG = System.getLogger(AddressWait.class.getName());
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private final BooleanSupplier stopRequested;
  private final Consumer<String> manager;
  private volatile @Nullable String reason;

  /**
   * Does not wait yet.
   *
   * @param manager gets the text for {@code systemctl status}
   */
  public AddressWait(BooleanSupplier stopRequested, Consumer<String> manager) {
    this.stopRequested = stopRequested;
    this.manager = manager;
  }

  /** What the daemon waits for; null: nothing. From any thread. */
  public @Nullable String reason() {
    return reason;
  }

  /**
   * Enters the daemon's namespace, and reads the file again whenever it or an address has changed.
   *
   * @throws StartException with status 0 if the daemon was stopped meanwhile
   */
  public HomeNamespace.Entered enter(RunOptions options) throws StartException {
    HomeNamespace.Entered entered = HomeNamespace.enter(options);
    ConfigFile source = entered.home().source();
    LoadResult loaded = entered.configuration();
    if (source == null || loaded == null) {
      return entered;
    }
    List<OwnAddress> seen = List.of();
    boolean corrected = false;
    while (report(loaded, options, corrected)) {
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      if (stopRequested.getAsBoolean()) {
        throw new StartException(ExitCode.OK, "stopped while waiting for a director's address");
      }
      ConfigEnvironment machine = ConfigEnvironment.ofThisMachine(options.configId());
      boolean edited = !source.lastReading().edited().isEmpty();
      corrected |= edited && options.vrrp();
      if (!machine.ownAddresses().equals(seen) || edited) {
        seen = machine.ownAddresses();
        LoadResult next = source.read(machine);
        // A file that is being saved is empty or absent for a moment.
        loaded = next.text().blocksWith("", 1).lines().isEmpty() ? loaded : next;
      }
    }
    String moved = entered.home().refusal(loaded.configuration());
    if (moved != null) {
      throw new StartException(ExitCode.FAILED, moved);
    }
    return new HomeNamespace.Entered(entered.home(), loaded);
  }

  private static Optional<String> missingAddress(LoadResult loaded, RunOptions options) {
    return loaded.diagnostics().stream()
        .filter(d -> d.code().equals(LoadResult.NO_DIRECTOR))
        .map(d ->
            "%s; add the address, or correct %s on all directors"
                .formatted(d.message(), options.configFile()))
        .findFirst();
  }

  /** After a correction of this file alone, the others still send to the old address. */
  private static Optional<String> unaddressed(LoadResult loaded) {
    return Optional.ofNullable(
            SecondMaster.refusal(
                EmptyConfiguration.get(), loaded.configuration(), new ClusterNetwork()))
        .map(Diagnosis::sentence);
  }

  /** Returns whether there is a cause to wait. */
  private boolean report(LoadResult loaded, RunOptions options, boolean corrected) {
    String now =
        missingAddress(loaded, options)
            .or(() -> corrected ? unaddressed(loaded) : Optional.empty())
            .map(cause -> "the daemon is waiting to start, because " + cause)
            .orElse(null);
    boolean changed = !Objects.equals(now, reason);
    reason = now;
    if (changed && now != null) {
      LOG.log(System.Logger.Level.ERROR, now);
      manager.accept(now);
    }
    return now != null;
  }
}
