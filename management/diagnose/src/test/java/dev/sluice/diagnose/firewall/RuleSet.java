package dev.sluice.diagnose.firewall;

import java.util.Map;
import java.util.stream.Collectors;

/**
 * Generated firewall rules, and the service that they are aimed at.
 *
 * @param common whether the rules only filter, and only by the common matches
 * @param nft the input for nft, which may be empty
 * @param iptables the input for each command such as {@code ip6tables-legacy-restore}
 */
record RuleSet(
    long seed, ProbedService service, boolean common, String nft, Map<String, String> iptables) {
  String text() {
    return nft
        + iptables.entrySet().stream()
            .map(input -> "# " + input.getKey() + "\n" + input.getValue())
            .collect(Collectors.joining());
  }
}
