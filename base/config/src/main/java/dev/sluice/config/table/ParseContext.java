package dev.sluice.config.table;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.Iproute2Directories;
import dev.sluice.config.SourcePosition;
import dev.sluice.config.text.ConfigPreprocessor;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.ReadBudget;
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

/**
 * The mutable state that all keywords share during one parse: the host environment, the line
 * reader, the diagnostics and the positions of named blocks.
 *
 * <p>It also remembers which keywords were present but invalid, so that later validation does not
 * report them again as missing. {@code ConfigFile} creates one context for each parse, and only the
 * parsing thread uses it.
 */
public final class ParseContext {
  private final ConfigEnvironment environment;
  private final DiagnosticCollector diagnostics;
  private final ConfigPreprocessor reader;
  private final ReadBudget budget;
  private final Set<String> interfaces;
  private final Map<String, SourcePosition> positions = new LinkedHashMap<>();
  private final Set<String> reportedNoEffect = new HashSet<>();
  private final IdentityHashMap<Object, Set<String>> failed = new IdentityHashMap<>();
  private final Set<String> misnamed = new HashSet<>();
  private final Set<String> missingInterfaces = new LinkedHashSet<>();
  private boolean allowsMissingInterfaces;

  /** The number of invalid values and ineffective lines so far; see {@link #remarkCount}. */
  private long eventCount;

  private long rulePreference = 16384;
  private Iproute2Directories routeDirectories = Iproute2Directories.DEFAULT;
  private boolean routeNamesUsed;
  private final Map<InetAddress, InetAddress> addresses = new HashMap<>();

  /**
   * Creates the context of one parse.
   *
   * @param interfaces the interfaces that existed during earlier parses; this parse adds those that
   *     it finds
   */
  public ParseContext(
      ConfigEnvironment environment,
      DiagnosticCollector diagnostics,
      ConfigPreprocessor reader,
      ReadBudget budget,
      Set<String> interfaces) {
    this.interfaces = interfaces;
    this.environment = environment;
    this.diagnostics = diagnostics;
    this.reader = reader;
    this.budget = budget;
  }

  public ConfigEnvironment environment() {
    return environment;
  }

  /**
   * Accepts missing interfaces for the rest of the file, as {@code dynamic_interfaces} requests.
   */
  public void allowMissingInterfaces() {
    allowsMissingInterfaces = true;
  }

  public boolean allowsMissingInterfaces() {
    return allowsMissingInterfaces;
  }

  /**
   * Returns whether the interface exists, or existed during an earlier parse. An interface that has
   * disappeared may come back at any time.
   */
  public boolean interfaceExists(String name) {
    if (environment.interfaceExists(name)) {
      interfaces.add(name);
    }
    return interfaces.contains(name);
  }

  public DiagnosticCollector diagnostics() {
    return diagnostics;
  }

  public ConfigPreprocessor reader() {
    return reader;
  }

  public ReadBudget budget() {
    return budget;
  }

  /** Records that the last line was the opening brace of this builder's block. */
  void opened(Object builder, int depth) {
    budget.chargeBlock(depth);
    reader.expanded().opened(builder);
  }

  /**
   * Returns the preference for the next routing rule that specifies none. The values count down
   * from 16384.
   */
  public long nextRulePreference() {
    return rulePreference--;
  }

  public Iproute2Directories routeDirectories() {
    return routeDirectories;
  }

  /** Sets the directories that {@link #routeNumber} searches for the rest of the file. */
  public void routeDirectories(Iproute2Directories directories) {
    routeDirectories = directories;
  }

  /** Looks up the number for a name in one of iproute2's files, such as {@code rt_tables}. */
  public Optional<Integer> routeNumber(String kind, String name) {
    routeNamesUsed |= !name.matches("(0x)?\\d*");
    return environment.routeName(routeDirectories, kind, name);
  }

  /**
   * Returns the result of {@link #routeNumber} as text, or the token itself if it is not a known
   * name.
   */
  public String routeNumberOrName(String kind, String token) {
    return routeNumber(kind, token).map(String::valueOf).orElse(token);
  }

  /** Returns whether any line so far has looked up a name in iproute2's files. */
  public boolean routeNamesUsed() {
    return routeNamesUsed;
  }

  /**
   * Returns a shared instance of an address. This saves memory, because one server may appear in
   * thousands of services.
   */
  public InetAddress intern(InetAddress address) {
    InetAddress known = addresses.putIfAbsent(address, address);
    return known == null ? address : known;
  }

  /**
   * Reports that something is accepted but has no effect. Each subject is reported once per parse.
   *
   * @param what the subject as it appears in the message, including any quotes
   */
  public void noEffect(TextSpan at, String what, String remedy) {
    eventCount++;
    if (reportedNoEffect.add(what)) {
      diagnostics.info(at, "no-effect", what + " is accepted, but has no effect", "", remedy);
    }
  }

  /**
   * Records that a keyword is present in a block but yielded no value, so that no later diagnostic
   * calls it missing.
   *
   * @param builder the builder of that block
   */
  void failed(Object builder, String keyword) {
    eventCount++;
    failed.computeIfAbsent(builder, _ -> new HashSet<>()).add(keyword);
  }

  /** Returns whether this keyword is present in a block but was reported as invalid. */
  public boolean hasFailed(Object builder, String keyword) {
    Set<String> keywords = failed.get(builder);
    return keywords != null && keywords.contains(keyword);
  }

  /**
   * Records that a default applies to a keyword, so that the expanded configuration shows it.
   *
   * @return false if the keyword is present but invalid, in which case its diagnostic has already
   *     said what applies
   */
  public boolean useDefault(Object builder, String keyword, Object value) {
    if (hasFailed(builder, keyword)) {
      return false;
    }
    reader.expanded().addDefault(builder, keyword + " " + value);
    return true;
  }

  /**
   * Sets a default that follows from the {@code cluster} block, unless the block has the keyword
   * itself.
   *
   * @return whether the default was set
   */
  public <T> boolean useDefault(ParsedValues block, Setting<T> row, T value) {
    boolean used = !block.has(row) && useDefault(block, row.name(), row.text(value));
    if (used) {
      block.set(row, value);
    }
    return used;
  }

  /** Returns whether any of these keywords is present in a block but was reported as invalid. */
  public boolean hasFailed(Object builder, Set<String> keywords) {
    Set<String> faulty = failed.get(builder);
    return faulty != null && !Collections.disjoint(faulty, keywords);
  }

  /**
   * Returns the phrase " has no KEYWORD" for a message. If the keyword is present but invalid, the
   * phrase says so.
   */
  public String hasNo(Object builder, String keyword) {
    return " has no " + keyword + (hasFailed(builder, keyword) ? " that is understood" : "");
  }

  /**
   * For a name that is missing from the model, returns whether the file does contain such a block,
   * which was dropped with a diagnostic.
   */
  public boolean wasDropped(String block, String name) {
    String key = block + ' ' + name;
    return misnamed.contains(key) || positions.containsKey(key);
  }

  /**
   * Returns the message for a reference to a block that does not exist or was dropped.
   *
   * @param where an empty string or " above this line"
   */
  public String describeMissingBlock(String block, String name, String where) {
    return wasDropped(block, name)
        ? block + " '" + name + "' was left out"
        : "there is no " + block + " '" + name + "'" + where;
  }

  /** Records a block with a misspelled keyword, under the keyword that was probably intended. */
  void misnamed(String block, String name) {
    misnamed.add(block + ' ' + name);
  }

  /**
   * Returns a counter that increases with every diagnostic and every invalid value. The parser
   * caches a block only if the counter did not change inside it.
   */
  public long remarkCount() {
    return eventCount + diagnostics.remarkCount();
  }

  /** Returns the interfaces that the file names but that do not exist, in the order of the file. */
  public Set<String> missingInterfaces() {
    return missingInterfaces;
  }

  /** The positions of named blocks, filled as they are read. */
  public Map<String, SourcePosition> positions() {
    return positions;
  }
}
