package dev.sluice.cli.verbs;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;

/** A page of man(1) in the making; texts may hold anything. */
final class Roff {
  private final StringBuilder out = new StringBuilder();

  /**
   * The head and the section NAME.
   *
   * @param environment its SOURCE_DATE_EPOCH dates the page; without it there is no date
   */
  Roff(String page, String section, String summary, Map<String, String> environment) {
    out.append(".TH ").append(quoted(page.toUpperCase(java.util.Locale.ROOT))).append(' ');
    out.append(section).append(' ').append(quoted(date(environment)));
    out.append(" sluice\n.ad l\n.nh\n");
    heading("NAME");
    text(page + " - " + summary);
  }

  private static String date(Map<String, String> environment) {
    String seconds = environment.getOrDefault("SOURCE_DATE_EPOCH", "");
    return seconds.matches("[0-9]{1,11}")
        ? DateTimeFormatter.ISO_LOCAL_DATE.format(
            Instant.ofEpochSecond(Long.parseLong(seconds)).atOffset(ZoneOffset.UTC))
        : "";
  }

  Roff heading(String title) {
    out.append(".SH ").append(quoted(title)).append('\n');
    return this;
  }

  /** Filled to the reader's width. */
  Roff text(String text) {
    text.lines().forEach(line -> out.append(escaped(line)).append('\n'));
    return this;
  }

  Roff paragraph(String text) {
    out.append(".PP\n");
    return text(text);
  }

  /** The paragraphs that follow a heading. */
  Roff paragraphs(List<String> paragraphs) {
    text(paragraphs.getFirst());
    paragraphs.stream().skip(1).forEach(this::paragraph);
    return this;
  }

  /** A term in bold, and what it means, indented. */
  Roff term(String term, String meaning) {
    out.append(".TP\n\\fB").append(escaped(term)).append("\\fR\n");
    return text(meaning.isEmpty() ? " " : meaning);
  }

  /** As it stands. */
  Roff verbatim(String text) {
    out.append(".PP\n.nf\n");
    text(text);
    out.append(".fi\n");
    return this;
  }

  String page() {
    return out.toString();
  }

  private static String quoted(String text) {
    return '"' + escaped(text).replace("\"", "\\(dq") + '"';
  }

  /** Nothing of it is a request or an escape, and a hyphen can be copied as one. */
  private static String escaped(String text) {
    String plain = text.replace("\\", "\\e").replace("-", "\\-");
    return plain.startsWith(".") || plain.startsWith("'") ? "\\&" + plain : plain;
  }
}
