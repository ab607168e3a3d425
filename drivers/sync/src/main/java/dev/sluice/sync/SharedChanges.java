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
 * @param knowsBlocks false: its version skips {@link SharedChange.Aspect#BLOCK}
 */
public record SharedChanges(
    boolean enabled,
    ChangeSet known,
    Map<Item, String> skipped,
    String planeFault,
    boolean knowsBlocks) {
  /** Of a director without {@code share_changes}. */
  public static final SharedChanges OFF = new SharedChanges(false, ChangeSet.EMPTY, Map.of(), "");

  /** The reason for skipping a change of a server or service that the director does not have. */
  public static final String ABSENT = "it is not configured there";

  /** Why a director without {@link #knowsBlocks} lacks a block. */
  public static final String WITHOUT_BLOCKS = "its version cannot block clients; upgrade it";

  public SharedChanges {
    skipped = Map.copyOf(skipped);
  }

  /** Of this version. */
  public SharedChanges(
      boolean enabled, ChangeSet known, Map<Item, String> skipped, String planeFault) {
    this(enabled, known, skipped, planeFault, true);
  }
}
