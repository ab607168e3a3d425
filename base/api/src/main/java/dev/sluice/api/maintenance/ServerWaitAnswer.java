package dev.sluice.api.maintenance;

import dev.sluice.api.Failure.Code;
import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of waiting until real servers are drained or up, or until the clients have left a
 * drained site.
 *
 * @param done whether the requested state has been reached
 * @param futile whether the state has not been reached and waiting longer will not help
 * @param connections the number of connections that remain in the whole cluster
 * @param idle the number of connections that are not waited for, because they have had no packet
 *     for {@code drain_idle}
 * @param waitingFor the reasons why the state has not been reached, as sentences
 * @param notes further information for the operator, as sentences
 * @param code {@code not_drained} if a director still sends new clients to the servers; absent in
 *     responses of older daemons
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
  /**
   * The ending of the sentence in {@code waitingFor} that gives the number of remaining
   * connections.
   */
  public static final String LEFT = " left";

  /**
   * The CLI of released versions searches {@code waitingFor} for this text, so it must not change.
   */
  public static final String NOT_DRAINED = " is not drained on ";

  public ServerWaitAnswer {
    waitingFor = List.copyOf(waitingFor);
    notes = List.copyOf(notes);
  }

  /** Creates a response without a code. */
  public ServerWaitAnswer(
      boolean done,
      boolean futile,
      long connections,
      long idle,
      List<String> waitingFor,
      List<String> notes) {
    this(done, futile, connections, idle, waitingFor, notes, null);
  }

  /**
   * Returns whether a director still sends new clients to the servers. An older daemon says so only
   * in its text.
   */
  public boolean notDrained() {
    return code == null
        ? waitingFor.stream().anyMatch(why -> why.contains(NOT_DRAINED))
        : code == Code.NOT_DRAINED;
  }
}
