package dev.sluice.api.maintenance;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * The state of the servers of a {@link ServerWait}.
 *
 * @param done whether the servers have reached the requested state
 * @param futile whether they have not, and waiting longer will not help
 * @param connections that are left, in the whole cluster
 * @param idle connections that are not waited for: they had no packet for {@code drain_idle}
 * @param waitingFor why it is not done, in sentences
 * @param notes what an operator has to know besides, in sentences
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServerWaitAnswer(
    boolean done,
    boolean futile,
    long connections,
    long idle,
    List<String> waitingFor,
    List<String> notes) {
  /** How the sentence of {@code waitingFor} ends that counts the connections. */
  public static final String LEFT = " left";

  public ServerWaitAnswer {
    waitingFor = List.copyOf(waitingFor);
    notes = List.copyOf(notes);
  }
}
