package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which rollouts a director's files have (docs/reference/apply-all.md). A number alone could not
 * tell a director that is behind from two that were changed during a split.
 *
 * @param number counts the rollouts, for people; 0: none is known
 * @param rollouts the times of the last ones, newest first, in milliseconds since the epoch
 * @param edited whether the files have come by another way since the last one
 */
@Json
public record Revision(long number, List<Long> rollouts, Text text, boolean edited) {
  /** Of a director that knows neither a rollout nor its files. */
  public static final Revision NONE = new Revision(0, List.of(), new Text(0, 0, 0), true);

  private static final int REMEMBERED = 16;
  private static final int FIXED_WORDS = 5;

  public Revision {
    rollouts =
        rollouts.stream().distinct().sorted(Comparator.reverseOrder()).limit(REMEMBERED).toList();
  }

  /**
   * The main file and its includes.
   *
   * @param bytes a digest of them
   * @param words the same without comments and layout
   * @param writtenMillis when the newest of them was written
   */
  @Json
  public record Text(long bytes, long words, long writtenMillis) {}

  /**
   * The revision of a rollout that replaces all of these. Its time only grows, whatever clocks do.
   */
  public static Revision after(Collection<Revision> all, long nowMillis) {
    Revision known = all.stream().reduce(NONE, Revision::including);
    long time = Math.max(nowMillis, known.millis() + 1);
    return known.including(new Revision(known.number + 1, List.of(time), NONE.text, false));
  }

  /** When the last rollout was; 0: none is known. */
  public long millis() {
    return rollouts.isEmpty() ? 0 : rollouts.getFirst();
  }

  /** The same files, with the rollouts of the other one as well. */
  public Revision including(Revision other) {
    return new Revision(
        Math.max(number, other.number),
        Stream.concat(rollouts.stream(), other.rollouts.stream()).toList(),
        text,
        edited);
  }

  /** After these files were loaded. */
  public Revision with(Text loaded) {
    return loaded.bytes == text.bytes ? this : new Revision(number, rollouts, loaded, true);
  }

  /** After a rollout has installed or confirmed the present files. */
  public Revision rolledOutAs(Revision rollout) {
    return new Revision(rollout.number, rollout.rollouts, text, false).including(this);
  }

  /** The same files, which are known to have what the other director's have. */
  public Revision caughtUpWith(Revision other) {
    boolean differs = other.edited || text.bytes != other.text.bytes;
    return includes(other) ? this : new Revision(number, rollouts, text, differs).including(other);
  }

  /** Whether it has all rollouts of the other one, as far as it remembers. */
  public boolean includes(Revision other) {
    return including(other).rollouts.equals(rollouts);
  }

  /** Whether these files lack a change that a rollout has brought to the other director. */
  public boolean lacks(Revision other) {
    return !includes(other) && text.bytes != other.text.bytes && !isReplacedByHand(other);
  }

  /** Whether the files were edited after the other director's last rollout. */
  public boolean isEditedAfter(Revision other) {
    return edited && text.writtenMillis > other.millis();
  }

  /**
   * An edit of this director alone may well begin from its old file. It counts if it has the same
   * words, if the other director was edited as well, or if our past is lost.
   */
  private boolean isReplacedByHand(Revision other) {
    return isEditedAfter(other) && (text.words == other.text.words || other.edited || number == 0);
  }

  /** As it travels: hexadecimal numbers, with blanks between them. */
  public String line() {
    return Stream.concat(
            Stream.of(number, text.bytes, text.words, text.writtenMillis, edited ? 1L : 0L),
            rollouts.stream())
        .map(Long::toHexString)
        .collect(Collectors.joining(" "));
  }

  /**
   * Reads a {@link #line}.
   *
   * @throws IllegalArgumentException it is none
   */
  public static Revision parse(String line) {
    List<Long> all = Stream.of(line.split(" ")).map(w -> Long.parseUnsignedLong(w, 16)).toList();
    if (all.size() < FIXED_WORDS) {
      throw new IllegalArgumentException("a revision has at least " + FIXED_WORDS + " numbers");
    }
    return new Revision(
        all.getFirst(),
        all.subList(FIXED_WORDS, all.size()),
        new Text(all.get(1), all.get(2), all.get(3)),
        all.get(4) != 0);
  }
}
