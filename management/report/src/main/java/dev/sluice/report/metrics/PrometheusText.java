package dev.sluice.report.metrics;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * The text format of Prometheus, version 0.0.4: one family after the other, each with its help and
 * type before its first sample; one without samples is left out.
 */
final class PrometheusText {
  private final TextWriter out;

  PrometheusText(TextWriter out) {
    this.out = out;
  }

  /** The type of a family's values. */
  enum Type {
    GAUGE("gauge"),
    COUNTER("counter"),
    HISTOGRAM("histogram"),
    SUMMARY("summary"),
    UNTYPED("untyped");

    private final String word;

    Type(String word) {
      this.word = word;
    }
  }

  /** Names a family; its samples follow, before the next family is named. */
  Family family(String name, Type type, String help) {
    return new Family(name, "# HELP %s %s\n# TYPE %s %s\n".formatted(name, help, name, type.word));
  }

  /** Samples of one name. */
  final class Family {
    private final String name;
    private String head;

    private Family(String name, String head) {
      this.name = name;
      this.head = head;
    }

    private void begin() throws IOException {
      out.append(head);
      head = "";
    }

    /**
     * A sample.
     *
     * @param labels names and values by turns
     */
    Family add(double value, String... labels) throws IOException {
      return part("", Labels.of(labels), number(value));
    }

    /** As above, of a whole number. */
    Family add(long value, String... labels) throws IOException {
      return part("", Labels.of(labels), value);
    }

    /**
     * A part of a histogram or a summary.
     *
     * @param suffix {@code _bucket}, {@code _sum}, {@code _count}
     */
    Family part(String suffix, Labels labels, String value) throws IOException {
      begin(suffix, labels);
      out.append(value).append('\n');
      return this;
    }

    /** As above, of a whole number. */
    Family part(String suffix, Labels labels, long value) throws IOException {
      begin(suffix, labels);
      out.append(value).append('\n');
      return this;
    }

    private void begin(String suffix, Labels labels) throws IOException {
      begin();
      out.append(name).append(suffix);
      if (labels.length() > 0) {
        out.append('{').write(labels.text(), 0, labels.length());
        out.append('}');
      }
      out.append(' ');
    }

    /** A column of rows: a sample of each, a whole number. */
    void add(SampleTable rows, int column) throws IOException {
      add(rows, column, TextWriter::digits);
    }

    /** As above, with numbers as these write them. */
    void add(SampleTable rows, int column, SampleTable.Numbers numbers) throws IOException {
      if (!rows.isEmpty()) {
        begin();
        rows.write(name, column, numbers, out);
      }
    }
  }

  /** Whole numbers without a point. */
  static String number(double value) {
    return value == Math.rint(value) && Math.abs(value) < 1e15
        ? Long.toString((long) value)
        : Double.toString(value);
  }

  /** Puts a number into an array; answers where it ends. */
  static int number(double value, byte[] into, int from) {
    long whole = (long) value;
    if (whole == value && Math.abs(value) < 1e15) {
      return TextWriter.digits(whole, into, from);
    }
    byte[] text = Double.toString(value).getBytes(StandardCharsets.ISO_8859_1);
    System.arraycopy(text, 0, into, from, text.length);
    return from + text.length;
  }
}
