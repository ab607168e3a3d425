package dev.sluice.diagnose.firewall;

import dev.sluice.linux.process.ProgramOutput;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A chain of the machine's firewall that may drop packets for a port.
 *
 * @param command inserts a rule before all others of the chain; the rule follows
 * @param ofIptables whether the rule is in the language of iptables(8), not of nft(8)
 */
public record ClosedChain(String command, boolean ofIptables) {
  private static final Pattern CALL = Pattern.compile("\\b(?:jump|goto) (\\S+)|-[jg] (\\S+)");
  private static final Pattern DROP = Pattern.compile("\\b(?:drop|reject|DROP|REJECT)\\b");

  /** Conditions under which a rule that drops has nothing to do with a connection to a port. */
  private static final Pattern OTHER =
      Pattern.compile(
          "\\b(?:invalid|INVALID)\\b|\\bicmp|\\budp\\b|\\bvrrp\\b|-p 112|\\blimit rate over\\b"
              + "|\\biif lo\\b");

  /** A rule that accepts every connection to its ports, or all. */
  private static final Pattern OPEN =
      Pattern.compile(
          "(?:ct state \\S+ )?(?:tcp dport (?:\\{[^}]*\\}|\\S+) )?(?:ct state \\S+ )?"
              + "(?:counter packets \\d+ bytes \\d+ )?accept(?: comment .*)?"
              + "|-A \\S+ -p tcp (?:-m \\w+ )*--dports? \\S+ (?:-m comment .* )?-j ACCEPT");

  /**
   * Reads the chains of the calling thread's network namespace; none where neither nft(8) nor
   * iptables-save(8) is installed or permitted. Takes some milliseconds.
   *
   * @param hook {@code input} or {@code forward}
   */
  public static List<ClosedChain> read(String hook, int port) {
    List<String> lines = ProgramOutput.lines("nft", "--numeric", "list", "ruleset");
    List<ClosedChain> found = lines == null ? List.of() : of(lines, hook, port);
    if (!found.isEmpty()) {
      return found;
    }
    // nft(8) does not show the rules of iptables-legacy.
    List<String> saved =
        ProgramOutput.lines(lines == null ? "iptables-save" : "iptables-legacy-save");
    return saved == null ? List.of() : of(saved, hook, port);
  }

  /** Parses the output of {@code nft list ruleset} or iptables-save(8). */
  static List<ClosedChain> of(List<String> lines, String hook, int port) {
    Map<String, FilterChain> all = new LinkedHashMap<>();
    FilterChain.parse(lines).forEach(chain -> all.put(chain.table() + " " + chain.name(), chain));
    List<ClosedChain> found = new ArrayList<>();
    for (FilterChain c : all.values()) {
      boolean ours = c.table().matches("\\S+ sluice_.*");
      if (!ours && c.hook().equals(hook) && drops(c, all, port, new HashSet<>())) {
        String insert = c.iptables() ? "iptables -I " : "nft insert rule " + c.table() + " ";
        found.add(new ClosedChain(insert + c.name() + " ", c.iptables()));
      }
    }
    return found;
  }

  private static boolean drops(
      FilterChain chain, Map<String, FilterChain> all, int port, Set<FilterChain> seen) {
    if (!seen.add(chain)) {
      return false;
    }
    for (String rule : chain.rules()) {
      if (!IneffectiveRule.namesOneOf(rule, Set.of(port)) || OTHER.matcher(rule).find()) {
        continue;
      }
      if (opens(rule)) {
        return false;
      }
      Matcher call = CALL.matcher(rule);
      FilterChain called =
          call.find()
              ? all.get(
                  chain.table() + " " + (call.group(1) != null ? call.group(1) : call.group(2)))
              : null;
      if (DROP.matcher(rule).find() || (called != null && drops(called, all, port, seen))) {
        return true;
      }
    }
    return chain.drops();
  }

  /** Whether a rule accepts all connections to its port; answers alone do not count. */
  private static boolean opens(String rule) {
    return OPEN.matcher(rule).matches() && (rule.contains("new") || !rule.contains("ct state"));
  }

  /** The command that accepts connections to a port. */
  public String open(int port) {
    return command
        + (ofIptables ? "-p tcp --dport " + port + " -j ACCEPT" : "tcp dport " + port + " accept");
  }

  /** The command that accepts packets over the loopback. */
  public String openLoopback() {
    return command + (ofIptables ? "-i lo -j ACCEPT" : "iif lo accept");
  }
}
