package dev.sluice.config.table;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.RouteDirectories;
import dev.sluice.config.SourcePosition;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.LineReader;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Shared state of one load. */
public final class Context {
  private final ConfigEnvironment environment;
  private final Diagnostics diagnostics;
  private final LineReader reader;
  private final Set<String> interfaces;
  private final Map<String, SourcePosition> positions = new LinkedHashMap<>();
  private final Set<String> announced = new HashSet<>();
  private final IdentityHashMap<Object, Set<String>> failed = new IdentityHashMap<>();
  private final Set<String> misnamed = new HashSet<>();
  private final Set<String> missingInterfaces = new LinkedHashSet<>();
  private boolean interfacesMayCome;
  private long notes;
  private long rulePreference = 16384;
  private RouteDirectories routeDirectories = RouteDirectories.USUAL;
  private boolean routeNamesUsed;
  private final Map<InetAddress, InetAddress> addresses = new HashMap<>();

  /**
   * For one load.
   *
   * @param interfaces that existed at earlier loads; those of this one are added
   */
  public Context(
      ConfigEnvironment environment,
      Diagnostics diagnostics,
      LineReader reader,
      Set<String> interfaces) {
    this.interfaces = interfaces;
    this.environment = environment;
    this.diagnostics = diagnostics;
    this.reader = reader;
  }

  public ConfigEnvironment environment() {
    return environment;
  }

  /** {@code dynamic_interfaces}: from here on an interface that does not exist is no mistake. */
  public void expectInterfaces() {
    interfacesMayCome = true;
  }

  public boolean interfacesMayCome() {
    return interfacesMayCome;
  }

  /** Whether there is such an interface, or was: it may come back at any time. */
  public boolean interfaceExists(String name) {
    if (environment.interfaceExists(name)) {
      interfaces.add(name);
    }
    return interfaces.contains(name);
  }

  public Diagnostics diagnostics() {
    return diagnostics;
  }

  public LineReader reader() {
    return reader;
  }

  /** The preference of a routing rule that has none: each is below the one before. */
  public long nextRulePreference() {
    return rulePreference--;
  }

  public RouteDirectories routeDirectories() {
    return routeDirectories;
  }

  /** Says where {@link #routeNumber} looks from here on. */
  public void routeDirectories(RouteDirectories directories) {
    routeDirectories = directories;
  }

  /** The number of a name in a file of iproute2, such as {@code rt_tables}. */
  public Optional<Integer> routeNumber(String kind, String name) {
    routeNamesUsed |= !name.matches("(0x)?\\d*");
    return environment.routeName(routeDirectories, kind, name);
  }

  /** The same as a word; one that is no such name stays as it is. */
  public String numbered(String kind, String word) {
    return routeNumber(kind, word).map(String::valueOf).orElse(word);
  }

  /** Whether a line until here has needed the files of iproute2. */
  public boolean routeNamesUsed() {
    return routeNamesUsed;
  }

  /** One object for equal addresses: a server may stand behind thousands of services. */
  public InetAddress shared(InetAddress address) {
    InetAddress known = addresses.putIfAbsent(address, address);
    return known == null ? address : known;
  }

  /**
   * Says once a load that something is read and has no effect.
   *
   * @param what in the words of a message, quotes included
   */
  public void noEffect(TextSpan at, String what, String remedy) {
    notes++;
    if (announced.add(what)) {
      diagnostics.info(at, "no-effect", what + " is accepted, but has no effect", "", remedy);
    }
  }

  /**
   * Notes that a keyword stands in a block and gave nothing: a later message must not say that it
   * is missing.
   *
   * @param builder the block's
   */
  void failed(Object builder, String keyword) {
    notes++;
    failed.computeIfAbsent(builder, _ -> new HashSet<>()).add(keyword);
  }

  /** Whether this keyword stands in a block and was not understood, which has been reported. */
  public boolean hasFailed(Object builder, String keyword) {
    Set<String> keywords = failed.get(builder);
    return keywords != null && keywords.contains(keyword);
  }

  /**
   * Records the default of a keyword that has no value.
   *
   * @return false: the keyword is written but faulty, and its message has said what applies instead
   */
  public boolean useDefault(Object builder, String keyword, Object value) {
    if (hasFailed(builder, keyword)) {
      return false;
    }
    reader.expanded().addDefault(builder, keyword + " " + value);
    return true;
  }

  /**
   * Gives a block a value of the cluster's defaults, unless it has the keyword.
   *
   * @return whether it did
   */
  public <T> boolean useDefault(Values block, Setting<T> row, T value) {
    boolean used = !block.has(row) && useDefault(block, row.name(), row.text(value));
    if (used) {
      block.set(row, value);
    }
    return used;
  }

  /** Whether any of these keywords stands in a block and was not understood. */
  public boolean hasFailed(Object builder, Set<String> keywords) {
    Set<String> faulty = failed.get(builder);
    return faulty != null && !Collections.disjoint(faulty, keywords);
  }

  /**
   * The words of a message about a missing keyword. It may stand in the file and be faulty, so they
   * do not deny that.
   */
  public String hasNo(Object builder, String keyword) {
    return " has no " + keyword + (hasFailed(builder, keyword) ? " that is understood" : "");
  }

  /** Whether a block of this name stands in the text and was left out, which has been reported. */
  public boolean leftOut(String block, String name) {
    String key = block + ' ' + name;
    return misnamed.contains(key) || positions.containsKey(key);
  }

  /**
   * The words of a message about a name that leads nowhere.
   *
   * @param where "" or " above this line"
   */
  public String thereIsNo(String block, String name, String where) {
    return leftOut(block, name)
        ? block + " '" + name + "' was left out"
        : "there is no " + block + " '" + name + "'" + where;
  }

  /** Notes a block whose keyword was not understood, under the keyword that was meant. */
  void misnamed(String block, String name) {
    misnamed.add(block + ' ' + name);
  }

  /** How often anything was noted of the text: a message, a value that was not understood. */
  public long remarks() {
    return notes + diagnostics.remarks();
  }

  /** The interfaces that were named and do not exist, in the order of the text. */
  public Set<String> missingInterfaces() {
    return missingInterfaces;
  }

  /** The positions of named blocks, filled as they are read. */
  public Map<String, SourcePosition> positions() {
    return positions;
  }
}
