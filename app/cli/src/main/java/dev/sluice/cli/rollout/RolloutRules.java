package dev.sluice.cli.rollout;

import dev.sluice.api.loss.ServiceImpact;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What forbids a change of these directors, and the order in which it is safe. */
record RolloutRules(List<Participant> all, List<Member> members, SiteMap sites) {
  /**
   * The directors that change, site by site, with those that clients depend on as late as possible.
   * {@link TrialOrder} improves on it where all can tell their priorities.
   */
  List<Participant> order() {
    return all.stream()
        .filter(Participant::changes)
        .sorted(
            Comparator.<Participant>comparingInt(p -> sites.names().indexOf(sites.siteOf(p)))
                .thenComparing(this::turn))
        .toList();
  }

  private enum Turn {
    LEAVES,
    BACKUP,
    SERVES,
    AWAITS_ADVERTS
  }

  /** A router that gets no adverts becomes master, so it runs only while the others name it. */
  private Turn turn(Participant director) {
    List<Participant> rivals = sites.beside(director.member(), all);
    if (director.state().serves()) {
      return leaves(director) && rivals.stream().anyMatch(p -> p.preview().advertises())
          ? Turn.LEAVES
          : Turn.SERVES;
    }
    boolean unknown =
        rivals.stream()
            .map(p -> p.state().running().unicastPeers())
            .anyMatch(peers -> !peers.isEmpty() && !peers.contains(director.member().address()));
    boolean moves = director.formerAddressOf(director.member()).isPresent();
    if (unknown && (moves || !director.state().running().advertises())) {
      return Turn.AWAITS_ADVERTS;
    }
    return leaves(director) ? Turn.LEAVES : Turn.BACKUP;
  }

  private static boolean leaves(Participant director) {
    return director.state().running().advertises() && !director.preview().advertises();
  }

  /**
   * The edits that would be lost. One that every director runs, as Ansible makes them, counts only
   * against a rollback.
   */
  List<String> handEdits(Goal goal) {
    boolean common = goal instanceof Goal.Rollback;
    List<Participant> managed =
        all.stream().filter(p -> !p.state().running().members().isEmpty()).toList();
    List<String> found = new ArrayList<>();
    for (Participant director : all) {
      if (goal instanceof Goal.Apply apply && apply.origin().replaces(director)) {
        continue;
      }
      String prefix = director.name() + ": ";
      director
          .offered()
          .edited()
          .forEach(file ->
              found.add(prefix + director.path(file) + " was edited by hand and not reloaded"));
      for (String file : director.offered().unrecorded()) {
        if (!managed.contains(director) && !file.equals(FileText.MAIN) && versions(file) > 1) {
          found.add(
              prefix
                  + director.path(file)
                  + " differs between the directors; move its settings to @NAME lines");
        }
      }
      // Before they move to the block, directors have different main files on purpose.
      if (managed.contains(director) || director.state().last() != null) {
        for (String file : director.offered().unrecorded()) {
          String checksum = director.state().running().checksums().get(file);
          if (wasRolledOut(file, checksum)) {
            continue;
          }
          if (common
              || managed.stream()
                  .filter(p -> !managed.contains(director) || director.sharesClusterWith(p))
                  .anyMatch(
                      p -> !Objects.equals(checksum, p.state().running().checksums().get(file)))) {
            found.add(
                prefix
                    + director.path(file)
                    + (director.state().last() == null
                        ? " differs between the directors, so one was edited by hand"
                        : " was edited by hand since the last 'apply --all'"));
          }
        }
      }
    }
    return found;
  }

  private long versions(String file) {
    return all.stream()
        .flatMap(p -> Stream.ofNullable(p.state().running().checksums().get(file)))
        .distinct()
        .count();
  }

  /** A director that {@code --force} has left out runs what only the others remember. */
  private boolean wasRolledOut(String file, @Nullable String checksum) {
    return all.stream()
        .flatMap(p -> Stream.ofNullable(p.state().last()))
        .flatMap(last -> Stream.concat(Stream.of(last.after()), Stream.ofNullable(last.before())))
        .flatMap(set -> set.files().stream())
        .anyMatch(text -> text.name().equals(file) && text.checksum().equals(checksum));
  }

  /** Why there would be two masters, and what to do instead; empty: there would not. */
  List<String> splitBrain(String command) {
    Set<String> outsiders = new TreeSet<>();
    all.forEach(p -> outsiders.addAll(p.state().livePeers()));
    all.forEach(p -> outsiders.remove(p.member().address()));
    // Only then is the order judged, and do the trials send adverts to a former address.
    if (all.stream().allMatch(p -> p.preview().links() != null)) {
      all.stream()
          .flatMap(p -> Stream.ofNullable(p.preview().links()))
          .forEach(links -> links.addresses().forEach(outsiders::remove));
    }
    List<Participant> masters = new ArrayList<>();
    List<String> names = new ArrayList<>();
    for (List<Participant> site : sites.split(all)) {
      List<String> near = outsiders.stream().filter(address -> mayElect(address, site)).toList();
      // A single director may change: it is alone, or comes to agree with the others.
      if (site.stream().filter(Participant::changes).count() > 1 || !near.isEmpty()) {
        site.stream()
            .filter(p -> !p.preview().disagreements().isEmpty())
            .min(Comparator.comparing(p -> !p.state().serves()))
            .ifPresent(master -> {
              masters.add(master);
              site.stream()
                  .map(Participant::name)
                  .filter(name -> !name.equals(master.name()))
                  .forEach(names::add);
              near.stream().filter(address -> !names.contains(address)).forEach(names::add);
            });
      }
    }
    if (!masters.isEmpty()) {
      Participant master = masters.getFirst();
      String others = String.join(", ", names);
      List<String> lines = new ArrayList<>(rerouted(master));
      Collections.addAll(
          lines,
          (sites.names().isEmpty() ? "all directors" : "the directors of a site")
              + " must agree on "
              + masters.stream()
                  .flatMap(p -> p.preview().disagreements().stream())
                  .distinct()
                  .collect(Collectors.joining(", "))
              + ", so changing one after the other would make two masters. Instead, in a quiet hour:",
          "1. on " + others + ": systemctl stop sluice",
          "2. " + command + " " + RolloutOptions.skipping(names),
          "3. copy "
              + master.path(FileText.MAIN)
              + " from "
              + master.name()
              + " to "
              + others
              + ", with its includes and the key, and start sluice there",
          "4. " + command);
      return lines;
    }
    return all.stream()
        .flatMap(p -> p.preview().droppedPeers().stream())
        .filter(outsiders::contains)
        .distinct()
        .map(address -> stopFirst(address) + orRemove(address))
        .toList();
  }

  /** The steps for an intended change would carry out a typing error, so this comes before them. */
  private static List<String> rerouted(Participant master) {
    List<String> services =
        ClientRules.impacts(master)
            .filter(impact -> impact.kind() == ServiceImpact.Kind.REROUTED)
            .map(impact -> impact.label() + " may lose its clients: " + impact.detail())
            .toList();
    List<String> lines = Trials.limited(services);
    if (!services.isEmpty()) {
      lines.add(
          "first check the vrrp_instance for a typing error; the steps below are only for an intended change");
    }
    return lines;
  }

  /**
   * Whether a peer that takes no part may be in this site's elections: one outside the block may.
   */
  private boolean mayElect(String address, List<Participant> site) {
    return members.stream()
        .filter(member -> member.address().equals(address))
        .allMatch(member -> sites.siteOf(member).equals(sites.siteOf(site.getFirst())));
  }

  private String orRemove(String address) {
    return all.stream()
        .filter(p -> p.formerAddressOf(p.member()).filter(address::equals).isPresent())
        .map(
            p -> "; but if it is the same machine, remove that address from " + p.name() + " first")
        .collect(Collectors.joining());
  }

  static String stopFirst(String director) {
    return director
        + " would get no more adverts and become a second master: run"
        + " 'systemctl disable --now sluice' there first";
  }
}
