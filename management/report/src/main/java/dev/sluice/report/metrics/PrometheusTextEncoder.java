package dev.sluice.report.metrics;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * Encodes metrics in the Prometheus text format, version 0.0.4. The caller writes one {@link
 * Family} after the other. A family's HELP and TYPE lines are written just before its first sample,
 * so a family without samples is left out. An instance is used by one thread, for one scrape.
 */
final class PrometheusTextEncoder {
  private final BufferedUtf8Writer out;

  PrometheusTextEncoder(BufferedUtf8Writer out) {
    this.out = out;
  }

  /** The type of a family's values. */
  enum Type {
    GAUGE("gauge"),
    COUNTER("counter"),
    HISTOGRAM("histogram"),
    SUMMARY("summary"),
    UNTYPED("untyped");

    private final String wireName;

    Type(String wireName) {
      this.wireName = wireName;
    }
  }

  /** Starts a metric family. All its samples must be written before the next family is started. */
  Family family(String name, Type type, String help) {
    return new Family(
        name, "# HELP %s %s\n# TYPE %s %s\n".formatted(name, help, name, type.wireName));
  }

  /** A metric family: the samples that share one metric name. */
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
     * Writes one sample.
     *
     * @param labels alternating label names and values
     */
    Family add(double value, String... labels) throws IOException {
      return part("", PrometheusLabelBuffer.of(labels), number(value));
    }

    /** Writes one sample with an integer value. */
    Family add(long value, String... labels) throws IOException {
      return part("", PrometheusLabelBuffer.of(labels), value);
    }

    /**
     * Writes one component of a histogram or a summary.
     *
     * @param suffix {@code _bucket}, {@code _sum} or {@code _count}
     */
    Family part(String suffix, PrometheusLabelBuffer labels, String value) throws IOException {
      begin(suffix, labels);
      out.append(value).append('\n');
      return this;
    }

    /** Writes one component of a histogram or a summary with an integer value. */
    Family part(String suffix, PrometheusLabelBuffer labels, long value) throws IOException {
      begin(suffix, labels);
      out.append(value).append('\n');
      return this;
    }

    private void begin(String suffix, PrometheusLabelBuffer labels) throws IOException {
      begin();
      out.append(name).append(suffix);
      if (labels.length() > 0) {
        out.append('{').write(labels.text(), 0, labels.length());
        out.append('}');
      }
      out.append(' ');
    }

    /** Writes one integer sample for each row of a table's column. */
    void add(MetricSampleTable rows, int column) throws IOException {
      add(rows, column, BufferedUtf8Writer::digits);
    }

    /**
     * Writes one sample for each row of a table's column, and formats the values with {@code
     * numbers}.
     */
    void add(MetricSampleTable rows, int column, MetricSampleTable.NumberFormatter numbers)
        throws IOException {
      if (!rows.isEmpty()) {
        begin();
        rows.write(name, column, numbers, out);
      }
    }
  }

  /** Formats a number. Whole numbers get no decimal point. */
  static String number(double value) {
    return value == Math.rint(value) && Math.abs(value) < 1e15
        ? Long.toString((long) value)
        : Double.toString(value);
  }

  /** Formats a number into an array, and returns the index after its last byte. */
  static int number(double value, byte[] into, int from) {
    long whole = (long) value;
    if (whole == value && Math.abs(value) < 1e15) {
      return BufferedUtf8Writer.digits(whole, into, from);
    }
    byte[] text = Double.toString(value).getBytes(StandardCharsets.ISO_8859_1);
    System.arraycopy(text, 0, into, from, text.length);
    return from + text.length;
  }
}
