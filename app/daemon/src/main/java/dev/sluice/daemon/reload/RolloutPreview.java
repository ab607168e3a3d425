package dev.sluice.daemon.reload;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Links;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.HostAddress;
import dev.sluice.config.LoadResult;
import dev.sluice.config.diff.ConfigurationChanges;
import dev.sluice.config.diff.VrrpPeerCompatibility;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.Overridable;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves the read-only queries of {@code apply --all}, the command that rolls a configuration out
 * to all directors. It reports which files are active on this director, and what the command's
 * candidate files would change here. The command collects these reports from all directors before
 * it changes any of them. Runs on the main thread.
 */
public final class RolloutPreview {
  private static final Failure NO_FILE = new Failure("it was started without a configuration file");

  private final RunOptions options;
  private final DaemonNamespace namespace;
  private final Reloader.Target target;
  private final ReloadPreview preview;

  RolloutPreview(
      RunOptions options,
      DaemonNamespace namespace,
      Reloader.Target target,
      ReloadPreview preview) {
    this.options = options;
    this.namespace = namespace;
    this.target = target;
    this.preview = preview;
  }

  /**
   * Returns the active files with their checksums, and the cluster that the files define. The
   * response also says whether a configuration is on trial (active provisionally), and whether an
   * operator or {@code apply --all} began that trial.
   *
   * @param trial the running trial, or null if there is none
   */
  Answer listActiveFiles(@Nullable ConfigTrial trial) {
    Path file = options.configFile();
    if (file == null) {
      return Answer.of(NO_FILE);
    }
    LoadResult loaded = target.running().loaded();
    Configuration running = loaded.configuration();
    List<RunningFiles.File> files = new ArrayList<>();
    loaded
        .text()
        .checksums()
        .forEach((path, checksum) -> files.add(new RunningFiles.File(name(path, file), checksum)));
    RunningFiles.Trial kind = RunningFiles.Trial.NONE;
    if (trial != null) {
      kind =
          trial.candidate().rollsOut() ? RunningFiles.Trial.ROLLOUT : RunningFiles.Trial.OPERATOR;
    }
    Cluster cluster = running.cluster();
    return Answer.of(
        new RunningFiles(
            file.toString(),
            files,
            unreadIncludeMatches(loaded, file),
            kind,
            cluster == null ? List.of() : members(cluster),
            !running.vrrpInstances().isEmpty(),
            unicastPeers(running),
            keyFile(running),
            cluster == null ? Map.of() : sites(cluster)));
  }

  /** Returns the directors of a {@code cluster} block, in the order in which it lists them. */
  public static List<Member> members(Cluster cluster) {
    return cluster.directors().stream()
        .map(d -> new Member(d.name(), Addresses.text(d.address())))
        .toList();
  }

  /**
   * Returns the site of each director of a {@code cluster} block, by director name. Directors
   * without a site are omitted.
   */
  public static Map<String, String> sites(Cluster cluster) {
    Map<String, String> sites = new TreeMap<>();
    for (Cluster.Director director : cluster.directors()) {
      if (director.site() != null) {
        sites.put(director.name(), director.site());
      }
    }
    return sites;
  }

  /**
   * Returns the {@link ChangePreview} of a candidate: whether the daemon would refuse it, and what
   * it would do to VRRP, the services and the servers.
   */
  public Answer previewChange(
      Candidate candidate, boolean force, @Nullable String daemonConflict, RecentClients clients) {
    Path file = options.configFile();
    ConfigFile source = namespace.source();
    if (file == null || source == null) {
      return Answer.of(NO_FILE);
    }
    Reloader.ConfigSnapshot running = target.running();
    LoadResult loaded = preview.read(source, candidate, file);
    Configuration before = running.loaded().configuration();
    Configuration next = loaded.configuration();
    List<String> changes = ConfigurationChanges.allBetween(before, next);
    KeyFileSnapshot keyFiles = KeyFileSnapshot.of(next);
    changes.addAll(keyFiles.changesSince(running.keys()));
    List<String> remarks = new ArrayList<>(target.describeOverrides(loaded));
    remarks.addAll(describeFaults(running.loaded(), loaded, candidate));
    // An apply is refused with its new errors, but a rollback goes on.
    if (Candidate.isRollback(candidate.name())) {
      CandidateConfigFaultFinder.newErrors(running.loaded(), loaded).stream()
          .filter(error -> !remarks.contains(error))
          .forEach(remarks::add);
    }
    List<String> peers = unicastPeers(next);
    var plans = new PlanDifference(plan(before), plan(next));
    ReplacedFiles replaced = ReplacedFiles.of(candidate, options.runtimeDir());
    var servers = new ChangedServers(plans, replaced);
    var disagreements =
        new ArrayList<>(
            VrrpPeerCompatibility.incompatibleChanges(
                before.vrrpInstances(), next.vrrpInstances()));
    var signingKeys = replaced.signingKeys(before, next, keyFiles.editedSince(running.keys()));
    signingKeys.forEach(key -> disagreements.add("authentication with the key in " + key));
    Cluster.Director self = next.cluster() == null ? null : next.cluster().self();
    Diagnosis refusal =
        preview.validate(loaded, keyFiles, running, force, daemonConflict, candidate);
    Overridable parts = refusal == null ? null : refusal.overridable();
    if (refusal != null) {
      preview.recordRefusal(loaded, keyFiles, running);
    }
    return Answer.of(
        new ChangePreview(
            refusal == null ? null : refusal.sentence(),
            self == null ? null : self.name(),
            changes,
            remarks,
            disagreements,
            unicastPeers(before).stream().filter(peer -> !peers.contains(peer)).toList(),
            !next.vrrpInstances().isEmpty(),
            keyFile(next),
            loaded.text().checksums().keySet().stream()
                .map(path -> name(path, file))
                .distinct()
                .toList(),
            unreadIncludeMatches(loaded, file),
            RemovedServerFinder.find(plans),
            servers.all(),
            servers.checkSeconds() + replaced.effectSeconds(next),
            predictLinks(before, next),
            CandidateConfigInspector.inspect(
                running.loaded(), loaded, plans, replaced, clients, file),
            ClientLossForecast.addTo(
                ServiceImpactAnalyzer.find(plans, loaded.duplicatedSince(running.loaded())),
                plans,
                clients),
            parts == null ? null : Failure.Code.FORCE_REQUIRED,
            new ChangePreview.Facts(
                parts == null
                    ? null
                    : new ChangePreview.Refusal(
                        parts.fact(), parts.fix(), parts.beforeCommand(), parts.afterCommand()),
                !ConfigurationChanges.lost(before, next, /* vrrp= */ true, /* checkers= */ true)
                    .isEmpty(),
                ConfigurationChanges.losesKubernetes(before, next),
                ConfigurationChanges.changesVrrp(before, next),
                !signingKeys.isEmpty()
                    || VrrpPeerCompatibility.changesAuthentication(
                        before.vrrpInstances(), next.vrrpInstances()),
                missingScripts(running.loaded(), loaded, candidate))));
  }

  private static List<String> describeFaults(
      LoadResult running, LoadResult next, Candidate candidate) {
    return Stream.concat(
            ConfigFileProblems.of(next, candidate.name()).stream().map(Problem::sentence),
            ConfigFileProblems.newWarnings(running, next).stream())
        .toList();
  }

  /** Returns the remarks about missing scripts, each with the script's path. */
  private static Map<String, String> missingScripts(
      LoadResult running, LoadResult next, Candidate candidate) {
    Map<String, String> scripts = new HashMap<>();
    for (Diagnostic d : next.scriptsNotRun()) {
      var alone =
          new LoadResult(next.configuration(), List.of(d), next.verdict(), next.positions());
      LoadResult.missingProgram(d)
          .ifPresent(path ->
              describeFaults(running, alone, candidate)
                  .forEach(remark -> scripts.put(remark, path)));
    }
    return scripts;
  }

  /** Returns the addresses of the services in the active configuration. */
  public Set<InetAddress> vips() {
    return options.configFile() == null
        ? Set.of()
        : plan(target.running().loaded().configuration()).addresses();
  }

  private Links predictLinks(Configuration before, Configuration next) {
    return new VrrpAndSyncForecast(
            before, FormerPeerAddresses.addTo(before, next), target.vrrpSnapshot().instances())
        .links(
            ConfigEnvironment.ofThisHost().hostAddresses().stream()
                .map(HostAddress::address)
                .toList());
  }

  static String name(Path path, Path mainFile) {
    return path.equals(mainFile) || path.equals(mainFile.toAbsolutePath())
        ? FileText.MAIN
        : FileText.nameOf(path, mainFile);
  }

  /**
   * Returns the files that match an {@code include} pattern but were not read. The main file and
   * directories are omitted: a pattern may match them, but they are never included.
   */
  private static List<String> unreadIncludeMatches(LoadResult loaded, Path mainFile) {
    return loaded.text().unreadMatches().stream()
        .filter(path -> Files.isRegularFile(path) && !path.normalize().equals(mainFile.normalize()))
        .map(path -> name(path, mainFile))
        .distinct()
        .toList();
  }

  private ServicePlan plan(Configuration configuration) {
    return ServicePlan.of(configuration, options.vrrp(), options.checkers());
  }

  private static List<String> unicastPeers(Configuration configuration) {
    return configuration.vrrpInstances().stream()
        .flatMap(i -> i.transport().unicastPeers().stream())
        .map(peer -> Addresses.text(peer.address()))
        .distinct()
        .toList();
  }

  private static @Nullable String keyFile(Configuration configuration) {
    return configuration.connectionSync() == null
        ? null
        : configuration.connectionSync().key().toAbsolutePath().toString();
  }
}
