package dev.sluice.rollout;

import dev.sluice.api.rollout.Member;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Maps the directors of a rollout to their sites (data centers). A cluster without sites is treated
 * as one site with an empty name. The site is not part of {@link Member}, because a director keeps
 * its identity when its site changes.
 *
 * @param byDirector the site's name for each director's name, in the order of the cluster block
 */
public record DirectorSiteMap(Map<String, String> byDirector) {

  /**
   * Creates the map for these directors from {@code sites}, which has the site's name for each
   * director's name.
   */
  public static DirectorSiteMap of(List<Member> members, Map<String, String> sites) {
    Map<String, String> ordered = new LinkedHashMap<>();
    members.stream()
        .map(Member::name)
        .filter(sites::containsKey)
        .forEach(name -> ordered.put(name, sites.get(name)));
    return new DirectorSiteMap(ordered);
  }

  List<String> names() {
    return byDirector.values().stream().distinct().toList();
  }

  String siteOf(Member director) {
    return byDirector.getOrDefault(director.name(), "");
  }

  String siteOf(RolloutParticipant director) {
    return siteOf(director.member());
  }

  /**
   * Returns the site in whose elections a director takes part until it activates the new files. A
   * director that had no site yet counts as part of its new site.
   */
  String formerSiteOf(RolloutParticipant director) {
    return byDirector.isEmpty()
        ? ""
        : director.state().running().sites().getOrDefault(director.name(), siteOf(director));
  }

  /** Groups the directors by site, and keeps their order. */
  List<List<RolloutParticipant>> groupBySite(List<RolloutParticipant> directors) {
    return List.copyOf(
        directors.stream()
            .collect(Collectors.groupingBy(this::siteOf, LinkedHashMap::new, Collectors.toList()))
            .values());
  }

  /** Formats an order of directors, as in {@code north (n2, n1), then south (s2, s1)}. */
  String describe(List<RolloutParticipant> order) {
    return groupBySite(order).stream()
        .map(site ->
            site.stream()
                .map(RolloutParticipant::name)
                .collect(Collectors.joining(", ", siteOf(site.getFirst()) + " (", ")")))
        .collect(Collectors.joining(", then "));
  }

  /** Returns the participants in {@code among} that are in the same site as {@code director}. */
  List<RolloutParticipant> inSameSite(Member director, List<RolloutParticipant> among) {
    return among.stream().filter(p -> siteOf(p).equals(siteOf(director))).toList();
  }

  /** Replaces the names of sites by those of their directors. */
  List<String> expand(List<String> words) {
    return words.stream()
        .flatMap(word -> (names().contains(word) ? directors(word) : List.of(word)).stream())
        .toList();
  }

  /**
   * Replaces the names of directors by the name of their site, if all directors of that site are
   * listed.
   */
  List<String> shorten(Collection<String> directors) {
    return directors.stream()
        .map(name -> {
          String site = byDirector.get(name);
          return site != null && directors.containsAll(directors(site)) ? site : name;
        })
        .distinct()
        .toList();
  }

  /** Returns whether {@code director} has a site, and none of {@code others} is in it. */
  boolean isInSeparateSite(Member director, Collection<String> others) {
    String site = byDirector.get(director.name());
    return site != null && Collections.disjoint(directors(site), others);
  }

  private List<String> directors(String site) {
    return byDirector.keySet().stream().filter(name -> site.equals(byDirector.get(name))).toList();
  }
}
