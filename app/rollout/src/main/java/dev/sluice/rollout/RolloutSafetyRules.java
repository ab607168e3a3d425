package dev.sluice.rollout;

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

/**
 * The basic safety rules of a rollout, which {@link RolloutCoordinator} evaluates on the directors'
 * reports without any I/O. {@link #order} gives the default order of the directors, backups first.
 * {@link #handEdits} finds manual edits that the change would overwrite. {@link #splitBrain} finds
 * VRRP changes that would create two masters if they were made on one director at a time.
 *
 * @param all the directors that take part
 * @param members all directors of the cluster block
 */
record RolloutSafetyRules(
    List<RolloutParticipant> all, List<Member> members, DirectorSiteMap sites) {
  /**
   * Returns the directors that change, site by site, with those that serve clients as late as
   * possible. {@link RolloutOrderPlanner} improves this order if all directors report their
   * priorities.
   */
  List<RolloutParticipant> order() {
    return all.stream()
        .filter(RolloutParticipant::hasChanges)
        .sorted(
            Comparator.<RolloutParticipant>comparingInt(p -> sites.names().indexOf(sites.siteOf(p)))
                .thenComparing(this::rank))
        .toList();
  }

  /**
   * The groups of directors within a site, in the order in which they change: those that stop
   * running VRRP, backups, those that serve clients, and those that the others do not list as a
   * unicast peer yet.
   */
  private enum Rank {
    LEAVES,
    BACKUP,
    SERVES,
    AWAITS_ADVERTS
  }

  /**
   * Returns a director's position in the order. A router that gets no adverts becomes master, so a
   * director may run VRRP only while the others list it as a unicast peer.
   */
  private Rank rank(RolloutParticipant director) {
    List<RolloutParticipant> siteMembers = sites.inSameSite(director.member(), all);
    if (director.state().serves()) {
      return stopsRunningVrrp(director)
              && siteMembers.stream().anyMatch(p -> p.preview().advertises())
          ? Rank.LEAVES
          : Rank.SERVES;
    }
    boolean unknown =
        siteMembers.stream()
            .map(p -> p.state().running().unicastPeers())
            .anyMatch(peers -> !peers.isEmpty() && !peers.contains(director.member().address()));
    boolean moves = director.formerAddressOf(director.member()).isPresent();
    if (unknown && (moves || !director.state().running().advertises())) {
      return Rank.AWAITS_ADVERTS;
    }
    return stopsRunningVrrp(director) ? Rank.LEAVES : Rank.BACKUP;
  }

  private static boolean stopsRunningVrrp(RolloutParticipant director) {
    return director.state().running().advertises() && !director.preview().advertises();
  }

  /**
   * Returns a message for each manual edit that would be lost. An edit that every director runs, as
   * Ansible makes them, blocks only a rollback.
   */
  List<String> handEdits(RolloutGoal goal, RolloutSessionPool directors) {
    var ancestor = new SharedAncestor(all, directors);
    boolean common = goal instanceof RolloutGoal.Rollback;
    List<RolloutParticipant> managed =
        all.stream().filter(p -> !p.state().running().members().isEmpty()).toList();
    List<String> found = new ArrayList<>();
    for (RolloutParticipant director : all) {
      if (goal instanceof RolloutGoal.Apply apply && apply.origin().replaces(director)) {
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
      // Before they adopt a cluster block, directors have different main files on purpose.
      if (managed.contains(director) || director.state().last() != null) {
        for (String file : director.offered().unrecorded()) {
          String checksum = director.state().running().checksums().get(file);
          if (hasMissedRollout(director) && wasRolledOut(file, checksum)) {
            continue;
          }
          if (common
              || managed.stream()
                  .filter(p -> !managed.contains(director) || director.sharesClusterWith(p))
                  .anyMatch(
                      p -> !Objects.equals(checksum, p.state().running().checksums().get(file)))) {
            if (goal instanceof RolloutGoal.Apply apply
                && ancestor.isKept(apply.files(), director, file)) {
              continue;
            }
            found.add(
                prefix
                    + director.path(file)
                    + (director.state().last() == null
                        ? " differs between the directors, so one was edited by hand"
                        : " was edited by hand or rolled back since the last 'apply --all'"));
          }
        }
      }
    }
    return found;
  }

  private boolean hasMissedRollout(RolloutParticipant director) {
    return all.stream().anyMatch(other -> other.lastNumber() > director.lastNumber());
  }

  private long versions(String file) {
    return all.stream()
        .flatMap(p -> Stream.ofNullable(p.state().running().checksums().get(file)))
        .distinct()
        .count();
  }

  /**
   * Returns whether any director's record has this version of the file. A director that {@code
   * --force} has left out runs a version that only the others have recorded.
   */
  private boolean wasRolledOut(String file, @Nullable String checksum) {
    return all.stream()
        .flatMap(p -> Stream.ofNullable(p.state().last()))
        .flatMap(last -> Stream.concat(Stream.of(last.after()), Stream.ofNullable(last.before())))
        .flatMap(set -> set.files().stream())
        .anyMatch(text -> text.name().equals(file) && text.checksum().equals(checksum));
  }

  /**
   * Returns why the change would create two masters and what to do instead, or an empty list if it
   * is safe.
   */
  List<String> splitBrain(String command) {
    Set<String> outsiders = new TreeSet<>();
    all.forEach(p -> outsiders.addAll(p.state().livePeers()));
    all.forEach(p -> outsiders.remove(p.member().address()));
    // An additional address of a participant is no outsider. The order is verified, and the
    // new files send adverts to a former address until they are confirmed.
    all.forEach(p -> p.preview().links().addresses().forEach(outsiders::remove));
    List<RolloutParticipant> masters = new ArrayList<>();
    List<String> names = new ArrayList<>();
    for (List<RolloutParticipant> site : sites.groupBySite(all)) {
      List<String> near =
          outsiders.stream().filter(address -> mayJoinElection(address, site)).toList();
      // A change on a single director is safe: it is either alone, or adopts the settings that the
      // others already have.
      if (site.stream().filter(RolloutParticipant::hasChanges).count() > 1 || !near.isEmpty()) {
        site.stream()
            .filter(p -> !p.preview().disagreements().isEmpty())
            .min(Comparator.comparing(p -> !p.state().serves()))
            .ifPresent(master -> {
              masters.add(master);
              site.stream()
                  .map(RolloutParticipant::name)
                  .filter(name -> !name.equals(master.name()))
                  .forEach(names::add);
              near.stream().filter(address -> !names.contains(address)).forEach(names::add);
            });
      }
    }
    if (!masters.isEmpty()) {
      RolloutParticipant master = masters.getFirst();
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
          "2. " + command + " " + RolloutOptions.formatSkipOptions(names),
          "3. copy "
              + master.path(FileText.MAIN)
              + " from "
              + master.name()
              + " to "
              + others
              + ", with its includes and the key, and start sluice there",
          "4. " + command);
      if (master.preview().changesAuthentication()) {
        lines.add(
            "a change of auth_hmac needs no stop if you apply it in steps: mode receive-only, permissive and then enforce; a new key under a new name first, and its active_key next");
      }
      return lines;
    }
    return all.stream()
        .flatMap(p -> p.preview().droppedPeers().stream())
        .filter(outsiders::contains)
        .distinct()
        .map(address -> stopFirstAdvice(address) + removeAddressHint(address))
        .toList();
  }

  /**
   * Lists the services that may lose their clients. This precedes the steps for an intended change,
   * because those steps would put a typing error into effect.
   */
  private static List<String> rerouted(RolloutParticipant master) {
    List<String> services =
        ClientLossRules.impacts(master)
            .filter(impact -> impact.kind() == ServiceImpact.Kind.REROUTED)
            .map(impact -> impact.label() + " may lose its clients: " + impact.detail())
            .toList();
    List<String> lines = RolloutTrialRunner.truncate(services);
    if (!services.isEmpty()) {
      lines.add(
          "first check the vrrp_instance for a typing error; the steps below are only for an intended change");
    }
    return lines;
  }

  /**
   * Returns whether a peer that does not take part may be in this site's elections. This is assumed
   * for any peer outside the cluster block.
   */
  private boolean mayJoinElection(String address, List<RolloutParticipant> site) {
    return members.stream()
        .filter(member -> member.address().equals(address))
        .allMatch(member -> sites.siteOf(member).equals(sites.siteOf(site.getFirst())));
  }

  private String removeAddressHint(String address) {
    return all.stream()
        .filter(p -> p.formerAddressOf(p.member()).filter(address::equals).isPresent())
        .map(
            p -> "; but if it is the same machine, remove that address from " + p.name() + " first")
        .collect(Collectors.joining());
  }

  static String stopFirstAdvice(String director) {
    return director
        + " would get no more adverts and become a second master: run"
        + " 'systemctl disable --now sluice' there first";
  }
}
