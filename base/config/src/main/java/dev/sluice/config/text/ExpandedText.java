package dev.sluice.config.text;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A configuration as one director runs it: the lines that were read, with the defaults of the
 * {@code cluster} block written out instead of that block.
 */
public final class ExpandedText {
  private final boolean recording;
  private final List<String> lines = new ArrayList<>();
  private final IdentityHashMap<Object, Integer> openingBraces = new IdentityHashMap<>();
  private final Map<Integer, List<String>> defaults = new HashMap<>();
  private final Set<Integer> omittedHeaders = new HashSet<>();

  private ExpandedText(boolean recording) {
    this.recording = recording;
  }

  public static ExpandedText recording() {
    return new ExpandedText(true);
  }

  /** Keeps nothing, so that a load of 100,000 servers does not pay for it. */
  public static ExpandedText discarding() {
    return new ExpandedText(false);
  }

  /** Adds a line of words, or one brace. */
  void read(TracedText line) {
    if (recording) {
      lines.add(line.text());
    }
  }

  /** Notes that the last line was the opening brace of this builder's block. */
  public void opened(Object builder) {
    if (recording) {
      openingBraces.putIfAbsent(builder, lines.size() - 1);
    }
  }

  /** Appends an empty block that the file does not have. */
  public void addBlock(Object builder, String header) {
    if (recording) {
      lines.addAll(List.of(header, "{"));
      opened(builder);
      lines.add("}");
    }
  }

  /** Leaves out a block of the outermost level. */
  public void omitBlock(Object builder) {
    Integer brace = recording ? openingBraces.get(builder) : null;
    if (brace != null) {
      omittedHeaders.add(brace - 1);
    }
  }

  /** Adds lines at the start of a builder's block. */
  public void addDefault(Object builder, String text) {
    Integer brace = recording ? openingBraces.get(builder) : null;
    if (brace != null) {
      defaults.computeIfAbsent(brace, _ -> new ArrayList<>()).add(text);
    }
  }

  /** The text, not indented. Secrets are not masked. */
  public String text() {
    var text = new StringBuilder();
    boolean omitted = false;
    int depth = 0;
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i);
      String keyword = line.split("\\s", 2)[0];
      if (depth == 0 && !line.equals("{")) {
        omitted = keyword.equals("cluster") || omittedHeaders.contains(i);
      }
      depth = Math.max(0, depth + (line.equals("{") ? 1 : line.equals("}") ? -1 : 0));
      if (!omitted && !(depth == 1 && keyword.equals("auto_check"))) {
        text.append(line.equals("{") ? " " : "\n").append(line);
        defaults.getOrDefault(i, List.of()).forEach(added -> text.append('\n').append(added));
      }
    }
    return text.toString().strip();
  }
}
