package dev.sluice.config.reference;

import dev.sluice.config.KeywordDocs.Entry;
import dev.sluice.config.KeywordDocs.Status;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Everything that the reference says about one keyword in one block. A keyword that people commonly
 * write has an example, and gets a section of its own.
 *
 * @param plainDefault the default in a file without a {@code cluster} block; empty if there is none
 * @param clusterDefault the default in a file with such a block
 * @param paragraphs the text that follows the entry's meaning. Backquotes mark code, and a
 *     paragraph that begins with a hyphen is an item of a list.
 */
public record KeywordArticle(
    Entry entry,
    String plainDefault,
    String clusterDefault,
    List<String> paragraphs,
    List<Link> links,
    @Nullable Example example) {
  public KeywordArticle {
    paragraphs = List.copyOf(paragraphs);
    links = List.copyOf(links);
  }

  /**
   * A page of the manual.
   *
   * @param path the page's path in the repository, which may end in an anchor
   */
  public record Link(String title, String path) {}

  /**
   * Lines of a configuration file.
   *
   * @param isFile whether the lines belong at the top level, and not into the keyword's block
   */
  public record Example(String text, boolean isFile) {}

  /** A short statement about the keyword, such as its default. */
  public record Fact(String label, String text) {}

  /** Returns the keyword with its syntax. */
  public String usage() {
    // A variable and a loop have no space after their name.
    String gap = entry.keyword().matches("[$~].*") ? "" : " ";
    return (entry.keyword() + gap + entry.syntax()).strip();
  }

  /** Returns the words that introduce the example. */
  public String exampleLabel() {
    return example == null || example.isFile()
        ? "Example"
        : "Example, in " + entry.path().getLast();
  }

  /** Returns the defaults, the other names and the like. */
  public List<Fact> facts() {
    List<Fact> facts = new ArrayList<>();
    boolean same = clusterDefault.equals(plainDefault);
    facts.add(new Fact("default", plainDefault));
    if (!same || (example != null && !plainDefault.isEmpty())) {
      facts.add(new Fact("default with a cluster block", same ? "the same" : clusterDefault));
    }
    facts.add(new Fact("also", String.join(", ", entry.aliases())));
    facts.add(new Fact("old name", String.join(", ", entry.oldNames())));
    if (entry.since().equals("sluice")) {
      facts.add(new Fact("origin", "a keyword of sluice; keepalived does not know it"));
    } else if (!entry.since().isEmpty()) {
      facts.add(new Fact("since", "keepalived " + entry.since()));
    }
    facts.add(new Fact("instead", entry.deprecation()));
    facts.add(new Fact("secret", entry.secrecy().part()));
    if (entry.status() == Status.NO_EFFECT) {
      facts.add(new Fact("note", "accepted, without effect"));
    }
    facts.removeIf(fact -> fact.text().isEmpty());
    return facts;
  }

  /** Returns the paragraphs and the links for a terminal, with quotes instead of backquotes. */
  public List<String> plainParagraphs() {
    List<String> plain = new ArrayList<>();
    paragraphs.forEach(paragraph -> plain.add(paragraph.replace('`', '\'')));
    links.forEach(link -> plain.add("See also: " + link.title() + " (" + link.path() + ")"));
    return plain;
  }
}
