package dev.sluice.config.table;

import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.TextSpan;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The values that were parsed from one block, with their source positions, keyed by {@link
 * Setting}. The {@link ConfigParser} fills it, and the builders of the model read it, all on the
 * parsing thread.
 *
 * <p>A lookup falls back to inherited values and then to the setting's default. If a keyword
 * appears several times, the last line applies, and {@link #all} returns every value.
 */
public class ParsedValues {
  private final @Nullable ParsedValues outer;

  /**
   * The head of a linked list with one entry per keyword. A map would cost too much memory, because
   * blocks have few lines and a file may have 200,000 blocks.
   */
  private @Nullable Entry entries;

  private static final class Entry {
    final Setting<?> row;
    Object value;
    @Nullable LineTokenOffsets position;

    /** The entry of the next keyword in this block. */
    final @Nullable Entry next;

    /** The previous line with this keyword. */
    @Nullable Entry earlier;

    Entry(Setting<?> row, Object value, @Nullable LineTokenOffsets position, @Nullable Entry next) {
      this.row = row;
      this.value = value;
      this.position = position;
      this.next = next;
    }
  }

  /**
   * Creates an empty block.
   *
   * @param outer the enclosing block from which values are inherited, or null for none
   */
  public ParsedValues(@Nullable ParsedValues outer) {
    this.outer = outer;
  }

  /**
   * Returns whether the position of each line is stored. Very numerous blocks return false, and
   * diagnostics then point at their header.
   */
  protected boolean keepsPositions() {
    return true;
  }

  /** Returns the configured, inherited or default value. The keyword must have a default. */
  public final <T> T get(Setting<T> row) {
    T value = find(row);
    if (value == null) {
      throw new IllegalStateException(row.name() + " has no default: use find");
    }
    return value;
  }

  /**
   * Returns the configured or inherited value, or else {@code otherwise} instead of the keyword's
   * default.
   */
  public final <T> T get(Setting<T> row, T otherwise) {
    T value = findConfigured(row);
    return value != null ? value : otherwise;
  }

  /** Returns the configured, inherited or default value, or null if there is none. */
  public final <T> @Nullable T find(Setting<T> row) {
    T value = findConfigured(row);
    return value != null ? value : row.defaultValue();
  }

  /**
   * Returns the configured or inherited value, or null if there is none. The default is ignored.
   */
  public final <T> @Nullable T findConfigured(Setting<T> row) {
    Entry entry = lookUp(row);
    return entry == null ? null : value(row, entry);
  }

  /** Whether this block itself has a value. */
  public final boolean has(Setting<?> row) {
    return findInThisBlock(row.key()) != null;
  }

  /** The values of all lines of this block with a keyword, in the order of the file. */
  public final <T> List<T> all(Setting<T> row) {
    Entry last = findInThisBlock(row.key());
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
   * Returns the sorted lines whose keywords are accepted but ignored. The model stores this list
   * instead of a component for each keyword, so that a reload still notices a change.
   */
  public final List<String> withoutEffect() {
    List<String> lines = new ArrayList<>();
    for (Entry entry = entries; entry != null; entry = entry.next) {
      if (entry.row.support() != Keyword.Support.YES
          && !entry.value.equals(entry.row.defaultValue())) {
        lines.add(entry.row.name() + " " + entry.value);
      }
    }
    Collections.sort(lines);
    return lines;
  }

  /**
   * Returns the span of the keyword on the line that supplies the value, or null if there is no
   * such line.
   */
  public final @Nullable TextSpan at(Setting<?> row) {
    LineTokenOffsets position = position(row);
    return position == null ? null : position.keyword();
  }

  /** Like {@link #at(Setting)}, but returns the span of the first argument. */
  public final @Nullable TextSpan valueAt(Setting<?> row) {
    LineTokenOffsets position = position(row);
    return position == null ? null : position.value();
  }

  /** Like {@link #at(Setting)}, but returns the span of the last token. */
  public final @Nullable TextSpan endAt(Setting<?> row) {
    LineTokenOffsets position = position(row);
    return position == null ? null : position.end();
  }

  /** Like {@link #at(Setting)}, but returns the span of the whole line. */
  public final @Nullable TextSpan lineAt(Setting<?> row) {
    LineTokenOffsets position = position(row);
    return position == null ? null : position.line();
  }

  /** Sets a value that the file does not have: a correction, or a default of the cluster. */
  public final <T> void set(Setting<T> row, T value) {
    put(row.key(), value, null);
  }

  /**
   * Sets a value that is derived from another line. Diagnostics about the value point at {@code
   * at}.
   */
  public final <T> void set(Setting<T> row, T value, TextSpan at) {
    put(row.key(), value, LineTokenOffsets.of(at));
  }

  final <T> void store(Setting<T> row, T value, List<ConfigToken> line) {
    put(row.key(), value, keepsPositions() ? LineTokenOffsets.of(line) : null);
  }

  private void put(Setting<?> key, Object value, @Nullable LineTokenOffsets position) {
    Entry entry = findInThisBlock(key);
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

  private @Nullable LineTokenOffsets position(Setting<?> row) {
    Entry entry = lookUp(row);
    return entry == null ? null : entry.position;
  }

  private @Nullable Entry lookUp(Setting<?> row) {
    Entry entry = row.isCascading() ? nearest(row.key()) : findInThisBlock(row.key());
    for (Setting<?> from = row.inherited();
        entry == null && from != null;
        from = from.inherited()) {
      entry = nearest(from.key());
    }
    return entry;
  }

  private @Nullable Entry nearest(Setting<?> key) {
    Entry entry = null;
    for (ParsedValues block = this; entry == null && block != null; block = block.outer) {
      entry = block.findInThisBlock(key);
    }
    return entry;
  }

  private @Nullable Entry findInThisBlock(Setting<?> key) {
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
