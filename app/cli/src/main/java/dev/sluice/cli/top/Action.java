package dev.sluice.cli.top;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a user can do, and the keys for it: the help and the last line of the screen say the same.
 */
enum Action {
  HELP("help", "this page", "?"),
  LEAVE("quit", "leave", "q", "Ctrl-C"),
  FILTER("filter", "filter services by name, server, state or trouble", "/"),
  FAULTS("faults", "show only services with trouble, or all again", "f"),
  SORT("sort", "by trouble, connection rate, packet rate, or configuration order", "s"),
  OPEN("open", "show the servers of a service, or hide them", "Enter"),
  DRAIN("drain", "drain or undrain this server or service, after confirmation", "d"),
  WHY("why", "explain this line, as 'sluice why' does", "y"),
  PROBLEMS("problems", "show all problems, worst first", "w"),
  UP("", "a line up", "k", "Up"),
  DOWN("", "a line down", "j", "Down"),
  PAGE_UP("", "a page up", "PgUp"),
  PAGE_DOWN("", "a page down", "PgDn"),
  FIRST("", "the first line", "g", "Home"),
  LAST("", "the last line", "G", "End"),
  BACK("", "close the page, or clear the filter or selection", "Esc");

  private static final Map<String, Action> BY_KEY = new HashMap<>();

  static {
    for (Action action : values()) {
      BY_KEY.put(action.key, action);
      BY_KEY.put(action.other, action);
    }
    BY_KEY.remove("");
  }

  private final String word;
  private final String meaning;
  private final String key;
  private final String other;

  /**
   * @param word for the last line; empty: it is not there
   */
  Action(String word, String meaning, String key, String other) {
    this.word = word;
    this.meaning = meaning;
    this.key = key;
    this.other = other;
  }

  Action(String word, String meaning, String key) {
    this(word, meaning, key, "");
  }

  /** What this key does; null: nothing. */
  static @Nullable Action of(Key key) {
    return BY_KEY.get(key.name());
  }

  /** As {@code f faults}; empty: it is not in the last line. */
  String hint() {
    return word.isEmpty() ? "" : key + " " + word;
  }

  /** A line of the help. */
  String help() {
    return PlainText.left(key + (other.isEmpty() ? "" : ", " + other), 11) + meaning;
  }
}
