package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Changes that are made as a whole or not at all.
 *
 * @param dryRun only say what would change
 * @param generation of the status that the client has seen: where another one is active by now,
 *     nothing is changed; null: whatever is active
 * @param by who changes it, for the log: a user; over HTTP always the token's name
 * @param local with {@code share_changes}: the other directors do not get them. False is kept as
 *     null, since an older daemon refuses the field
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServiceChanges(
    List<ServiceChange> changes,
    boolean dryRun,
    @Nullable Long generation,
    @Nullable String by,
    @Nullable Boolean local) {

  public ServiceChanges {
    changes = List.copyOf(changes);
    local = Boolean.TRUE.equals(local) ? local : null;
  }

  /** Whether they stay on this director. */
  public boolean staysHere() {
    return local != null;
  }

  /** Changes that are shared if the configuration says so. */
  public ServiceChanges(
      List<ServiceChange> changes, boolean dryRun, @Nullable Long generation, @Nullable String by) {
    this(changes, dryRun, generation, by, null);
  }
}
