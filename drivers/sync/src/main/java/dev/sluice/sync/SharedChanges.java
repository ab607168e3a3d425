package dev.sluice.sync;

import dev.sluice.sync.SharedChange.Item;
import java.util.Map;

/**
 * What a director tells its peers about {@code share_changes}.
 *
 * @param enabled whether it has that line
 * @param known the changes that it knows, also those of other sites
 * @param skipped the changes of its site that it has not applied, with the reason
 * @param planeFault why its plane does not have the whole table; empty: it has
 */
public record SharedChanges(
    boolean enabled, ChangeSet known, Map<Item, String> skipped, String planeFault) {
  /** Of a director without {@code share_changes}. */
  public static final SharedChanges OFF = new SharedChanges(false, ChangeSet.EMPTY, Map.of(), "");

  /** The reason for skipping a change of a server or service that the director does not have. */
  public static final String ABSENT = "it is not configured there";

  public SharedChanges {
    skipped = Map.copyOf(skipped);
  }
}
