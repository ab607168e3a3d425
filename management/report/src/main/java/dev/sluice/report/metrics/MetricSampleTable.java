package dev.sluice.report.metrics;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.Arrays;

/**
 * Buffers Prometheus samples that share their labels, with a row for each set of labels and a
 * column for each metric family.
 *
 * <p>Prometheus requires all samples of a family to be contiguous, but the services are iterated
 * only once. The rows are therefore kept until the last family is written. A row takes about twenty
 * bytes in {@link OffHeapBuffer}s: its labels are stored as the difference from the previous row,
 * and its numbers in as few bytes as they need. A table is used by one thread, for one scrape.
 */
final class MetricSampleTable {
  /** The maximum number of bytes that follow the labels in a line. */
  private static final int MAX_TAIL_BYTES = 40;

  private final OffHeapBuffer labels;
  private final OffHeapBuffer[] columns;
  private int rows;
  private byte[] previousLabels = new byte[256];
  private int previousLength;

  /** Formats the values of a column. */
  @FunctionalInterface
  interface NumberFormatter {
    /**
     * Formats a number into an array, in at most 30 bytes.
     *
     * @return the index after the last byte
     */
    int put(long value, byte[] into, int from);
  }

  /** Creates an empty table whose rows live as long as the arena. */
  MetricSampleTable(Arena arena, int columns) {
    this.labels = new OffHeapBuffer(arena);
    this.columns = new OffHeapBuffer[columns];
    for (int i = 0; i < columns; i++) {
      this.columns[i] = new OffHeapBuffer(arena);
    }
  }

  /** Adds a row, with a value for each column. */
  void add(PrometheusLabelBuffer of, long... values) {
    byte[] text = of.text();
    int length = of.length();
    int shared = Arrays.mismatch(previousLabels, 0, previousLength, text, 0, length);
    shared = shared < 0 ? length : shared;
    labels.add(shared);
    labels.add(length - shared);
    labels.add(text, shared, length - shared);
    previousLabels = length > previousLabels.length ? new byte[2 * length] : previousLabels;
    System.arraycopy(text, 0, previousLabels, 0, length);
    previousLength = length;
    for (int i = 0; i < columns.length; i++) {
      columns[i].add(values[i]);
    }
    rows++;
  }

  boolean isEmpty() {
    return rows == 0;
  }

  /** Writes one column as the samples of a metric family, with one line for each row. */
  void write(String family, int column, NumberFormatter numbers, BufferedUtf8Writer out)
      throws IOException {
    byte[] name = PrometheusLabelBuffer.bytes(family + "{");
    byte[] line = Arrays.copyOf(name, 256);
    OffHeapBuffer.Reader texts = labels.reader();
    OffHeapBuffer.Reader values = columns[column].reader();
    for (int i = 0; i < rows; i++) {
      int at = name.length + (int) texts.number();
      int suffixLength = (int) texts.number();
      if (at + suffixLength + MAX_TAIL_BYTES > line.length) {
        line = Arrays.copyOf(line, 2 * (at + suffixLength + MAX_TAIL_BYTES));
      }
      texts.text(line, at, suffixLength);
      at += suffixLength;
      line[at++] = '}';
      line[at++] = ' ';
      at = numbers.put(values.number(), line, at);
      line[at++] = '\n';
      out.write(line, 0, at);
    }
  }
}
