package dev.sluice.diagnose.firewall;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares the evaluator with the kernel, on generated rule sets. {@code -Dsluice.firewall.sets=N}
 * sets their number, and {@code -Dsluice.firewall.seed=N} the first seed. With {@code
 * -Dsluice.firewall.ipvs=true} the kernel's IPVS forwards the packets, and not {@link
 * EmulatedIpvs}.
 */
@Tag("netns")
@Tag("rest")
class FirewallDifferentialTest {
  private static final int SETS = Integer.getInteger("sluice.firewall.sets", 200);
  private static final long FIRST_SEED = Long.getLong("sluice.firewall.seed", 1);
  private static final boolean REAL_IPVS = Boolean.getBoolean("sluice.firewall.ipvs");
  private static final Duration PATIENCE = Duration.ofSeconds(3);
  private static final int MAX_FAILURES = 10;

  @AutoClose private final ProbedDirector director = new ProbedDirector(REAL_IPVS);

  private final List<String> falseOks = new ArrayList<>();
  private final List<Long> needlessDoubts = new ArrayList<>();
  private int oks;
  private int denials;
  private int harmless;

  @Test
  void okMeansThatThePacketsArriveUnchanged() {
    int loaded = 0;
    int refused = 0;
    for (long seed = FIRST_SEED; loaded < SETS && falseOks.size() < MAX_FAILURES; seed++) {
      RuleSet set = RuleSetGenerator.generate(seed);
      Optional<String> refusal = director.load(set);
      if (refusal.isEmpty()) {
        loaded++;
        compare(set);
      } else {
        refused++;
        assertThat(refused).as("refused sets; %s", refusal.get()).isLessThan(10 + loaded / 10);
      }
    }
    System.out.printf(
        "%d rule sets (%d more refused): %d ok, of which %d deny by default and %d are false;"
            + " %d of %d harmless common sets ok%n",
        loaded, refused, oks, denials, falseOks.size(), harmless - needlessDoubts.size(), harmless);
    assertThat(falseOks).as("rule sets with a false ok").isEmpty();
    assertThat(needlessDoubts)
        .as("the seeds of harmless sets without ok, among %d", harmless)
        .hasSizeLessThanOrEqualTo(harmless / 10);
  }

  /** These sets are too rare for the quick run to generate them. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      value = {
        // IPVS takes its packets before the second chain.
        "true # filter hook input priority 0; ip saddr 203.0.113.6 drop # filter hook input priority 150; drop",
        // A rule ends where a map lacks the key.
        "true # filter hook input priority 0; meta mark set tcp dport map { 22 : 1 } accept; ip saddr 203.0.113.6 drop # filter hook output priority 0",
        // The packets that IPVS sends are tracked already.
        "true # filter hook output priority -300; notrack # nat hook postrouting priority 100; masquerade",
        // A comparison names the port, so this is no default denial.
        "true # filter hook input priority 0; tcp dport > 22 reject # filter hook output priority 0",
        // Other packets are steered to the service.
        "true # nat hook prerouting priority -100; tcp dport 81 dnat to 192.0.2.10:80 # filter hook input priority 0",
        // After a new mark the kernel looks for a route to the VIP, and finds the director.
        "false # route hook output priority 0; meta mark set 1 # filter hook input priority 0",
      })
  void aHarmfulSetIsNotOk(boolean nat, String one, String other) {
    String rules =
        "table ip t { chain a { type %s; }; chain b { type %s; }; }".formatted(one, other);
    var service = new ProbedService(false, true, nat, true, false);
    var set = new RuleSet(0, service, false, rules, Map.of());
    assertThat(director.load(set)).isEmpty();
    assertThat(new FirewallOracle(director, set, false).harm(Duration.ZERO)).as("harm").isPresent();
    assertThat(director.audit(service).dependence()).as("dependence").isPresent();
  }

  private void compare(RuleSet set) {
    FirewallAudit audit = director.audit(set.service());
    // IPVS remembers the connections of earlier sets, so there a client needs a new port. Only
    // clients with all ports that the rules name can show that a set is harmless.
    var oracle = new FirewallOracle(director, set, !REAL_IPVS);
    boolean counts = set.common() && !REAL_IPVS;
    if (audit.dependence().isPresent()) {
      if (counts && oracle.harm(Duration.ZERO).isEmpty() && oracle.hasServedAll()) {
        harmless++;
        needlessDoubts.add(set.seed());
      }
      return;
    }
    oks++;
    // The exception applies only if sluice claims it, and the packets confirm it.
    if (audit.bypasses().stream().anyMatch(b -> b.kind() == FirewallBypass.Kind.DEFAULT_DENIAL)
        && oracle.isDefaultDenial()) {
      denials++;
      return;
    }
    Optional<String> harm = oracle.harm(PATIENCE);
    if (harm.isPresent()) {
      falseOks.add(
          "\nseed %d, %s\n%s\n%s".formatted(set.seed(), set.service(), harm.get(), set.text()));
    } else if (counts && oracle.hasServedAll()) {
      harmless++;
    }
  }
}
