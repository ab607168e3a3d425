package dev.sluice.daemon.reload;

import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.DiffAnswer;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.config.AccessListKeeper;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.diff.ConfigurationChanges;
import dev.sluice.config.model.Configuration;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.reload.Reloader.ConfigSnapshot;
import dev.sluice.daemon.reload.Reloader.Target;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.Overridable;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Validates a new configuration, and reports what it would change, without applying anything. It
 * serves {@code sluice diff} and dry runs, and {@link Reloader} uses the same validation before
 * each real reload. A <em>candidate</em> is a file that a client has placed in the runtime
 * directory to replace the daemon's file.
 *
 * <p>{@link #validate} combines the rules that need no network. {@link #validateWithPeers} also
 * probes the other directors. Runs on the main thread.
 */
final class ReloadPreview {
  private final RunOptions options;
  private final DaemonNamespace namespace;
  private final Target target;
  private final AcceptedConfigRecorder recorder;

  ReloadPreview(
      RunOptions options,
      DaemonNamespace namespace,
      Target target,
      AcceptedConfigRecorder recorder) {
    this.recorder = recorder;
    this.options = options;
    this.namespace = namespace;
    this.target = target;
  }

  /**
   * Returns the differences between the active configuration and a candidate. If {@code candidate}
   * is null, compares with the current contents of the daemon's file.
   */
  DiffAnswer diff(@Nullable Candidate candidate) {
    Path file = options.configFile();
    ConfigFile source = namespace.source();
    if (file == null || source == null) {
      String error = "the daemon was started without a file";
      return new DiffAnswer(
          "", target.generation(), List.of(), List.of(), error, List.of(), List.of(), null);
    }
    ConfigSnapshot running = target.running();
    String name = candidate == null ? file.toString() : candidate.name();
    LoadResult loaded = read(source, candidate, file);
    List<String> changes =
        ConfigurationChanges.allBetween(running.loaded().configuration(), loaded.configuration());
    KeyFileSnapshot keyFiles = KeyFileSnapshot.of(loaded.configuration());
    changes.addAll(keyFiles.changesSince(running.keys()));
    Diagnosis refusal = validate(loaded, keyFiles, running, false, null, candidate);
    return new DiffAnswer(
        name,
        running.generation(),
        changes,
        target.describeOverrides(loaded),
        refusal == null ? null : refusal.sentence(),
        refusal == null ? List.of() : refusal.sentenceAsAdvice().partsToSend(),
        CandidateConfigFaultFinder.newErrors(running.loaded(), loaded),
        basis(loaded, keyFiles, running));
  }

  /** Returns a digest of everything that decides what a change to these files does. */
  private static String basis(LoadResult next, KeyFileSnapshot keyFiles, ConfigSnapshot running) {
    return ReloadAnswer.basisOf(
        running.generation(),
        new TreeMap<>(running.loaded().text().checksums()),
        new TreeMap<>(next.text().checksums()),
        new TreeMap<>(keyFiles.digests()),
        CandidateConfigFaultFinder.newErrors(running.loaded(), next));
  }

  /** Returns whether a preview with this basis still shows what a change to these files does. */
  boolean holds(String basis, LoadResult next) {
    return basis.equals(basis(next, KeyFileSnapshot.of(next.configuration()), target.running()));
  }

  /** Returns the result for a file that must not run. */
  static ReloadResult refused(
      String name, LoadResult next, ConfigSnapshot running, Diagnosis reason) {
    return new ReloadResult.Refused(
        name,
        running.generation(),
        reason,
        CandidateConfigFaultFinder.newErrors(running.loaded(), next));
  }

  /**
   * Returns the response that a reload or an {@code apply} would get. Nothing is changed or logged.
   *
   * @param candidate the file to test, or null for the daemon's configuration file
   */
  ReloadAnswer dryRun(
      @Nullable Candidate candidate, boolean force, @Nullable String daemonConflict) {
    Path file = options.configFile();
    ConfigFile source = namespace.source();
    if (file == null || source == null) {
      return new ReloadResult.NoFile(target.generation()).toResponse();
    }
    ConfigSnapshot running = target.running();
    String name = candidate == null ? file.toString() : candidate.name();
    LoadResult next = read(source, candidate, file);
    KeyFileSnapshot keyFiles = KeyFileSnapshot.of(next.configuration());
    Diagnosis refusal =
        validateWithPeers(next, keyFiles, running, force, daemonConflict, candidate);
    return refusal == null
        ? successfulDryRun(name, next, keyFiles, running)
        : refused(name, next, running, refusal).toResponse();
  }

  /** Returns the response that the end of this trial would get. */
  ReloadAnswer dryRunRollback(@Nullable ConfigTrial trial) {
    if (trial == null) {
      return new ReloadResult.NoTrial(target.generation()).toResponse();
    }
    LoadResult before = trial.before().loaded();
    return successfulDryRun(
        String.valueOf(options.configFile()),
        before,
        KeyFileSnapshot.of(before.configuration()),
        target.running());
  }

  /** Returns the response to a dry run that would succeed. */
  private ReloadAnswer successfulDryRun(
      String name, LoadResult next, KeyFileSnapshot keyFiles, ConfigSnapshot running) {
    List<String> changes =
        ConfigurationChanges.between(running.loaded().configuration(), next.configuration());
    changes.addAll(keyFiles.changesSince(running.keys()));
    return new ReloadAnswer(
        ReloadOutcome.POSSIBLE,
        name,
        running.generation(),
        countAtLeast(Diagnostic.Severity.WARNING, next),
        countAtLeast(Diagnostic.Severity.ERROR, next),
        changes,
        null,
        target.describeOverrides(next),
        List.of(),
        CandidateConfigFaultFinder.newErrors(running.loaded(), next),
        basis(next, keyFiles, running),
        null);
  }

  /** Parses a candidate as if it were installed at {@code file}, or else that file itself. */
  LoadResult read(ConfigFile source, @Nullable Candidate candidate, Path file) {
    ConfigFile reader =
        candidate == null
            ? source.successor(file, file.toString(), file)
            : open(source, candidate, file);
    LoadResult loaded = DaemonNamespace.load(options, reader);
    // A rollback restores the access lists that its files had, whatever faults these have.
    boolean ownLists =
        candidate != null
            && Candidate.isRollback(candidate.name())
            && !loaded.text().accessListGaps().isEmpty()
            && recorder.find(file, loaded).filter(StoredRevision::keepsLists).isEmpty();
    return ownLists ? target.withPlaneDiagnostics(loaded) : complete(loaded);
  }

  /** Adds to a parsed file the access lists that stay, and the diagnostics of the data plane. */
  LoadResult complete(LoadResult file) {
    return target.withPlaneDiagnostics(AccessListKeeper.keep(target.running().loaded(), file));
  }

  private ConfigFile open(ConfigFile source, Candidate candidate, Path file) {
    // A candidate is only a name within the runtime directory, because a client must not be able to
    // make the daemon read an arbitrary file on this host.
    Path content = candidate.file(options.runtimeDir());
    Path includes = candidate.includes(options.runtimeDir());
    // The text of a rollback has no other place than the daemon's file.
    String name = Candidate.isRollback(candidate.name()) ? file.toString() : candidate.name();
    return candidate.rollsOut() || Files.isDirectory(includes)
        ? source.successor(content, name, file, includes)
        : source.successor(content, name, file);
  }

  /**
   * Returns the configuration that actually runs for a file. Unchanged services are replaced by the
   * running objects, which makes later comparisons fast. For a rollout ({@code apply --all}, which
   * changes all directors), {@link FormerPeerAddresses} adds the old addresses of readdressed
   * peers.
   */
  static Configuration effectiveConfiguration(
      LoadResult file, ConfigSnapshot running, @Nullable Candidate candidate) {
    Configuration before = running.loaded().configuration();
    Configuration next = file.configuration().reusingServicesOf(before);
    return candidate != null && candidate.rollsOut()
        ? FormerPeerAddresses.addTo(before, next)
        : next;
  }

  /**
   * Validates a file with {@link #validate}, and then checks with {@link SplitBrainConfigRule} that
   * the other directors are ready for it at this moment. Returns the reason for a refusal, or null
   * if the file may run. May block for several seconds.
   */
  @Nullable Diagnosis validateWithPeers(
      LoadResult next,
      KeyFileSnapshot keyFiles,
      ConfigSnapshot running,
      boolean force,
      @Nullable String daemonConflict,
      @Nullable Candidate candidate) {
    Diagnosis refusal = validate(next, keyFiles, running, force, daemonConflict, candidate);
    return refusal != null || force || !options.vrrp()
        ? refusal
        : SplitBrainConfigRule.refusal(
            running.loaded().configuration(), next.configuration(), new ClusterNetworkProbe());
  }

  /**
   * Returns why a file must not replace the running configuration, or null if it may.
   *
   * @param force skips all checks except those for a broken file, a conflicting daemon, a changed
   *     network namespace and an unusable VRRP key
   * @param daemonConflict why another daemon on this host prevents the change, or null if none does
   * @param candidate the candidate that {@code next} was read from, or null for the daemon's file
   */
  @Nullable Diagnosis validate(
      LoadResult next,
      KeyFileSnapshot keyFiles,
      ConfigSnapshot running,
      boolean force,
      @Nullable String daemonConflict,
      @Nullable Candidate candidate) {
    Configuration before = running.loaded().configuration();
    Configuration after = next.configuration();
    String verb = candidate != null ? "apply" : "reload";
    List<Supplier<@Nullable Diagnosis>> rules = new ArrayList<>();
    LoadResult doubtful = withoutAcceptedErrors(next, running, force, candidate);
    rules.add(() -> diagnosis(BrokenConfigReloadGuard.checkStructure(doubtful)));
    rules.add(() -> diagnosis(daemonConflict));
    rules.add(() -> diagnosis(namespace.refusal(after)));
    rules.add(() -> keyFiles.refusal(options.vrrp()));
    if (!force) {
      rules.add(() -> findLosses(options, running, doubtful, keyFiles, verb));
      rules.add(() -> findLostServiceAddresses(next, verb));
    }
    if (!force && options.vrrp()) {
      rules.add(() -> LoopbackNetworkRule.refusal(before, after, verb));
      // A rollout compares all directors itself, and may be bringing this one back into agreement.
      if (candidate == null || !candidate.rollsOut()) {
        rules.add(() -> PeerCompatibilityRule.checkAgreement(before, after, verb));
      }
      rules.add(() -> FilteredVrrpRule.refusal(copyPorts(), after, verb));
      rules.add(
          () -> FilteredVrrpRule.refusalOnMaster(before, masters(), peerSummaries(), after, verb));
      ConfigEnvironment host = ConfigEnvironment.ofThisHost();
      Predicate<InetAddress> isLocal =
          address -> host.hostAddresses().stream().anyMatch(own -> own.address().equals(address));
      rules.add(() -> PeerCompatibilityRule.checkForeignFile(before, after, isLocal, verb));
    }
    // A rollout refuses such errors itself, and knows those that a new director inherits.
    if (!force
        && (candidate == null
            || !(candidate.rollsOut() || Candidate.isRollback(candidate.name())))) {
      rules.add(() -> BrokenConfigReloadGuard.checkNewMistakes(running.loaded(), next, verb));
    }
    // A reload only warns, because the file is installed already, and a start would run it.
    if (!force && candidate != null) {
      rules.add(() -> FirewallBypassRule.refusal(running.loaded(), next, target));
    }
    return rules.stream().map(Supplier::get).filter(Objects::nonNull).findFirst().orElse(null);
  }

  /**
   * Removes the errors with which these files have been accepted: from the candidate of a rollback,
   * and from the forced reload that confirms a trial.
   */
  private LoadResult withoutAcceptedErrors(
      LoadResult next, ConfigSnapshot running, boolean force, @Nullable Candidate candidate) {
    Path file = Objects.requireNonNull(options.configFile());
    Map<String, String> checksums = AcceptedConfigRecorder.checksums(next, file);
    if (candidate != null && Candidate.isRollback(candidate.name())) {
      return BrokenConfigReloadGuard.identities(next).isEmpty()
          ? next
          : BrokenConfigReloadGuard.without(recorder.errorsOf(file, next), next);
    }
    return force && checksums.equals(AcceptedConfigRecorder.checksums(running.loaded(), file))
        ? BrokenConfigReloadGuard.without(
            BrokenConfigReloadGuard.identities(running.loaded())::contains, next)
        : next;
  }

  private static @Nullable Diagnosis diagnosis(@Nullable String reason) {
    return reason == null ? null : Diagnosis.of(reason);
  }

  private @Nullable Diagnosis findLostServiceAddresses(LoadResult next, String subcommand) {
    List<String> lost = target.describeLostServiceAddresses(next);
    return lost.isEmpty()
        ? null
        : new Overridable(
                String.join("; ", lost),
                "keep the address in a pool, or delete the Service first",
                "; if the loss is intended, ",
                "")
            .advising(ReloadAnswer.forceCommand(subcommand));
  }

  /** Keeps a cluster's files that were refused for their errors from running after a restart. */
  void recordRefusal(LoadResult refused, KeyFileSnapshot keyFiles, ConfigSnapshot running) {
    Path file = options.configFile();
    if (file != null
        && running.loaded().configuration().cluster() != null
        && findErrors(options, running, refused, keyFiles) != null) {
      recorder.onRefused(file, refused, running.loaded());
    }
  }

  /**
   * Returns the error for which a reload refuses a file, or null if there is none. Valid changes
   * that need a restart, or that the other directors must make too, are not errors.
   */
  static @Nullable Diagnosis findErrors(
      RunOptions options, ConfigSnapshot running, LoadResult next, KeyFileSnapshot keyFiles) {
    String broken = BrokenConfigReloadGuard.checkStructure(next);
    Diagnosis fatal = broken != null ? Diagnosis.of(broken) : keyFiles.refusal(options.vrrp());
    Diagnosis loss = fatal != null ? fatal : findLosses(options, running, next, keyFiles, "reload");
    return loss != null
        ? loss
        : BrokenConfigReloadGuard.checkNewMistakes(running.loaded(), next, "reload");
  }

  /** Returns an error that would remove something that works, or null if there is none. */
  private static @Nullable Diagnosis findLosses(
      RunOptions options,
      ConfigSnapshot running,
      LoadResult next,
      KeyFileSnapshot keyFiles,
      String subcommand) {
    Diagnosis badPath =
        keyFiles.refusalOfNewPath(
            running.loaded().configuration(), running.keys(), next.configuration());
    return badPath != null
        ? badPath
        : BrokenConfigReloadGuard.checkAccidentalRemoval(
            running.loaded(), next, options.vrrp(), options.checkers(), subcommand);
  }

  /**
   * Returns the instances that receive no adverts directly, but only the copies that directors also
   * send over UDP. The value for each instance is the port of the copies.
   */
  private Map<String, Integer> copyPorts() {
    Map<String, Integer> ports = new HashMap<>();
    for (VrrpSnapshot.Instance instance : target.vrrpSnapshot().instances()) {
      VrrpSnapshot.Copies copies = instance.adverts().copies();
      if (!copies.onlyCopiesFrom().isEmpty()) {
        ports.put(instance.name(), copies.port());
      }
    }
    return ports;
  }

  private List<DirectorSummary> peerSummaries() {
    SyncSnapshot sync = target.syncSnapshot();
    return sync == null
        ? List.of()
        : sync.peers().stream().flatMap(peer -> Stream.ofNullable(peer.summary())).toList();
  }

  private Set<String> masters() {
    return target.vrrpSnapshot().instances().stream()
        .filter(instance -> instance.state() == VrrpState.MASTER)
        .map(VrrpSnapshot.Instance::name)
        .collect(Collectors.toSet());
  }

  /** Returns the number of diagnostics that have at least the given severity. */
  static int countAtLeast(Diagnostic.Severity severity, LoadResult loaded) {
    return (int)
        loaded.diagnostics().stream().filter(d -> d.severity().compareTo(severity) >= 0).count();
  }
}
