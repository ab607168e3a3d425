package dev.sluice.config.table;

import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a block says: the values of its lines and their positions, by row. Of several lines with one
 * keyword the last one applies, unless {@link #all} is asked.
 */
public class Values {
  private final @Nullable Values outer;

  /** A list, not a map: blocks have few lines, and a file may have 200,000 blocks. */
  private @Nullable Entry entries;

  private static final class Entry {
    final Setting<?> row;
    Object value;
    @Nullable Position position;

    /** The next row of the block. */
    final @Nullable Entry next;

    /** The previous line with this keyword. */
    @Nullable Entry earlier;

    Entry(Setting<?> row, Object value, @Nullable Position position, @Nullable Entry next) {
      this.row = row;
      this.value = value;
      this.position = position;
      this.next = next;
    }
  }

  /**
   * An empty block.
   *
   * @param outer the block that it inherits from; null: none
   */
  public Values(@Nullable Values outer) {
    this.outer = outer;
  }

  /** False in blocks that a file may have very many of: messages point at their headers. */
  protected boolean keepsPositions() {
    return true;
  }

  /** The value that applies: written, inherited, or the default. For rows that have a default. */
  public final <T> T get(Setting<T> row) {
    T value = find(row);
    if (value == null) {
      throw new IllegalStateException(row.name() + " has no default: use find");
    }
    return value;
  }

  /** The written or inherited value, or one that takes the place of the row's default. */
  public final <T> T get(Setting<T> row, T otherwise) {
    T value = written(row);
    return value != null ? value : otherwise;
  }

  /** The value that applies; null: there is none, and the row has no default. */
  public final <T> @Nullable T find(Setting<T> row) {
    T value = written(row);
    return value != null ? value : row.defaultValue();
  }

  /** The written or inherited value; null: there is none, whatever the default is. */
  public final <T> @Nullable T written(Setting<T> row) {
    Entry entry = lookUp(row);
    return entry == null ? null : value(row, entry);
  }

  /** Whether this block itself has a value. */
  public final boolean has(Setting<?> row) {
    return own(row.key()) != null;
  }

  /** The values of all lines of this block with a keyword, in the order of the file. */
  public final <T> List<T> all(Setting<T> row) {
    Entry last = own(row.key());
    if (last == null) {
      return List.of();
    }
    List<T> all = new ArrayList<>();
    for (Entry entry = last; entry != null; entry = entry.earlier) {
      all.add(value(row, entry));
    }
    return all.reversed();
  }

  /** Like {@link #all}, for a keyword with several values on a line. */
  public final <T> List<T> concat(Setting<List<T>> row) {
    if (!has(row)) {
      return List.of();
    }
    List<T> joined = new ArrayList<>();
    for (List<T> line : all(row)) {
      joined.addAll(line);
    }
    return joined;
  }

  /**
   * The lines that nothing acts on, sorted. Records need no component for them: with this list a
   * reload still notices a change.
   */
  public final List<String> withoutEffect() {
    List<String> lines = new ArrayList<>();
    for (Entry entry = entries; entry != null; entry = entry.next) {
      if (entry.row.built() != Keyword.Built.YES && !entry.value.equals(entry.row.defaultValue())) {
        lines.add(entry.row.name() + " " + entry.value);
      }
    }
    Collections.sort(lines);
    return lines;
  }

  /** The keyword of the line that applies; null: there is none in the file. */
  public final @Nullable TextSpan at(Setting<?> row) {
    Position position = position(row);
    return position == null ? null : position.keyword();
  }

  /** Like {@link #at(Setting)}, the first word behind the keyword. */
  public final @Nullable TextSpan valueAt(Setting<?> row) {
    Position position = position(row);
    return position == null ? null : position.value();
  }

  /** Like {@link #at(Setting)}, the last word. */
  public final @Nullable TextSpan endAt(Setting<?> row) {
    Position position = position(row);
    return position == null ? null : position.end();
  }

  /** Like {@link #at(Setting)}, all words. */
  public final @Nullable TextSpan lineAt(Setting<?> row) {
    Position position = position(row);
    return position == null ? null : position.line();
  }

  /** Sets a value that the file does not have: a correction, or a default of the cluster. */
  public final <T> void set(Setting<T> row, T value) {
    put(row.key(), value, null);
  }

  /** Sets a value that follows from another line, at which messages about it point. */
  public final <T> void set(Setting<T> row, T value, TextSpan at) {
    put(row.key(), value, Position.of(at));
  }

  final <T> void store(Setting<T> row, T value, List<Word> line) {
    put(row.key(), value, keepsPositions() ? Position.of(line) : null);
  }

  private void put(Setting<?> key, Object value, @Nullable Position position) {
    Entry entry = own(key);
    if (entry == null) {
      entries = new Entry(key, value, position, entries);
      return;
    }
    var replaced = new Entry(key, entry.value, entry.position, null);
    replaced.earlier = entry.earlier;
    entry.earlier = replaced;
    entry.value = value;
    entry.position = position;
  }

  private @Nullable Position position(Setting<?> row) {
    Entry entry = lookUp(row);
    return entry == null ? null : entry.position;
  }

  private @Nullable Entry lookUp(Setting<?> row) {
    Entry entry = row.isCascading() ? nearest(row.key()) : own(row.key());
    for (Setting<?> from = row.inherited();
        entry == null && from != null;
        from = from.inherited()) {
      entry = nearest(from.key());
    }
    return entry;
  }

  private @Nullable Entry nearest(Setting<?> key) {
    Entry entry = null;
    for (Values block = this; entry == null && block != null; block = block.outer) {
      entry = block.own(key);
    }
    return entry;
  }

  private @Nullable Entry own(Setting<?> key) {
    Entry entry = entries;
    while (entry != null && entry.row != key) {
      entry = entry.next;
    }
    return entry;
  }

  @SuppressWarnings({
    "unchecked",
    "UnusedVariable"
  }) // only values of its type are stored under a row
  private static <T> T value(Setting<T> row, Entry entry) {
    return (T) entry.value;
  }
}
