package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.config.LoadResult;
import dev.sluice.daemon.history.AcceptedConfigStore;
import dev.sluice.daemon.history.ConfigTree;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;

/**
 * Keeps a refused file from becoming active through a restart. A start is less strict than a
 * reload, so a typing error that {@code reload} has refused would otherwise run after the next
 * boot.
 *
 * <p>The last accepted revision starts instead if the daemon has refused exactly these files for
 * their errors, and would still refuse them. Refusals are recorded only in a cluster; other files
 * start as they do in keepalived. Files above a limit need no recorded refusal, because they cannot
 * be read completely.
 */
final class RefusedFileFallback {
  private static final System.Logger LOG = System.getLogger(RefusedFileFallback.class.getName());

  private RefusedFileFallback() {}

  /** Returns what the daemon starts with, given the installed files as it has just read them. */
  static DaemonNamespace.Entered choose(
      RunOptions options, DaemonNamespace namespace, LoadResult file) {
    LoadResult installed = StoredAccessLists.addTo(options, file);
    Path main = Objects.requireNonNull(options.configFile());
    Optional<LoadResult> withinLimits = acceptedInsteadOfOversized(options, main, installed);
    LoadResult accepted =
        withinLimits
            .or(() ->
                new AcceptedConfigStore(options.runtimeDir())
                    .activeInsteadOf(AcceptedConfigRecorder.checksums(installed, main))
                    .flatMap(files -> load(options, main, files)))
            .filter(loaded -> canStart(loaded) && namespace.refusal(loaded.configuration()) == null)
            .map(loaded -> StoredAccessLists.addTo(options, loaded))
            .orElse(null);
    Diagnosis errors =
        accepted == null
            ? null
            : ReloadPreview.findErrors(
                options,
                new Reloader.ConfigSnapshot(
                    accepted, KeyFileSnapshot.of(accepted.configuration()), 0),
                installed,
                KeyFileSnapshot.of(installed.configuration()));
    return errors == null
        ? new DaemonNamespace.Entered(namespace, installed, null)
        : new DaemonNamespace.Entered(
            namespace,
            accepted,
            errors.prefixed(
                main
                    + (withinLimits.isPresent()
                        ? " exceeds a limit"
                        : " was refused before this start")
                    + ", so the last accepted configuration is active instead: "));
  }

  /** Returns a cluster's last accepted configuration, if only the installed one exceeds a limit. */
  private static Optional<LoadResult> acceptedInsteadOfOversized(
      RunOptions options, Path main, LoadResult installed) {
    return installed
        .exceededLimit()
        .flatMap(_ -> readAccepted(options, main))
        .filter(last -> last.configuration().cluster() != null && last.exceededLimit().isEmpty());
  }

  /** A director's address may still be missing at boot, and the daemon waits for it. */
  private static boolean canStart(LoadResult loaded) {
    return loaded.verdict().startable()
        || loaded.diagnostics().stream().anyMatch(d -> d.code().equals(LoadResult.NO_DIRECTOR));
  }

  /** Reads the active configuration again, if the installed files are no longer the active ones. */
  static Optional<LoadResult> readAccepted(RunOptions options, Path main) {
    return new AcceptedConfigStore(options.runtimeDir())
        .newest()
        .flatMap(one -> load(options, main, one.files()));
  }

  /** Parses stored files as if they were installed. */
  static Optional<LoadResult> load(RunOptions options, Path main, FileSet files) {
    var tree =
        new ConfigTree(options.runtimeDir().directory().resolve("accepted"), main.toAbsolutePath());
    try {
      tree.delete();
      for (FileText file : files.files()) {
        tree.write(file);
      }
      LoadResult loaded = DaemonNamespace.load(options, tree.open(main.toString()));
      tree.delete();
      return Optional.of(loaded);
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the last accepted version of {0} is not used, because it cannot be copied to {1}: {2}",
          main,
          tree.root(),
          FileError.reason(e));
      return Optional.empty();
    }
  }
}
