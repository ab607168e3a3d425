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
import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.PlaneException;
import dev.sluice.vrrp.VrrpSnapshot;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Puts configurations into force while the daemon runs: its own file again, or another one on
 * trial. All on the main thread, one order after the other.
 *
 * <pre>
 *   no trial   apply                     on trial
 *   on trial   apply                     on trial with the newer one
 *   on trial   reload of a valid file    no trial, the file is in force, or as much as is possible
 *   on trial   rollback, time is up      no trial, what ran before the trial is in force
 * </pre>
 */
public final class Reloader {
  private static final System.Logger LOG = System.getLogger(Reloader.class.getName());

  private final RunOptions options;
  private final HomeNamespace home;
  private final Target target;
  private final Consumer<JournalEvent> journal;
  private final PastFiles past;
  private final ReloadPreview preview;

  /** Why the newest file is not in force; null: it is. */
  private volatile @Nullable Diagnosis refusal;

  private volatile @Nullable Trial trial;

  /** What puts a configuration into force. */
  public interface Target {
    /** The configuration that runs, of a daemon that has a file. */
    Running running();

    /** The number of the configuration that runs; there is one without a file, too. */
    long generation();

    /**
     * Applies a configuration. An exception with another generation in force means: in part.
     *
     * @param name of its file
     * @param changes in a few words
     */
    void apply(String name, LoadResult loaded, KeyFiles files, String changes);

    /**
     * What the operator has changed over the file, and therefore holds instead of it.
     *
     * @param forget what was changed of objects that the running file no longer has
     * @return a sentence each
     */
    List<String> overridden(boolean forget);

    /** The same if this file ran. */
    List<String> overridden(LoadResult file);

    /** Parts of the running file that do not run, a sentence each. */
    List<String> faults();

    /** The state of VRRP. */
    VrrpSnapshot vrrp();

    /** What runs is the daemon's own file, and no trial. */
    default void installed() {}

    /** The configuration that runs has just replaced another one. */
    default void changed(LossWatch.Change change) {}

    /** A file with the complaints that depend on the plane. */
    default LoadResult judged(LoadResult file) {
      return file;
    }
  }

  /** A configuration file in force; {@code loaded} is what was read for it. */
  public record Running(LoadResult loaded, KeyFiles keys, long generation) {}

  public Reloader(
      RunOptions options,
      HomeNamespace home,
      Target target,
      Consumer<JournalEvent> journal,
      Executor disk) {
    this.options = options;
    this.home = home;
    this.target = target;
    this.journal = journal;
    this.past = new PastFiles(options.runtimeDir(), disk);
    this.preview = new ReloadPreview(options, home, target);
  }

  /** Why the configuration file is not, or not wholly, in force; empty: it is. */
  public List<Problem> problems() {
    Trial now = trial;
    List<Problem> all = new ArrayList<>();
    if (now != null) {
      all.add(now.problem());
    }
    Subject file = Subject.of(Subject.Kind.FILE, String.valueOf(options.configFile()));
    Stream.ofNullable(refusal).forEach(why -> all.add(ProblemCode.CONFIG_REFUSED.of(file, why)));
    return all;
  }

  /** The first file runs with faults. */
  public void startedWith(String fault) {
    refusal = Diagnosis.of(fault);
  }

  /** Housekeeping. */
  public void tick() {
    past.tick();
  }

  /** The first file runs. */
  public void started(Path file) {
    past.inForce(file);
  }

  /**
   * Reads the file again. A faulty one changes nothing, nor does one that would remove everything
   * that runs; never throws. Ends a trial.
   *
   * @param force accept a file that removes everything
   * @param rival the other daemon that forbids it to run, as a reason; null: none
   */
  public ReloadResult reload(boolean force, @Nullable String rival) {
    Path file = options.configFile();
    ConfigFile source = home.source();
    if (file == null || source == null) {
      LOG.log(System.Logger.Level.WARNING, "nothing to reload: started without a file");
      return new ReloadResult.NoFile(target.generation());
    }
    ReloadResult result =
        guarded(
            file.toString(),
            () -> {
              LoadResult loaded = target.judged(HomeNamespace.load(options, source));
              return put(file.toString(), loaded, force, rival, null);
            });
    switch (result) {
      case ReloadResult.InForce _ -> {
        refusal = null;
        trial = null;
        past.inForce(file);
        target.installed();
      }
      case ReloadResult.Refused r ->
          refusal =
              r.reason()
                  .prefixed(
                      file
                          + " was refused at "
                          + now()
                          + ", the previous configuration stays active: ");
      case ReloadResult.Halfway r -> {
        refusal =
            Diagnosis.of(file + " could only be applied in part at " + now() + ": " + r.reason());
        trial = null;
      }
      case ReloadResult.NoFile _, ReloadResult.NoTrial _ -> {}
    }
    return result;
  }

  /**
   * Has another file run until {@link #rollback}, or a reload.
   *
   * @param time that the trial has
   */
  public ReloadResult apply(
      Candidate candidate, Duration time, boolean force, @Nullable String rival) {
    Path file = options.configFile();
    ConfigFile source = home.source();
    if (file == null || source == null) {
      return new ReloadResult.NoFile(target.generation());
    }
    String name = candidate.name();
    Trial running = trial;
    Running before = running == null ? target.running() : running.before();
    ReloadResult result =
        guarded(
            name,
            () -> {
              LoadResult loaded =
                  target.judged(
                      HomeNamespace.load(options, preview.successor(source, candidate, file)));
              return put(name, loaded, force, rival, candidate);
            });
    if (result instanceof ReloadResult.InForce inForce) {
      trial = new Trial(candidate, before, now().plus(time), inForce.generation());
    } else if (result instanceof ReloadResult.Halfway half) {
      trial = new Trial(candidate, before, now(), half.generation());
      ReloadResult back = rollback(half.generation(), "it could only be applied in part");
      if (back instanceof ReloadResult.InForce again) {
        return new ReloadResult.Refused(name, again.generation(), Diagnosis.of(half.reason()));
      }
    }
    return result;
  }

  /**
   * Ends a trial: what ran before it runs again.
   *
   * @param generation that the trial began with; null: whichever runs
   * @param why in a few words
   */
  public ReloadResult rollback(@Nullable Long generation, String why) {
    Trial ended = trial;
    if (ended == null || (generation != null && generation != ended.generation())) {
      return new ReloadResult.NoTrial(target.generation());
    }
    String file = String.valueOf(options.configFile());
    LoadResult before = ended.before().loaded();
    ReloadResult result =
        guarded(
            file,
            () -> {
              KeyFiles files = KeyFiles.of(before.configuration());
              return enter(
                  file,
                  before,
                  files,
                  "the trial of "
                      + ended.name()
                      + " ended, "
                      + ended.cause(generation == null, why),
                  /* keepOverrides= */ true,
                  /* watch= */ false);
            });
    trial = null;
    Diagnosis aftermath = ended.aftermath(result, file, now(), why);
    if (aftermath != null) {
      refusal = aftermath;
    }
    return result;
  }

  /** The number of the active configuration. */
  public long generation() {
    return target.generation();
  }

  /** See {@link ReloadPreview#difference}. */
  public DiffAnswer difference(@Nullable Candidate candidate) {
    return preview.difference(candidate);
  }

  /** See {@link ReloadPreview#dryRun}. */
  public ReloadAnswer dryRun(@Nullable Candidate candidate, boolean force, @Nullable String rival) {
    return preview.dryRun(candidate, force, rival);
  }

  /** Answers {@code apply --all}. */
  public RolloutPreview rollout() {
    return new RolloutPreview(options, home, target, preview);
  }

  /** The files that are active. */
  public Answer files() {
    return rollout().files(trial);
  }

  /** What {@link #rollback} would answer. */
  public ReloadAnswer dryRunRollback() {
    Trial now = trial;
    return now == null
        ? new ReloadResult.NoTrial(target.generation()).answer()
        : preview.possible(
            String.valueOf(options.configFile()), now.before().loaded(), target.running());
  }

  /** A defect of ours must not stop a running daemon. */
  private ReloadResult guarded(String name, Supplier<ReloadResult> reload) {
    long before = target.generation();
    ReloadResult result;
    try {
      result = reload.get();
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.ERROR, "the reload failed", e);
      result = failed(name, before, "a bug in sluice; the log shows where");
    }
    switch (result) {
      case ReloadResult.Refused r ->
          journal.accept(new JournalEvent.ConfigurationRejected(name, r.reason().sentence()));
      case ReloadResult.Halfway r ->
          journal.accept(new JournalEvent.ConfigurationHalfway(name, r.reason()));
      case ReloadResult.InForce _, ReloadResult.NoFile _, ReloadResult.NoTrial _ -> {}
    }
    return result;
  }

  /**
   * The result of an exception.
   *
   * @param before the generation that ran then
   */
  private ReloadResult failed(String name, long before, String reason) {
    long now = target.generation();
    return now == before
        ? new ReloadResult.Refused(name, now, Diagnosis.of(reason))
        : new ReloadResult.Halfway(name, now, reason);
  }

  private ReloadResult put(
      String name,
      LoadResult read,
      boolean force,
      @Nullable String rival,
      @Nullable Candidate onTrial) {
    Running running = target.running();
    LoadResult loaded =
        new LoadResult(
            ReloadPreview.toRun(read, running, onTrial),
            read.diagnostics(),
            read.verdict(),
            read.positions(),
            read.onIpvs(),
            read.text());
    ConfigurationLog.write(loaded, running.loaded, name);
    Diagnosis refusal = preview.refusalNow(loaded, running, force, rival, onTrial);
    boolean watch = onTrial == null || !onTrial.rollsOut();
    return refusal == null
        ? enter(name, loaded, KeyFiles.of(loaded.configuration()), "", onTrial != null, watch)
        : new ReloadResult.Refused(name, running.generation, refusal);
  }

  /**
   * Puts a configuration into force.
   *
   * @param cause goes before the changes in the log; empty: none
   * @param keepOverrides also those of objects that it does not have
   * @param watch whether to warn if a service loses its clients by this change
   */
  private ReloadResult enter(
      String name,
      LoadResult next,
      KeyFiles files,
      String cause,
      boolean keepOverrides,
      boolean watch) {
    Running running = target.running();
    List<String> changes =
        ConfigurationChanges.between(running.loaded.configuration(), next.configuration());
    changes.addAll(files.changesSince(running.keys));
    String words = ReloadAnswer.words(changes);
    try {
      target.apply(name, next, files, cause.isEmpty() ? words : cause + ": " + words);
    } catch (PlaneException | SyscallException e) {
      return failed(name, running.generation, String.valueOf(e.getMessage()));
    }
    if (!changes.isEmpty()) {
      target.changed(LossWatch.Change.between(now(), words, running.loaded, next, watch));
    }
    List<String> unused =
        new ArrayList<>(target.overridden(!keepOverrides && next.losses().isEmpty()));
    unused.forEach(line -> LOG.log(System.Logger.Level.INFO, line));
    unused.addAll(target.faults());
    return new ReloadResult.InForce(
        name,
        target.generation(),
        ReloadPreview.atLeast(Diagnostic.Severity.WARNING, next),
        ReloadPreview.atLeast(Diagnostic.Severity.ERROR, next),
        changes,
        unused);
  }

  private static Instant now() {
    return Instant.now().truncatedTo(ChronoUnit.SECONDS);
  }
}
