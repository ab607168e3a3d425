package dev.sluice.api.rollout;

import dev.sluice.api.Failure;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.loss.ServiceImpact;
import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A daemon's forecast of what new configuration files would change on its director. {@code apply
 * --all} collects one from every director before it changes anything, and uses them to decide
 * whether and in which order to roll the files out.
 *
 * @param refused why the daemon would refuse the files; null if it would accept them
 * @param self the director's name in the new {@code cluster} block; null if the files have no such
 *     block
 * @param remarks errors that do not cause a refusal, and runtime overrides
 * @param disagreements the changes after which the director would be incompatible with its current
 *     VRRP peers
 * @param droppedPeers the peers that would no longer get the director's adverts
 * @param files the names of the files that the new configuration reads
 * @param strays files on the director's disk that match an include pattern, but are not among the
 *     new files
 * @param departures the real servers that would be removed; null if the daemon is too old to report
 *     them
 * @param servers the real servers that are new or changed
 * @param checkSeconds the maximum time until each of these servers has a health check result
 * @param links the director's VRRP and connection sync settings; null if its daemon or agent is too
 *     old to report them
 * @param inspection what the files require of the director and the servers; null if the agent or
 *     the daemon is too old
 * @param impacts the impact on each service of the running configuration; null if the agent or the
 *     daemon is too old
 * @param code the kind of refusal; null for other kinds, and from older daemons
 */
@Json
public record ChangePreview(
    @Nullable String refused,
    @Nullable String self,
    List<String> changes,
    List<String> remarks,
    List<String> disagreements,
    List<String> droppedPeers,
    boolean advertises,
    @Nullable String keyFile,
    List<String> files,
    List<String> strays,
    @Nullable List<Departure> departures,
    List<Server> servers,
    int checkSeconds,
    @Nullable Links links,
    @Nullable Inspection inspection,
    @Nullable List<ServiceImpact> impacts,
    Failure.@Nullable Code code) {
  /**
   * Returns whether {@code --force} overrides the refusal. An older daemon says so only in its
   * text.
   */
  public boolean needsForce() {
    return code == null
        ? refused != null && refused.contains(ReloadAnswer.forceCommand("apply"))
        : code == Failure.Code.FORCE_REQUIRED;
  }

  /** Returns the named files below the configuration's folder. An older version lists none. */
  public List<Inspection.Reference> references() {
    return inspection == null || inspection.references() == null
        ? List.of()
        : inspection.references();
  }

  /** Returns one of the {@link #references}. */
  public Optional<Inspection.Reference> reference(String name) {
    return references().stream().filter(file -> file.name().equals(name)).findFirst();
  }

  /**
   * A real server that has to pass its health checks during the trial.
   *
   * @param service the service, as {@code 192.0.2.10:80/tcp}
   * @param endpoint the server's address and port; null stands for all servers that discovery finds
   *     for the service
   * @param inherits whether the server starts with the results of other checks, which prove nothing
   *     about the new ones
   * @param suspends whether only the director that has the virtual address checks the server
   */
  @Json
  public record Server(
      String service, @Nullable String endpoint, int checks, boolean inherits, boolean suspends) {}
}
