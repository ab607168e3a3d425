package dev.sluice.api.maintenance;

import dev.sluice.api.Failure.Code;
import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of the servers of a {@link ServerWait}.
 *
 * @param done whether the servers have reached the requested state
 * @param futile whether they have not, and waiting longer will not help
 * @param connections that are left, in the whole cluster
 * @param idle connections that are not waited for: they had no packet for {@code drain_idle}
 * @param waitingFor why it is not done, in sentences
 * @param notes what an operator has to know besides, in sentences
 * @param code {@code not_drained} if a director still sends new clients; absent from older daemons
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServerWaitAnswer(
    boolean done,
    boolean futile,
    long connections,
    long idle,
    List<String> waitingFor,
    List<String> notes,
    @Nullable Code code) {
  /** How the sentence of {@code waitingFor} ends that counts the connections. */
  public static final String LEFT = " left";

  /** Released commands recognize these words, so they must not change. */
  public static final String NOT_DRAINED = " is not drained on ";

  public ServerWaitAnswer {
    waitingFor = List.copyOf(waitingFor);
    notes = List.copyOf(notes);
  }

  /** An answer without a code. */
  public ServerWaitAnswer(
      boolean done,
      boolean futile,
      long connections,
      long idle,
      List<String> waitingFor,
      List<String> notes) {
    this(done, futile, connections, idle, waitingFor, notes, null);
  }

  /** Whether a director still sends new clients. An older daemon only says so in its text. */
  public boolean notDrained() {
    return code == null
        ? waitingFor.stream().anyMatch(why -> why.contains(NOT_DRAINED))
        : code == Code.NOT_DRAINED;
  }
}
