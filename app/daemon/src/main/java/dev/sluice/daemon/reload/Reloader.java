package dev.sluice.daemon.reload;

import dev.sluice.api.Answer;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.DiffAnswer;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.diff.ConfigurationChanges;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.ExceptionMessages;
import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.PlaneException;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpSnapshot;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Changes the configuration of a running daemon. It either reloads the daemon's file, or runs a
 * candidate file on <em>trial</em>, which is rolled back unless a reload confirms or replaces it in
 * time. {@link ReloadPreview} validates each file, and the {@link Target} applies it.
 *
 * <pre>
 *   state      event                    next state
 *   no trial   apply                    on trial
 *   on trial   apply                    on trial, with the newer candidate
 *   on trial   reload of a valid file   no trial; the file is active, fully or in part
 *   on trial   rollback or timeout      no trial; the configuration before it is active
 * </pre>
 *
 * <p>Commands run one at a time on the main thread. {@link #problems} and {@link #tick} are called
 * on the core thread.
 */
public final class Reloader {
  private static final System.Logger LOG = System.getLogger(Reloader.class.getName());

  private final RunOptions options;
  private final DaemonNamespace namespace;
  private final Target target;
  private final Consumer<JournalEvent> journal;
  private final AcceptedConfigRecorder recorder;
  private final ReloadPreview preview;

  /** Why the newest file is not fully active, or null if it is. */
  private volatile @Nullable Diagnosis refusal;

  private volatile @Nullable ConfigTrial trial;

  private boolean startedWithLastAccepted;

  /** The running daemon, to which the reloader applies configurations. */
  public interface Target {
    /** Returns the active configuration. Requires that the daemon has a file. */
    ConfigSnapshot running();

    /**
     * Returns the generation, a counter that rises with each change of the active configuration.
     * This works even if the daemon has no file.
     */
    long generation();

    /**
     * Applies a configuration. If this method throws after the generation has changed, the
     * configuration was applied in part.
     *
     * @param name the name of the file
     * @param changes a short description of the changes, for the log
     */
    void apply(String name, LoadResult loaded, KeyFileSnapshot keyFiles, String changes);

    /**
     * Waits for the drivers that apply a configuration on their own threads. Returns why one of
     * them has failed, or null if none has.
     */
    @Nullable String awaitDrivers();

    /**
     * Returns one sentence for each runtime override that takes precedence over the active file. A
     * runtime override is a change made by a command, such as a drain.
     *
     * @param dropObsolete whether to drop the overrides of objects that the file no longer has
     */
    List<String> describeOverrides(boolean dropObsolete);

    /** Returns one sentence for each runtime override that would apply to the given file. */
    List<String> describeOverrides(LoadResult file);

    /** Returns sentences about the Kubernetes Services whose address the file does not allow. */
    default List<String> describeLostServiceAddresses(LoadResult file) {
      return List.of();
    }

    /** Returns one sentence for each part of the active file that does not run. */
    List<String> describeFaults();

    VrrpSnapshot vrrpSnapshot();

    /** Returns the state of connection sync, or null if it does not run. */
    default @Nullable SyncSnapshot syncSnapshot() {
      return null;
    }

    /** Called when the daemon's own file has become active, as opposed to a file on trial. */
    default void onInstalled() {}

    /** Called when the last {@link #apply} has restored an earlier configuration. */
    default void onRolledBack() {}

    /** Called when the active configuration has just replaced a different one. */
    default void onChanged(ClientLossMonitor.Change change) {}

    /**
     * Returns the file with the diagnostics added that depend on the kind of data plane. Call it
     * before every {@link #apply}, which would otherwise list the firewall on the core thread.
     */
    default LoadResult withPlaneDiagnostics(LoadResult file) {
      return file;
    }

    /** Returns whether eBPF would forward the file's services, at once or after the next start. */
    default boolean leadsToEbpf(LoadResult file) {
      return false;
    }

    /** Returns whether the kernel's IPVS forwards. */
    default boolean isIpvs() {
      return false;
    }
  }

  /** An active configuration: its parse result, its key files and its generation. */
  public record ConfigSnapshot(LoadResult loaded, KeyFileSnapshot keys, long generation) {}

  public Reloader(
      RunOptions options,
      DaemonNamespace namespace,
      Target target,
      Consumer<JournalEvent> journal,
      Executor disk) {
    this.options = options;
    this.namespace = namespace;
    this.target = target;
    this.journal = journal;
    this.recorder = new AcceptedConfigRecorder(options.runtimeDir(), disk);
    this.preview = new ReloadPreview(options, namespace, target, recorder);
  }

  /**
   * Returns the problems that explain why the daemon's file is not fully active, such as a running
   * trial or a refused reload.
   */
  public List<Problem> problems() {
    ConfigTrial currentTrial = trial;
    List<Problem> all = new ArrayList<>();
    if (currentTrial != null) {
      all.add(currentTrial.problem());
    }
    Subject file = Subject.of(Subject.Kind.FILE, String.valueOf(options.configFile()));
    Stream.ofNullable(refusal)
        .forEach(reason -> all.add(ProblemCode.CONFIG_REFUSED.of(file, reason)));
    return all;
  }

  /** Records that the first configuration has errors, and that only its valid parts run. */
  public void onStartedWithErrors(String fault) {
    refusal = Diagnosis.of(fault);
  }

  /** Records that the daemon starts with the last accepted configuration instead of its file. */
  public void onStartedWithLastAccepted(Diagnosis reason) {
    LOG.log(System.Logger.Level.ERROR, "{0}", reason.sentence());
    refusal = reason;
    startedWithLastAccepted = true;
  }

  /** Retries a failed write of the accepted files. Called once a second. */
  public void tick() {
    recorder.tick();
  }

  /** Stores the files of the first configuration as a revision. */
  public void onStarted(Path file, LoadResult loaded) {
    if (!startedWithLastAccepted) {
      recorder.onAccepted(file, loaded, file.toString());
    }
  }

  /**
   * Reloads the daemon's file, which ends a trial. A refused file changes nothing. Failures are
   * returned as results and never thrown.
   *
   * @param force whether to accept a file even if it removes everything that is running
   * @param daemonConflict why another daemon on this host prevents the reload, or null
   * @param basis that of the preview which this reload confirms, or null
   */
  public ReloadResult reload(
      boolean force, @Nullable String daemonConflict, @Nullable String basis) {
    Path file = options.configFile();
    ConfigFile source = namespace.source();
    if (file == null || source == null) {
      LOG.log(System.Logger.Level.WARNING, "nothing to reload: started without a file");
      return new ReloadResult.NoFile(target.generation());
    }
    ReloadResult result =
        runGuarded(
            file.toString(),
            () -> {
              // A first reading keeps an outdated request from hiding the edit from the status.
              if (basis != null && !preview.holds(basis, preview.read(source, null, file))) {
                return new ReloadResult.Outdated(target.generation());
              }
              LoadResult loaded = preview.complete(DaemonNamespace.load(options, source));
              return basis != null && !preview.holds(basis, loaded)
                  ? new ReloadResult.Outdated(target.generation())
                  : validateAndActivate(file.toString(), loaded, force, daemonConflict, null);
            });
    onReloaded(file, result);
    return result;
  }

  /** Returns the write of the last accepted files to the history, which may still be running. */
  public CompletableFuture<?> historyWritten() {
    return recorder.lastWrite();
  }

  private void onReloaded(Path file, ReloadResult result) {
    switch (result) {
      case ReloadResult.Applied _ -> {
        ConfigTrial ended = trial;
        refusal = null;
        trial = null;
        recorder.onAccepted(
            file, target.running().loaded(), ended == null ? file.toString() : ended.name());
        target.onInstalled();
      }
      case ReloadResult.Refused r ->
          refusal =
              r.reason()
                  .prefixed(
                      file
                          + " was refused at "
                          + now()
                          + ", the previous configuration stays active: ");
      case ReloadResult.PartlyApplied r -> {
        refusal =
            Diagnosis.of(file + " could only be applied in part at " + now() + ": " + r.reason());
        trial = null;
      }
      case ReloadResult.NoFile _, ReloadResult.NoTrial _, ReloadResult.Outdated _ -> {}
    }
  }

  /**
   * Reads the active files again, and applies the result if a script has appeared or disappeared.
   * If the installed files differ, their stored copies are read, because nobody has asked for an
   * edit to be applied.
   */
  public ReloadResult enableAppearedScripts() {
    Path file = options.configFile();
    ConfigFile source = namespace.source();
    if (file == null || source == null || trial != null) {
      return new ReloadResult.NoFile(target.generation());
    }
    LoadResult running = target.running().loaded();
    boolean installed = refusal == null && source.lastReading().editedFiles().isEmpty();
    LoadResult loaded =
        (installed
                ? Optional.of(DaemonNamespace.load(options, source))
                : RefusedFileFallback.readAccepted(options, file))
            .map(preview::complete)
            .orElse(running);
    if (!AcceptedConfigRecorder.checksums(loaded, file)
            .equals(AcceptedConfigRecorder.checksums(running, file))
        || loaded.scriptsNotRun().equals(running.scriptsNotRun())) {
      return new ReloadResult.NoFile(target.generation());
    }
    String name = file.toString();
    LOG.log(
        System.Logger.Level.INFO,
        "a script has appeared or disappeared, so {0} is read again",
        name);
    // These files are active already, so a faulty list in them must not keep the script off.
    boolean force = BrokenConfigReloadGuard.findIncompleteList(running, "reload") != null;
    ReloadResult result =
        runGuarded(name, () -> validateAndActivate(name, loaded, force, null, null));
    if (installed) {
      onReloaded(file, result);
    }
    return result;
  }

  /**
   * Runs a candidate on trial until {@link #rollback} or a reload. A candidate that can be applied
   * only in part is rolled back at once.
   *
   * @param duration the length of the trial; the caller must schedule the rollback
   */
  public ReloadResult startTrial(
      Candidate candidate, Duration duration, boolean force, @Nullable String daemonConflict) {
    Path file = options.configFile();
    ConfigFile source = namespace.source();
    if (file == null || source == null) {
      return new ReloadResult.NoFile(target.generation());
    }
    String name = candidate.name();
    ConfigTrial currentTrial = trial;
    ConfigSnapshot before = currentTrial == null ? target.running() : currentTrial.before();
    ReloadResult result =
        runGuarded(
            name,
            () ->
                validateAndActivate(
                    name, preview.read(source, candidate, file), force, daemonConflict, candidate));
    if (result instanceof ReloadResult.Applied applied) {
      trial = new ConfigTrial(candidate, before, now().plus(duration), applied.generation());
      if (Candidate.isRollback(name)) {
        target.onRolledBack();
      }
    } else if (result instanceof ReloadResult.PartlyApplied partial) {
      trial = new ConfigTrial(candidate, before, now(), partial.generation());
      ReloadResult rollbackResult =
          rollback(partial.generation(), "it could only be applied in part");
      if (rollbackResult instanceof ReloadResult.Applied restored) {
        return new ReloadResult.Refused(
            name, restored.generation(), Diagnosis.of(partial.reason()));
      }
    }
    return result;
  }

  /**
   * Ends a trial, and restores the configuration that was active before it.
   *
   * @param generation the generation with which the trial began, or null for any trial
   * @param reason a few words for the log
   */
  public ReloadResult rollback(@Nullable Long generation, String reason) {
    ConfigTrial ended = trial;
    if (ended == null || (generation != null && generation != ended.generation())) {
      return new ReloadResult.NoTrial(target.generation());
    }
    String file = String.valueOf(options.configFile());
    LoadResult before = ended.before().loaded();
    ReloadResult result =
        runGuarded(
            file,
            () -> {
              var _ = target.withPlaneDiagnostics(before);
              KeyFileSnapshot keyFiles = KeyFileSnapshot.of(before.configuration());
              return activate(
                  file,
                  before,
                  // A rollback cannot be refused, so it falls back on the keys that ran before.
                  keyFiles.refusal(options.vrrp()) == null ? keyFiles : ended.before().keys(),
                  "the trial of "
                      + ended.name()
                      + " ended, "
                      + ended.endReason(generation == null, reason),
                  /* keepOverrides= */ true,
                  /* monitorClients= */ false);
            });
    trial = null;
    if (result instanceof ReloadResult.Applied) {
      target.onRolledBack();
    }
    Diagnosis mismatch = ended.mismatchAfterRollback(result, file, now(), reason);
    if (mismatch != null) {
      refusal = mismatch;
    }
    return result;
  }

  public long generation() {
    return target.generation();
  }

  /** See {@link ReloadPreview#diff}. */
  public DiffAnswer diff(@Nullable Candidate candidate) {
    return preview.diff(candidate);
  }

  /** See {@link ReloadPreview#dryRun}. */
  public ReloadAnswer dryRun(
      @Nullable Candidate candidate, boolean force, @Nullable String daemonConflict) {
    return preview.dryRun(candidate, force, daemonConflict);
  }

  /**
   * Returns the handler for the queries of {@code apply --all}, the command that rolls a
   * configuration out to all directors.
   */
  public RolloutPreview rolloutPreview() {
    return new RolloutPreview(options, namespace, target, preview);
  }

  /** Returns the files that the active configuration was read from. */
  public Answer listActiveFiles() {
    return rolloutPreview().listActiveFiles(trial);
  }

  /** Returns the response that {@link #rollback} would give, without changing anything. */
  public ReloadAnswer dryRunRollback() {
    return preview.dryRunRollback(trial);
  }

  /**
   * Runs a reload, and records a failure in the journal. An unexpected exception becomes a result,
   * because a bug must not stop a running daemon.
   */
  private ReloadResult runGuarded(String name, Supplier<ReloadResult> reload) {
    long oldGeneration = target.generation();
    ReloadResult result;
    try {
      result = reload.get();
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.ERROR, "the reload failed", e);
      result = failureResult(name, oldGeneration, "a bug in sluice; the log shows where");
    }
    switch (result) {
      case ReloadResult.Refused r ->
          journal.accept(new JournalEvent.ConfigurationRejected(name, r.reason().sentence()));
      case ReloadResult.PartlyApplied r ->
          journal.accept(new JournalEvent.ConfigurationHalfway(name, r.reason()));
      case ReloadResult.Applied _,
          ReloadResult.NoFile _,
          ReloadResult.NoTrial _,
          ReloadResult.Outdated _ -> {}
    }
    return result;
  }

  /**
   * Returns the result of a reload that threw: refused if the generation is unchanged, and
   * otherwise partly applied.
   */
  private ReloadResult failureResult(String name, long oldGeneration, String reason) {
    long newGeneration = target.generation();
    return newGeneration == oldGeneration
        ? new ReloadResult.Refused(name, newGeneration, Diagnosis.of(reason))
        : new ReloadResult.PartlyApplied(name, newGeneration, reason);
  }

  private ReloadResult validateAndActivate(
      String name,
      LoadResult parsed,
      boolean force,
      @Nullable String daemonConflict,
      @Nullable Candidate candidate) {
    ConfigSnapshot running = target.running();
    LoadResult loaded =
        new LoadResult(
            ReloadPreview.effectiveConfiguration(parsed, running, candidate),
            parsed.diagnostics(),
            parsed.verdict(),
            parsed.positions(),
            parsed.onIpvs(),
            parsed.text());
    String file = Candidate.isRollback(name) ? String.valueOf(options.configFile()) : name;
    ConfigDiagnosticLogger.write(loaded, running.loaded, file);
    KeyFileSnapshot keyFiles = KeyFileSnapshot.of(loaded.configuration());
    Diagnosis refusal =
        preview.validateWithPeers(loaded, keyFiles, running, force, daemonConflict, candidate);
    if (refusal != null) {
      ConfigTrial current = trial;
      preview.recordRefusal(loaded, keyFiles, current == null ? running : current.before());
    }
    boolean monitorClients = candidate == null || !candidate.rollsOut();
    return refusal == null
        ? activate(name, loaded, keyFiles, "", candidate != null, monitorClients)
        : ReloadPreview.refused(name, loaded, running, refusal);
  }

  /**
   * Applies a validated configuration.
   *
   * @param cause precedes the changes in the log; may be empty
   * @param keepOverrides whether to keep the overrides of objects that the configuration lacks
   * @param monitorClients whether to warn if a service loses its clients after this change
   */
  private ReloadResult activate(
      String name,
      LoadResult next,
      KeyFileSnapshot keyFiles,
      String cause,
      boolean keepOverrides,
      boolean monitorClients) {
    ConfigSnapshot running = target.running();
    List<String> changes =
        ConfigurationChanges.between(running.loaded.configuration(), next.configuration());
    changes.addAll(keyFiles.changesSince(running.keys));
    String description = ReloadAnswer.summarize(changes);
    try {
      target.apply(
          name, next, keyFiles, cause.isEmpty() ? description : cause + ": " + description);
    } catch (RuntimeException e) {
      String reason = ExceptionMessages.of(e, LOG);
      return target.generation() == running.generation
          ? new ReloadResult.Refused(name, running.generation, Diagnosis.of(reason))
          : restore(running, name, reason);
    }
    String driverFailure = target.awaitDrivers();
    if (driverFailure != null) {
      return restore(running, name, driverFailure);
    }
    if (!changes.isEmpty()) {
      target.onChanged(
          ClientLossMonitor.Change.between(
              now(), description, running.loaded, next, monitorClients));
    }
    List<String> notes =
        new ArrayList<>(target.describeOverrides(!keepOverrides && next.losses().isEmpty()));
    notes.forEach(line -> LOG.log(System.Logger.Level.INFO, line));
    notes.addAll(target.describeFaults());
    return new ReloadResult.Applied(
        name,
        target.generation(),
        ReloadPreview.countAtLeast(Diagnostic.Severity.WARNING, next),
        ReloadPreview.countAtLeast(Diagnostic.Severity.ERROR, next),
        changes,
        notes,
        CandidateConfigFaultFinder.newErrors(running.loaded, next));
  }

  /** Applies the previous configuration again, after a driver has failed to apply a new one. */
  private ReloadResult restore(ConfigSnapshot previous, String name, String failure) {
    var _ = target.withPlaneDiagnostics(previous.loaded);
    try {
      target.apply(
          String.valueOf(options.configFile()),
          previous.loaded,
          previous.keys,
          "the previous configuration is restored, because " + name + " could not be applied");
    } catch (PlaneException | SyscallException _) {
      return new ReloadResult.PartlyApplied(name, target.generation(), failure);
    }
    return target.awaitDrivers() == null
        ? new ReloadResult.Refused(name, target.generation(), Diagnosis.of(failure))
        : new ReloadResult.PartlyApplied(name, target.generation(), failure);
  }

  private static Instant now() {
    return Instant.now().truncatedTo(ChronoUnit.SECONDS);
  }
}
