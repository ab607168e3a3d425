package dev.sluice.config.text;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Records the preprocessed lines of a parse, to print the configuration as one director runs it.
 * The output omits the {@code cluster} block and spells out the defaults that follow from it. Used
 * only by the parsing thread, for {@code ConfigFile.expand}.
 */
public final class ExpandedConfigRecorder {
  private final boolean recording;
  private final List<String> lines = new ArrayList<>();
  private final IdentityHashMap<Object, Integer> openingBraces = new IdentityHashMap<>();
  private final Map<Integer, List<String>> defaults = new HashMap<>();
  private final Set<Integer> omittedHeaders = new HashSet<>();

  private ExpandedConfigRecorder(boolean recording) {
    this.recording = recording;
  }

  public static ExpandedConfigRecorder recording() {
    return new ExpandedConfigRecorder(true);
  }

  /**
   * Returns an instance that records nothing, so that an ordinary parse of 100,000 servers has no
   * extra cost.
   */
  public static ExpandedConfigRecorder discarding() {
    return new ExpandedConfigRecorder(false);
  }

  /** Records one line from the reader, which is a statement or a single brace. */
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

  /** Omits a top-level block from the output. */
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
