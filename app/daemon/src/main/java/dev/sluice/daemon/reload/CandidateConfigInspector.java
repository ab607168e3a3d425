package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.Inspection;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.director.plan.ServicePlan;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks what a new configuration, the <em>candidate</em>, needs from this host and from the real
 * servers, before {@code apply --all} installs it on all directors. The result lists the
 * candidate's errors and missing files, the referenced files that should be identical on all
 * directors, and the servers that must newly accept a VIP. {@link RolloutPreview} sends the result
 * to the command.
 */
public final class CandidateConfigInspector {
  private CandidateConfigInspector() {}

  /**
   * Inspects the candidate {@code next}.
   *
   * @param before the services of the running configuration
   * @param after the services of the candidate
   */
  public static Inspection inspect(
      LoadResult running,
      LoadResult next,
      ServicePlan before,
      ServicePlan after,
      RecentClients clients) {
    List<ReferencedFile> absent = new ArrayList<>();
    List<String> compared = new ArrayList<>();
    for (ReferencedFile file : ReferencedFileCollector.collect(next.configuration())) {
      Optional<Path> path = file.locate();
      if (path.isEmpty()) {
        absent.add(file);
      } else if (ReferencedFile.isComparable(path.get())) {
        compared.add(path.get().toString());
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
        Stream.concat(
                ServersNeedingVipFinder.between(before, after, directors).stream(),
                NatServerFinder.between(before, after, clients).stream())
            .toList(),
        NewCheckFinder.between(before, after));
  }
}
