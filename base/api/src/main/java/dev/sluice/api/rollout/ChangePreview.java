package dev.sluice.api.rollout;

import dev.sluice.api.Failure;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.loss.ServiceImpact;
import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What other files would do to one director.
 *
 * @param refused why the daemon would refuse them; null: it would not
 * @param self its name in their block {@code cluster}; null: they have none
 * @param remarks errors that refuse nothing, and runtime overrides
 * @param disagreements the changes after which it would not understand its present VRRP peers
 * @param droppedPeers who would no longer get its adverts
 * @param files the names of those that it reads
 * @param strays files on its disk that their includes match, and that are not among them
 * @param departures the servers that go; null: the daemon is older
 * @param servers new or changed
 * @param checkSeconds the longest time until each of these has a verdict
 * @param links null: its daemon or agent is too old to tell
 * @param inspection null: the agent or the daemon is of a version without it
 * @param impacts on each service of the running files; null: the agent or the daemon is older
 * @param code the kind of the refusal; null for other kinds, and from older daemons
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
  /** Whether {@code --force} overrides the refusal. An older daemon only says so in its text. */
  public boolean needsForce() {
    return code == null
        ? refused != null && refused.contains(ReloadAnswer.forceCommand("apply"))
        : code == Failure.Code.FORCE_REQUIRED;
  }

  /**
   * A server that has to pass its checks.
   *
   * @param service as {@code 192.0.2.10:80/tcp}
   * @param endpoint null: all that discovery finds for the service
   * @param inherits whether it begins with the verdicts of other checks, which prove nothing
   * @param suspends whether only the director with the address checks it
   */
  @Json
  public record Server(
      String service, @Nullable String endpoint, int checks, boolean inherits, boolean suspends) {}
}
