package dev.sluice.daemon.reload;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Links;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.LoadResult;
import dev.sluice.config.OwnAddress;
import dev.sluice.config.diff.ConfigurationChanges;
import dev.sluice.config.diff.VrrpAgreement;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Tells {@code apply --all} what runs here, and what its files would change. Changes nothing. */
public final class RolloutPreview {
  private static final Failure NO_FILE = new Failure("it was started without a configuration file");

  private final RunOptions options;
  private final HomeNamespace home;
  private final Reloader.Target target;
  private final ReloadPreview preview;

  RolloutPreview(
      RunOptions options, HomeNamespace home, Reloader.Target target, ReloadPreview preview) {
    this.options = options;
    this.home = home;
    this.target = target;
    this.preview = preview;
  }

  Answer files(@Nullable Trial trial) {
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
        .forEach((path, sum) -> files.add(new RunningFiles.File(name(path, file), sum)));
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
            unread(loaded, file),
            kind,
            cluster == null ? List.of() : members(cluster),
            !running.vrrpInstances().isEmpty(),
            unicastPeers(running),
            keyFile(running),
            cluster == null ? Map.of() : sites(cluster)));
  }

  /** The directors of a block, in its order. */
  public static List<Member> members(Cluster cluster) {
    return cluster.directors().stream()
        .map(d -> new Member(d.name(), Addresses.text(d.address())))
        .toList();
  }

  /** The site of each director of a block, by its name; empty: it has none. */
  public static Map<String, String> sites(Cluster cluster) {
    Map<String, String> sites = new TreeMap<>();
    for (Cluster.Director director : cluster.directors()) {
      if (director.site() != null) {
        sites.put(director.name(), director.site());
      }
    }
    return sites;
  }

  /** The {@link ChangePreview} of an offered file. */
  public Answer of(Candidate candidate, boolean force, @Nullable String rival) {
    Path file = options.configFile();
    ConfigFile source = home.source();
    if (file == null || source == null) {
      return Answer.of(NO_FILE);
    }
    Reloader.Running running = target.running();
    LoadResult loaded =
        target.judged(HomeNamespace.load(options, preview.successor(source, candidate, file)));
    Configuration before = running.loaded().configuration();
    Configuration next = loaded.configuration();
    List<String> changes = ConfigurationChanges.allBetween(before, next);
    changes.addAll(KeyFiles.of(next).changesSince(running.keys()));
    List<String> remarks = new ArrayList<>(target.overridden(loaded));
    FileFaults.of(loaded, candidate.name()).forEach(fault -> remarks.add(fault.sentence()));
    remarks.addAll(FileFaults.newWarnings(running.loaded(), loaded));
    List<String> peers = unicastPeers(next);
    ServicePlan planBefore = plan(before);
    ServicePlan planAfter = plan(next);
    var servers = new ChangedServers(planBefore, planAfter);
    Cluster.Director self = next.cluster() == null ? null : next.cluster().self();
    String refusal =
        Objects.toString(preview.refusal(loaded, running, force, rival, candidate), null);
    return Answer.of(
        new ChangePreview(
            refusal,
            self == null ? null : self.name(),
            changes,
            remarks,
            VrrpAgreement.broken(before.vrrpInstances(), next.vrrpInstances()),
            unicastPeers(before).stream().filter(peer -> !peers.contains(peer)).toList(),
            !next.vrrpInstances().isEmpty(),
            keyFile(next),
            loaded.text().checksums().keySet().stream()
                .map(path -> name(path, file))
                .distinct()
                .toList(),
            unread(loaded, file),
            Departures.between(planBefore, planAfter),
            servers.all(),
            servers.checkSeconds(),
            links(before, next),
            Inspector.of(running.loaded(), loaded, planBefore, planAfter),
            ServiceImpacts.between(planBefore, planAfter, loaded.duplicatedSince(running.loaded())),
            refusal != null && refusal.contains(ReloadAnswer.forceCommand("apply"))
                ? Failure.Code.FORCE_REQUIRED
                : null));
  }

  /** The addresses of the running services. */
  public Set<InetAddress> vips() {
    return options.configFile() == null
        ? Set.of()
        : plan(target.running().loaded().configuration()).addresses();
  }

  private Links links(Configuration before, Configuration next) {
    return new LinkForecast(before, FormerAddresses.kept(before, next), target.vrrp().instances())
        .links(
            ConfigEnvironment.ofThisMachine().ownAddresses().stream()
                .map(OwnAddress::address)
                .toList());
  }

  private static String name(Path path, Path main) {
    return path.equals(main) ? FileText.MAIN : FileText.nameOf(path, main);
  }

  /** A pattern may match the main file or a folder, which are never included. */
  private static List<String> unread(LoadResult loaded, Path main) {
    return loaded.text().unreadMatches().stream()
        .filter(path -> Files.isRegularFile(path) && !path.normalize().equals(main.normalize()))
        .map(path -> name(path, main))
        .distinct()
        .toList();
  }

  private ServicePlan plan(Configuration of) {
    return ServicePlan.of(of, options.vrrp(), options.checkers());
  }

  private static List<String> unicastPeers(Configuration of) {
    return of.vrrpInstances().stream()
        .flatMap(i -> i.transport().unicastPeers().stream())
        .map(peer -> Addresses.text(peer.address()))
        .distinct()
        .toList();
  }

  private static @Nullable String keyFile(Configuration of) {
    return of.connectionSync() == null
        ? null
        : of.connectionSync().key().toAbsolutePath().toString();
  }
}
