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

/** Compares what offered files need with what this machine has. */
final class Inspector {
  private Inspector() {}

  /** {@code before} and {@code after} are the services of the two configurations. */
  static Inspection of(LoadResult running, LoadResult next, ServicePlan before, ServicePlan after) {
    List<ReferredFile> absent = new ArrayList<>();
    List<String> compared = new ArrayList<>();
    for (ReferredFile file : ReferredFiles.of(next.configuration())) {
      Optional<Path> path = file.locate();
      if (path.isEmpty()) {
        absent.add(file);
      } else if (ReferredFile.isComparable(path.get())) {
        compared.add(path.get().toString());
      }
    }
    Set<InetAddress> directors =
        Stream.ofNullable(next.configuration().cluster())
            .flatMap(cluster -> cluster.directors().stream())
            .map(Cluster.Director::address)
            .collect(Collectors.toSet());
    return new Inspection(
        OfferedFaults.of(running, next, absent),
        compared,
        NewVipUses.between(before, after, directors));
  }
}
