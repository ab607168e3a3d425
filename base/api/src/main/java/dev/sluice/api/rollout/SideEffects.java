package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What offered files would do to a director besides changing its configuration.
 *
 * @param foreign the names of the matched files that sluice must neither remove nor overwrite
 * @param restricted of the files that would lose readers, because their sources have fewer
 * @param broken null: its daemon is older, and does not say which servers go
 */
@Json
public record SideEffects(
    List<String> foreign, List<String> restricted, @Nullable List<Broken> broken) {
  /** The established connections of a server that would no longer be served. */
  @Json
  public record Broken(String server, String service, long connections) {}
}
