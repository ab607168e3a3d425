package dev.sluice.cli.why;

import dev.sluice.api.config.DriftState;
import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.StatusReport.Peer;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.linux.Addresses;
import java.util.List;
import java.util.Objects;

/**
 * Formats what the other directors report about a service, for {@code sluice why service}. It is
 * used when the service's clients currently go to another director, so that the problems of that
 * director matter more than the local state.
 */
final class PeerServiceReportFormatter {
  private PeerServiceReportFormatter() {}

  /**
   * Returns lines about the peers' problems with this service, and about peers whose services
   * differ. The result is empty if there are none.
   */
  static String about(Service service, List<Peer> peers) {
    var text = new StringBuilder();
    for (Peer peer : peers) {
      PeerState state = peer.state();
      if (state == null) {
        continue;
      }
      String name = Objects.requireNonNullElse(state.name(), peer.address());
      List<ProblemGroup> problems =
          state.problemGroups().stream().filter(group -> mayConcern(group, service)).toList();
      problems.forEach(group -> text.append("  %s reports: %s\n".formatted(name, group.line())));
      if (!problems.isEmpty()) {
        text.append("  for details, run 'sluice status' on %s\n".formatted(name));
      }
      if (state.services() == DriftState.DIFFERENT) {
        text.append(
            "  the services of %s differ from this director's; 'sluice diff --peer' shows how\n"
                .formatted(name));
      }
    }
    return text.toString();
  }

  /**
   * Returns whether a group of problems may concern the service. A group names only its first
   * service, so any group of several services counts.
   */
  private static boolean mayConcern(ProblemGroup group, Service service) {
    Subject subject = group.problem().subject();
    String id = Addresses.endpoint(service.vip(), service.port()) + "/" + service.protocol();
    return subject.id().equals(id)
        || subject.id().equals(service.vip())
        || (subject.kind() == Subject.Kind.SERVICE && group.count() > 1);
  }
}
