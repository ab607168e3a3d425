package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Inspection;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.global.Cluster;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks what a new configuration, the <em>candidate</em>, needs from this host and from the real
 * servers, before {@code apply --all} installs it on all directors. The result lists the
 * candidate's errors and missing files, the referenced files that should be identical on all
 * directors, and the servers that are reached in a new way. {@link RolloutPreview} sends the result
 * to the command.
 */
public final class CandidateConfigInspector {
  private CandidateConfigInspector() {}

  /**
   * Inspects the candidate {@code next}.
   *
   * @param main the daemon's main file
   */
  public static Inspection inspect(
      LoadResult running,
      LoadResult next,
      PlanDifference plans,
      ReplacedFiles replaced,
      RecentClients clients,
      Path main) {
    List<ReferencedFile> absent = new ArrayList<>();
    List<String> compared = new ArrayList<>();
    List<String> vrrpKeys = new ArrayList<>();
    for (ReferencedFile file : ReferencedFileCollector.collect(next.configuration())) {
      Optional<Path> path = file.locate();
      if (path.isEmpty()) {
        absent.add(file);
      } else if (ReferencedFile.isComparable(path.get())) {
        compared.add(path.get().toString());
        if (file.kind() == ReferencedFile.Kind.VRRP_KEY) {
          vrrpKeys.add(path.get().toString());
        }
      }
    }
    Set<InetAddress> directors =
        Stream.ofNullable(next.configuration().cluster())
            .flatMap(cluster -> cluster.directors().stream())
            .map(Cluster.Director::address)
            .collect(Collectors.toSet());
    return new Inspection(
        CandidateConfigFaultFinder.find(running, next, absent),
        compared,
        ChangedWayFinder.find(plans, replaced, directors, clients),
        new ChangedServers(plans, replaced).newChecks(),
        references(running, next, main),
        vrrpKeys,
        replaced.effectSeconds(next.configuration()));
  }

  private static List<Inspection.Reference> references(
      LoadResult running, LoadResult next, Path main) {
    Map<String, ReferencedFile> files = belowFolder(next, main);
    Set<String> inUse = files.isEmpty() ? Set.of() : belowFolder(running, main).keySet();
    return files.entrySet().stream()
        .map(file ->
            new Inspection.Reference(
                file.getKey(),
                file.getValue().isCopiedAutomatically(),
                !Files.notExists(main.resolveSibling(file.getKey()), LinkOption.NOFOLLOW_LINKS),
                inUse.contains(file.getKey()),
                !file.getValue().isCopiedAutomatically()
                    && file.getValue().kind() != ReferencedFile.Kind.SERVER_LIST))
        .toList();
  }

  /** Returns the referenced files below the main file's folder, by their relative path. */
  private static Map<String, ReferencedFile> belowFolder(LoadResult loaded, Path main) {
    // The parser drops a missing script from the configuration, so only its diagnostic names it.
    Stream<ReferencedFile> missingScripts =
        loaded.scriptsNotRun().stream()
            .flatMap(d -> LoadResult.missingProgram(d).stream())
            .map(name -> new ReferencedFile(ReferencedFile.Kind.SCRIPT, name));
    // A main file directly in /etc has no folder of its own.
    Path folder = main.toAbsolutePath().normalize().resolveSibling("");
    boolean sharesFolder = folder.getNameCount() == 0 || folder.endsWith("etc");
    Map<String, ReferencedFile> files = new TreeMap<>();
    for (ReferencedFile file :
        Stream.concat(
                ReferencedFileCollector.collect(loaded.configuration()).stream(), missingScripts)
            .toList()) {
      try {
        String name = FileText.nameOf(Path.of(file.name()), main);
        if (!sharesFolder
            && file.name().startsWith("/")
            && !name.startsWith("/")
            && !name.isEmpty()) {
          files.putIfAbsent(name, file);
        }
      } catch (InvalidPathException _) {
        // Such a file is reported as missing.
      }
    }
    return files;
  }
}
