package dev.sluice.daemon.reload;

import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.DiffAnswer;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.diff.ConfigurationChanges;
import dev.sluice.config.model.Configuration;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.reload.Reloader.Running;
import dev.sluice.daemon.reload.Reloader.Target;
import dev.sluice.linux.Diagnosis;
import dev.sluice.vrrp.VrrpSnapshot;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Says what another configuration would change, and whether it may run. Changes nothing. */
final class ReloadPreview {
  private final RunOptions options;
  private final HomeNamespace home;
  private final Target target;

  ReloadPreview(RunOptions options, HomeNamespace home, Target target) {
    this.options = options;
    this.home = home;
    this.target = target;
  }

  /** The differences between what runs and another file, or the daemon's own as it is now. */
  DiffAnswer difference(@Nullable Candidate candidate) {
    Path file = options.configFile();
    ConfigFile source = home.source();
    if (file == null || source == null) {
      String none = "the daemon was started without a file";
      return new DiffAnswer("", target.generation(), List.of(), List.of(), none);
    }
    Running running = target.running();
    String name = candidate == null ? file.toString() : candidate.name();
    ConfigFile other =
        candidate == null ? source.successor(file, name, file) : successor(source, candidate, file);
    LoadResult loaded = target.judged(HomeNamespace.load(options, other));
    List<String> changes =
        ConfigurationChanges.allBetween(running.loaded().configuration(), loaded.configuration());
    changes.addAll(KeyFiles.of(loaded.configuration()).changesSince(running.keys()));
    return new DiffAnswer(
        name,
        running.generation(),
        changes,
        target.overridden(loaded),
        Objects.toString(refusal(loaded, running, false, null, candidate), null));
  }

  /**
   * What a reload or an {@code apply} would answer; nothing is changed or logged.
   *
   * @param candidate null: the daemon's own file
   */
  ReloadAnswer dryRun(@Nullable Candidate candidate, boolean force, @Nullable String rival) {
    Path file = options.configFile();
    ConfigFile source = home.source();
    if (file == null || source == null) {
      return new ReloadResult.NoFile(target.generation()).answer();
    }
    Running running = target.running();
    String name = candidate == null ? file.toString() : candidate.name();
    ConfigFile other =
        candidate == null ? source.successor(file, name, file) : successor(source, candidate, file);
    LoadResult next = target.judged(HomeNamespace.load(options, other));
    Diagnosis refusal = refusalNow(next, running, force, rival, candidate);
    return refusal == null
        ? possible(name, next, running)
        : new ReloadResult.Refused(name, running.generation(), refusal).answer();
  }

  /** The answer to a dry run that would succeed. */
  ReloadAnswer possible(String name, LoadResult next, Running running) {
    List<String> changes =
        ConfigurationChanges.between(running.loaded().configuration(), next.configuration());
    changes.addAll(KeyFiles.of(next.configuration()).changesSince(running.keys()));
    return new ReloadAnswer(
        ReloadOutcome.POSSIBLE,
        name,
        running.generation(),
        atLeast(Diagnostic.Severity.WARNING, next),
        atLeast(Diagnostic.Severity.ERROR, next),
        changes,
        null,
        target.overridden(next));
  }

  /** The source of an offered file. */
  ConfigFile successor(ConfigFile source, Candidate candidate, Path file) {
    // Only a name: who may ask may not have any file of this machine read.
    Path content = candidate.file(options.runtimeDir());
    Path includes = candidate.includes(options.runtimeDir());
    return candidate.rollsOut() || Files.isDirectory(includes)
        ? source.successor(content, candidate.name(), file, includes)
        : source.successor(content, candidate.name(), file);
  }

  /** The configuration that runs for a file. */
  static Configuration toRun(LoadResult file, Running running, @Nullable Candidate offered) {
    Configuration before = running.loaded().configuration();
    Configuration next = file.configuration().keeping(before);
    return offered != null && offered.rollsOut() ? FormerAddresses.kept(before, next) : next;
  }

  /** The {@link #refusal}, or why the other directors are not ready for the file at this moment. */
  @Nullable Diagnosis refusalNow(
      LoadResult next,
      Running running,
      boolean force,
      @Nullable String rival,
      @Nullable Candidate offered) {
    Diagnosis refusal = refusal(next, running, force, rival, offered);
    return refusal != null || force || !options.vrrp()
        ? refusal
        : SecondMaster.refusal(
            running.loaded().configuration(), next.configuration(), new ClusterNetwork());
  }

  /** Why a file may not replace the running one; null: it may. */
  @Nullable Diagnosis refusal(
      LoadResult next,
      Running running,
      boolean force,
      @Nullable String rival,
      @Nullable Candidate offered) {
    String refusal = ReloadRule.refusal(next);
    if (refusal == null) {
      refusal = rival;
    }
    if (refusal == null) {
      refusal = home.refusal(next.configuration());
    }
    if (refusal != null) {
      return Diagnosis.of(refusal);
    }
    if (force) {
      return null;
    }
    String verb = offered != null ? "apply" : "reload";
    Diagnosis loss =
        ReloadRule.loss(running.loaded(), next, options.vrrp(), options.checkers(), verb);
    if (loss != null || !options.vrrp()) {
      return loss;
    }
    // A rollout compares all directors itself, and may bring this one back into agreement.
    Diagnosis split =
        offered != null && offered.rollsOut()
            ? null
            : PeerRule.disagreement(running.loaded().configuration(), next.configuration(), verb);
    if (split != null) {
      return split;
    }
    Diagnosis filtered = FilteredVrrpRule.refusal(copyPorts(), next.configuration(), verb);
    if (filtered != null) {
      return filtered;
    }
    ConfigEnvironment machine = ConfigEnvironment.ofThisMachine();
    return PeerRule.refusal(
        running.loaded().configuration(),
        next.configuration(),
        address -> machine.ownAddresses().stream().anyMatch(own -> own.address().equals(address)),
        verb);
  }

  /** Returns the instances that receive only copies of adverts, each with the copies' port. */
  private Map<String, Integer> copyPorts() {
    Map<String, Integer> ports = new HashMap<>();
    for (VrrpSnapshot.Instance instance : target.vrrp().instances()) {
      VrrpSnapshot.Copies copies = instance.adverts().copies();
      if (!copies.onlyFrom().isEmpty()) {
        ports.put(instance.name(), copies.port());
      }
    }
    return ports;
  }

  /** The number of diagnostics of this severity or a higher one. */
  static int atLeast(Diagnostic.Severity severity, LoadResult loaded) {
    return (int)
        loaded.diagnostics().stream().filter(d -> d.severity().compareTo(severity) >= 0).count();
  }
}
