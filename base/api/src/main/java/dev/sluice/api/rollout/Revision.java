package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The version of a director's configuration files: which rollouts (runs of {@code apply --all}) the
 * files include, and whether they were edited since (docs/reference/apply-all.md). Directors
 * compare revisions to find out whether one of them has missed a change.
 *
 * <p>A revision lists the recent rollouts, because a counter alone could not distinguish a director
 * that is behind from two directors that were changed separately during a network split.
 *
 * @param number the count of rollouts, for display; 0 if none is known
 * @param rollouts the times of the latest rollouts, newest first, in milliseconds since the epoch
 * @param edited whether the files were changed by other means since the last rollout
 */
@Json
public record Revision(long number, List<Long> rollouts, Text text, boolean edited) {
  /** The revision of a director that knows of no rollout and has no fingerprint of its files. */
  public static final Revision NONE = new Revision(0, List.of(), new Text(0, 0, 0), true);

  private static final int MAX_ROLLOUTS = 16;
  private static final int FIXED_FIELDS = 5;

  public Revision {
    rollouts =
        rollouts.stream().distinct().sorted(Comparator.reverseOrder()).limit(MAX_ROLLOUTS).toList();
  }

  /**
   * A fingerprint of the main file and its includes.
   *
   * @param bytes a digest of their exact contents
   * @param words a digest that ignores comments and layout
   * @param writtenMillis when the newest of the files was written
   */
  @Json
  public record Text(long bytes, long words, long writtenMillis) {}

  /**
   * Returns the revision for a new rollout that supersedes all given revisions. Its time is later
   * than all of theirs, even if the clock is wrong.
   */
  public static Revision after(Collection<Revision> all, long nowMillis) {
    Revision known = all.stream().reduce(NONE, Revision::including);
    long time = Math.max(nowMillis, known.millis() + 1);
    return known.including(new Revision(known.number + 1, List.of(time), NONE.text, false));
  }

  /**
   * Returns the time of the last rollout in milliseconds since the epoch, or 0 if none is known.
   */
  public long millis() {
    return rollouts.isEmpty() ? 0 : rollouts.getFirst();
  }

  /** Returns a revision of the same files that also lists the rollouts of the other revision. */
  public Revision including(Revision other) {
    return new Revision(
        Math.max(number, other.number),
        Stream.concat(rollouts.stream(), other.rollouts.stream()).toList(),
        text,
        edited);
  }

  /**
   * Returns the revision after the daemon has loaded files with this fingerprint. If their contents
   * have changed, they count as edited.
   */
  public Revision with(Text loaded) {
    return loaded.bytes == text.bytes ? this : new Revision(number, rollouts, loaded, true);
  }

  /** Returns the revision after a rollout has installed or confirmed the current files. */
  public Revision rolledOutAs(Revision rollout) {
    return new Revision(rollout.number, rollout.rollouts, text, false).including(this);
  }

  /**
   * Returns this revision with the other director's rollouts added, for files that are known to
   * contain that director's changes.
   */
  public Revision caughtUpWith(Revision other) {
    boolean differs = other.edited || text.bytes != other.text.bytes;
    return includes(other) ? this : new Revision(number, rollouts, text, differs).including(other);
  }

  /**
   * Returns whether this revision has all rollouts of the other one. Only the latest 16 rollouts
   * are compared.
   */
  public boolean includes(Revision other) {
    return including(other).rollouts.equals(rollouts);
  }

  /** Returns whether these files lack a change that a rollout has brought to the other director. */
  public boolean lacks(Revision other) {
    return !includes(other) && text.bytes != other.text.bytes && !isReplacedByHand(other);
  }

  /** Returns whether the files were edited after the other director's last rollout. */
  public boolean isEditedAfter(Revision other) {
    return edited && text.writtenMillis > other.millis();
  }

  /**
   * Returns whether a later manual edit supersedes the other director's rollout. An edit on this
   * director alone may be based on its outdated file, so it counts only in three cases: the files
   * differ only in comments and layout, the other director's files were edited too, or this
   * director has lost its history of rollouts.
   */
  private boolean isReplacedByHand(Revision other) {
    return isEditedAfter(other) && (text.words == other.text.words || other.edited || number == 0);
  }

  /** Returns the wire format: hexadecimal numbers separated by spaces. */
  public String line() {
    return Stream.concat(
            Stream.of(number, text.bytes, text.words, text.writtenMillis, edited ? 1L : 0L),
            rollouts.stream())
        .map(Long::toHexString)
        .collect(Collectors.joining(" "));
  }

  /**
   * Parses the wire format of {@link #line}.
   *
   * @throws IllegalArgumentException if the text is not in that format
   */
  public static Revision parse(String line) {
    List<Long> all = Stream.of(line.split(" ")).map(w -> Long.parseUnsignedLong(w, 16)).toList();
    if (all.size() < FIXED_FIELDS) {
      throw new IllegalArgumentException("a revision has at least " + FIXED_FIELDS + " numbers");
    }
    return new Revision(
        all.getFirst(),
        all.subList(FIXED_FIELDS, all.size()),
        new Text(all.get(1), all.get(2), all.get(3)),
        all.get(4) != 0);
  }
}
