package dev.sluice.cli.help;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;

/**
 * Builds the roff source of one man page for {@link ManualPages}. The methods append headings,
 * paragraphs and lists, and escape their text, so callers may pass any string. It is not
 * thread-safe.
 */
final class RoffPageBuilder {
  private final StringBuilder out = new StringBuilder();

  /**
   * Starts a page with its title line and its NAME section.
   *
   * @param environment the environment variables; SOURCE_DATE_EPOCH gives the page's date, and
   *     without that variable the page has no date
   */
  RoffPageBuilder(String page, String section, String summary, Map<String, String> environment) {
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

  RoffPageBuilder heading(String title) {
    out.append(".SH ").append(quoted(title)).append('\n');
    return this;
  }

  /** Appends running text, which man wraps to the width of the terminal. */
  RoffPageBuilder text(String text) {
    text.lines().forEach(line -> out.append(escape(line)).append('\n'));
    return this;
  }

  RoffPageBuilder paragraph(String text) {
    out.append(".PP\n");
    return text(text);
  }

  /** Appends the paragraphs that directly follow a heading. The list must not be empty. */
  RoffPageBuilder paragraphs(List<String> paragraphs) {
    text(paragraphs.getFirst());
    paragraphs.stream().skip(1).forEach(this::paragraph);
    return this;
  }

  /** Appends a term in bold, followed by its indented definition. */
  RoffPageBuilder term(String term, String meaning) {
    out.append(".TP\n\\fB").append(escape(term)).append("\\fR\n");
    return text(meaning.isEmpty() ? " " : meaning);
  }

  /** Continues the current paragraph on a new line. */
  RoffPageBuilder line(String text) {
    out.append(".br\n");
    return text(text);
  }

  /** Appends another paragraph to the definition of a {@link #term}. */
  RoffPageBuilder indentedParagraph(String text) {
    out.append(".IP\n");
    return text(text);
  }

  /** Appends a paragraph of preformatted text. */
  RoffPageBuilder verbatim(String text) {
    out.append(".PP\n");
    return preformatted(text);
  }

  /** Continues the current paragraph with text whose line breaks are kept. */
  RoffPageBuilder preformatted(String text) {
    out.append(".nf\n");
    text(text);
    out.append(".fi\n");
    return this;
  }

  String build() {
    return out.toString();
  }

  private static String quoted(String text) {
    return '"' + escape(text).replace("\"", "\\(dq") + '"';
  }

  /**
   * Escapes a line, so that roff reads no part of it as a request or an escape sequence, and prints
   * hyphens that can be copied into a shell.
   */
  private static String escape(String text) {
    String plain = text.replace("\\", "\\e").replace("-", "\\-");
    return plain.startsWith(".") || plain.startsWith("'") ? "\\&" + plain : plain;
  }
}
