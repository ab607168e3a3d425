package dev.sluice.cli.top;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The actions that a user of {@code sluice top} can trigger, with their key bindings. Key handling,
 * the help page and the hints in the last screen line are all derived from this enum, so they
 * always agree.
 */
enum TopKeyBinding {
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

  private static final Map<String, TopKeyBinding> BY_KEY = new HashMap<>();

  static {
    for (TopKeyBinding action : values()) {
      BY_KEY.put(action.key, action);
      BY_KEY.put(action.alternateKey, action);
    }
    BY_KEY.remove("");
  }

  private final String hintLabel;
  private final String meaning;
  private final String key;
  private final String alternateKey;

  /**
   * Defines an action with two keys.
   *
   * @param hintLabel the label in the last screen line, or an empty string if the action is not
   *     listed there
   */
  TopKeyBinding(String hintLabel, String meaning, String key, String alternateKey) {
    this.hintLabel = hintLabel;
    this.meaning = meaning;
    this.key = key;
    this.alternateKey = alternateKey;
  }

  TopKeyBinding(String hintLabel, String meaning, String key) {
    this(hintLabel, meaning, key, "");
  }

  /** Returns the action that a key is bound to, or null if it is unbound. */
  static @Nullable TopKeyBinding of(KeyPress key) {
    return BY_KEY.get(key.name());
  }

  /**
   * Returns the hint for the last screen line, such as {@code f faults}, or an empty string if this
   * action has no hint.
   */
  String hint() {
    return hintLabel.isEmpty() ? "" : key + " " + hintLabel;
  }

  /** Returns this action's line on the help page. */
  String help() {
    return FixedWidthText.alignLeft(key + (alternateKey.isEmpty() ? "" : ", " + alternateKey), 11)
        + meaning;
  }
}
