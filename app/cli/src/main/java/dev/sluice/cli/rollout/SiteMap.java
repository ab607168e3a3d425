package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Member;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Which site each director of a change is in. A cluster without sites is one site without a name.
 * It is no part of {@link Member}, since a director stays the same when its site changes.
 *
 * @param byDirector by name, in the order of the block
 */
record SiteMap(Map<String, String> byDirector) {

  /** The sites of these directors, given by their names. */
  static SiteMap of(List<Member> members, Map<String, String> sites) {
    Map<String, String> ordered = new LinkedHashMap<>();
    members.stream()
        .map(Member::name)
        .filter(sites::containsKey)
        .forEach(name -> ordered.put(name, sites.get(name)));
    return new SiteMap(ordered);
  }

  List<String> names() {
    return byDirector.values().stream().distinct().toList();
  }

  String siteOf(Member director) {
    return byDirector.getOrDefault(director.name(), "");
  }

  String siteOf(Participant director) {
    return siteOf(director.member());
  }

  /** Where a director elects until its trial. One that had no site yet stays where it is. */
  String formerSiteOf(Participant director) {
    return byDirector.isEmpty()
        ? ""
        : director.state().running().sites().getOrDefault(director.name(), siteOf(director));
  }

  /** The directors of each site, in the order in which they are given. */
  List<List<Participant>> split(List<Participant> directors) {
    return List.copyOf(
        directors.stream()
            .collect(Collectors.groupingBy(this::siteOf, LinkedHashMap::new, Collectors.toList()))
            .values());
  }

  /** {@code north (n2, n1), then south (s2, s1)}. */
  String words(List<Participant> order) {
    return split(order).stream()
        .map(site ->
            site.stream()
                .map(Participant::name)
                .collect(Collectors.joining(", ", siteOf(site.getFirst()) + " (", ")")))
        .collect(Collectors.joining(", then "));
  }

  /** Those of some directors that are in the site of this one. */
  List<Participant> beside(Member director, List<Participant> among) {
    return among.stream().filter(p -> siteOf(p).equals(siteOf(director))).toList();
  }

  /** Replaces the names of sites by those of their directors. */
  List<String> expand(List<String> words) {
    return words.stream()
        .flatMap(word -> (names().contains(word) ? directors(word) : List.of(word)).stream())
        .toList();
  }

  /** Replaces the names of all directors of a site by its own. */
  List<String> shorten(Collection<String> directors) {
    return directors.stream()
        .map(name -> {
          String site = byDirector.get(name);
          return site != null && directors.containsAll(directors(site)) ? site : name;
        })
        .distinct()
        .toList();
  }

  /** Whether none of these directors is in the site of this one. */
  boolean isApart(Member director, Collection<String> others) {
    String site = byDirector.get(director.name());
    return site != null && Collections.disjoint(directors(site), others);
  }

  private List<String> directors(String site) {
    return byDirector.keySet().stream().filter(name -> site.equals(byDirector.get(name))).toList();
  }
}
