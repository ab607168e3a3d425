package dev.sluice.diagnose.firewall;

import dev.sluice.linux.process.HostToolRunner;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A chain of the host's firewall that may drop TCP connections to a port, with the commands that
 * would open it. {@link #read} finds such chains by a rough pattern match on the rule set. {@code
 * FailingServerProbe} calls it when clients get no answer, so that the explanation can suggest a
 * fix.
 *
 * @param command the start of a shell command that inserts a rule at the top of the chain; the rule
 *     must be appended
 * @param ofIptables whether the rule must be written for iptables(8) rather than nft(8)
 */
public record PortBlockingChain(String command, boolean ofIptables) {
  private static final Pattern CALL = Pattern.compile("\\b(?:jump|goto) (\\S+)|-[jg] (\\S+)");
  private static final Pattern DROP = Pattern.compile("\\b(?:drop|reject|DROP|REJECT)\\b");

  /**
   * Matches conditions that make a rule irrelevant to an ordinary TCP connection, such as ICMP, UDP
   * or a rate limit.
   */
  private static final Pattern IRRELEVANT_CONDITION =
      Pattern.compile(
          "\\b(?:invalid|INVALID)\\b|\\bicmp|\\budp\\b|\\bvrrp\\b|-p 112|\\blimit rate over\\b"
              + "|\\biif lo\\b");

  /**
   * Matches a rule that accepts every connection, either to the ports that it lists or to all
   * ports.
   */
  private static final Pattern OPEN =
      Pattern.compile(
          "(?:ct state \\S+ )?(?:tcp dport (?:\\{[^}]*\\}|\\S+) )?(?:ct state \\S+ )?"
              + "(?:counter packets \\d+ bytes \\d+ )?accept(?: comment .*)?"
              + "|-A \\S+ -p tcp (?:-m \\w+ )*--dports? \\S+ (?:-m comment .* )?-j ACCEPT");

  /**
   * Returns the chains that may drop connections to the port, in the calling thread's network
   * namespace. The list is empty if neither nft(8) nor iptables-save(8) is installed and permitted.
   * The call takes some milliseconds.
   *
   * @param hook {@code input} or {@code forward}
   */
  public static List<PortBlockingChain> read(String hook, int port) {
    List<String> lines = HostToolRunner.lines("nft", "--numeric", "list", "ruleset");
    List<PortBlockingChain> found = lines == null ? List.of() : of(lines, hook, port);
    if (!found.isEmpty()) {
      return found;
    }
    // nft(8) does not show the rules of iptables-legacy.
    List<String> saved =
        HostToolRunner.lines(lines == null ? "iptables-save" : "iptables-legacy-save");
    return saved == null ? List.of() : of(saved, hook, port);
  }

  /** Parses the output of {@code nft list ruleset} or iptables-save(8). */
  static List<PortBlockingChain> of(List<String> lines, String hook, int port) {
    Map<String, NetfilterChain> all = new LinkedHashMap<>();
    NetfilterChain.parse(lines)
        .forEach(chain -> all.put(chain.table() + " " + chain.name(), chain));
    List<PortBlockingChain> found = new ArrayList<>();
    for (NetfilterChain c : all.values()) {
      if (!c.belongsToSluice() && c.hook().equals(hook) && drops(c, all, port, new HashSet<>())) {
        String insert = c.iptables() ? "iptables -I " : "nft insert rule " + c.table() + " ";
        found.add(new PortBlockingChain(insert + c.name() + " ", c.iptables()));
      }
    }
    return found;
  }

  private static boolean drops(
      NetfilterChain chain, Map<String, NetfilterChain> all, int port, Set<NetfilterChain> seen) {
    if (!seen.add(chain)) {
      return false;
    }
    for (String rule : chain.rules()) {
      if (!IneffectiveFirewallRule.appliesToAnyPort(rule, Set.of(port))
          || IRRELEVANT_CONDITION.matcher(rule).find()) {
        continue;
      }
      if (opens(rule)) {
        return false;
      }
      Matcher call = CALL.matcher(rule);
      NetfilterChain called =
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

  /**
   * Returns whether a rule accepts all connections to its port. A rule that accepts only
   * established connections does not count.
   */
  private static boolean opens(String rule) {
    return OPEN.matcher(rule).matches() && (rule.contains("new") || !rule.contains("ct state"));
  }

  /** Returns the shell command that makes this chain accept connections to a port. */
  public String commandToOpen(int port) {
    return command
        + (ofIptables ? "-p tcp --dport " + port + " -j ACCEPT" : "tcp dport " + port + " accept");
  }

  /** Returns the shell command that makes this chain accept packets from the loopback interface. */
  public String commandToOpenLoopback() {
    return command + (ofIptables ? "-i lo -j ACCEPT" : "iif lo accept");
  }
}
