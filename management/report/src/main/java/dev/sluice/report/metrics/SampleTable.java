package dev.sluice.report.metrics;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.Arrays;

/**
 * Samples that share their labels, a row for each set of labels, a column for each family.
 *
 * <p>Prometheus wants each family in one piece, and the services come by only once. So the rows are
 * kept until the last family is written, some twenty bytes each: labels by what differs from the
 * row before, numbers in as few bytes as they need.
 */
final class SampleTable {
  /** The most bytes that follow the labels in a line. */
  private static final int TAIL = 40;

  private final OffHeapBuffer labels;
  private final OffHeapBuffer[] columns;
  private int rows;
  private byte[] before = new byte[256];
  private int lengthBefore;

  /** Writes a column's numbers. */
  @FunctionalInterface
  interface Numbers {
    /**
     * Puts a number into an array, in at most 30 bytes.
     *
     * @return where it ends
     */
    int put(long value, byte[] into, int from);
  }

  /** Without rows; those to come live as long as the arena. */
  SampleTable(Arena arena, int columns) {
    this.labels = new OffHeapBuffer(arena);
    this.columns = new OffHeapBuffer[columns];
    for (int i = 0; i < columns; i++) {
      this.columns[i] = new OffHeapBuffer(arena);
    }
  }

  /** Adds a row, with a value for each column. */
  void add(Labels of, long... values) {
    byte[] text = of.text();
    int length = of.length();
    int shared = Arrays.mismatch(before, 0, lengthBefore, text, 0, length);
    shared = shared < 0 ? length : shared;
    labels.add(shared);
    labels.add(length - shared);
    labels.add(text, shared, length - shared);
    before = length > before.length ? new byte[2 * length] : before;
    System.arraycopy(text, 0, before, 0, length);
    lengthBefore = length;
    for (int i = 0; i < columns.length; i++) {
      columns[i].add(values[i]);
    }
    rows++;
  }

  boolean isEmpty() {
    return rows == 0;
  }

  /** Writes a column, a line for each row. */
  void write(String family, int column, Numbers numbers, TextWriter out) throws IOException {
    byte[] name = Labels.bytes(family + "{");
    byte[] line = Arrays.copyOf(name, 256);
    OffHeapBuffer.Reader texts = labels.reader();
    OffHeapBuffer.Reader values = columns[column].reader();
    for (int i = 0; i < rows; i++) {
      int at = name.length + (int) texts.number();
      int own = (int) texts.number();
      if (at + own + TAIL > line.length) {
        line = Arrays.copyOf(line, 2 * (at + own + TAIL));
      }
      texts.text(line, at, own);
      at += own;
      line[at++] = '}';
      line[at++] = ' ';
      at = numbers.put(values.number(), line, at);
      line[at++] = '\n';
      out.write(line, 0, at);
    }
  }
}
