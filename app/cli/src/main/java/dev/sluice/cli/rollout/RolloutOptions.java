package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Member;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/**
 * What the operator has decided beforehand.
 *
 * @param skipped the names or addresses of directors to leave out, or the names of sites
 * @param dryRun whether to stop after the checks
 */
record RolloutOptions(boolean force, List<String> skipped, boolean dryRun) {
  static final RolloutOptions NONE = new RolloutOptions(false, List.of(), false);

  /** The same with the directors of these sites, where a site is named. */
  RolloutOptions with(SiteMap sites) {
    return new RolloutOptions(force, sites.expand(skipped), dryRun);
  }

  boolean skips(Member director) {
    return skipped.stream().anyMatch(word -> names(word, director));
  }

  static boolean names(String word, Member director) {
    return word.equals(director.name()) || word.equals(director.address());
  }

  /** The options that leave these directors out, for messages. */
  static String skipping(Collection<String> directors) {
    return directors.stream().map(name -> "--skip " + name).collect(Collectors.joining(" "));
  }
}
