package dev.sluice.http.handler;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What the sources of the answers' records say about them. */
final class RecordDocs {
  private static final Pattern RECORD =
      Pattern.compile(
          "/\\*\\*((?:(?!\\*/).)*)\\*/\\s*(?:@\\w+(?:\\([^)]*\\))?\\s*)*(?:public )?record (\\w+)\\(",
          Pattern.DOTALL);
  private static final Pattern TAG = Pattern.compile("\\{@\\w+ ([^}]*)}");

  private final Path sources;
  private final Map<Class<?>, Map<String, String>> read = new HashMap<>();

  /** Those of the checkout whose root this is. */
  RecordDocs(Path root) {
    this.sources = root.resolve("base/api/src/main/java");
  }

  /** The text about a component; empty: there is none. */
  String component(Class<?> record, String name) {
    return of(record).getOrDefault(name, "");
  }

  /** The text about the record. */
  String summary(Class<?> record) {
    return component(record, "");
  }

  private Map<String, String> of(Class<?> record) {
    return read.computeIfAbsent(record, this::read);
  }

  private Map<String, String> read(Class<?> record) {
    Class<?> top = record;
    while (top.getEnclosingClass() != null) {
      top = top.getEnclosingClass();
    }
    String text;
    try {
      text = Files.readString(sources.resolve(top.getName().replace('.', '/') + ".java"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    var texts = new HashMap<String, String>();
    Matcher records = RECORD.matcher(text);
    while (records.find()) {
      if (records.group(2).equals(record.getSimpleName())) {
        String[] parts = records.group(1).replaceAll("\\s*\\n\\s*\\* ?", " ").split("@param ", -1);
        texts.put("", plain(parts[0]));
        for (int i = 1; i < parts.length; i++) {
          String[] words = parts[i].strip().split("\\s+", 2);
          texts.put(words[0], words.length == 1 ? "" : plain(words[1]));
        }
      }
    }
    return texts;
  }

  private static String plain(String javadoc) {
    return TAG.matcher(javadoc)
        .replaceAll("$1")
        .replaceAll("<[^>]*>", "")
        .replaceAll("\\s+", " ")
        .strip();
  }
}
